package commandtest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDoctorAndMetricsReportAKeyUntilItIsRevoked(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		doctor := []string{"doctor", "--api-key", servertest.AdminKey}

		var key servertest.Key
		soon := time.Now().Add(time.Minute).Format(time.RFC3339)
		body := fmt.Sprintf(`{"name":"checkout","role":"publish","tenant":"mine","expires_at":%q}`, soon)
		n.Must(t, 201, "POST", "/api/keys", body, admin).Into(t, &key)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, key.Header())

		expect := func(who, header string, want bool) {
			t.Helper()
			isListed := len(n.Must(t, 200, "GET", "/api/expiries", "", header).IDs(t)) > 0
			hasMetric := strings.Contains(n.Metrics(t, header), `credential_expiry_timestamp_seconds{id="`+key.ID)
			if isListed != want || hasMetric != want {
				t.Errorf("%s: listed %v, metric %v", who, isListed, hasMetric)
			}
		}
		expect("its tenant", mine, true)
		expect("another tenant", theirs, false)
		n.Must(t, 403, "GET", "/api/expiries?all_tenants=true", "", theirs)
		clitest.Run(t, n.URL, doctor...).Want(t, 0, key.ID+" of tenant mine", `"checkout" expires on`)

		time.Sleep(time.Minute) // virtual
		clitest.Run(t, n.URL, doctor...).Want(t, 0, `"checkout" expired on`)

		n.Must(t, 200, "DELETE", "/api/keys/"+key.ID, "", admin)
		expect("after the revocation", mine, false)
	})
}
