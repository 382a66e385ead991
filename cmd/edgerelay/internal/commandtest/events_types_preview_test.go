package commandtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestSchemaThatRefusesRecentEventsIsAnnounced(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(1)
		for i, prices := range []string{`[1]`, `["1"]`, `[1,"2","3"]`, `7`, `["erased"]`} {
			event := fmt.Sprintf(`{"id":"o%d","event":"order.created","data":{"prices":%s}}`, i, prices)
			n.Must(t, 202, "POST", "/api/events", event)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{"prices":7}}`)
		clitest.Run(t, n.URL, "events", "erase", "o4").Want(t, 0)

		const schema = `{"properties":{"prices":{"type":"array","items":{"type":"number"}}}}`
		const warning = "the schema refuses 3 of the newest 4 events"
		put := []string{"event-types", "put", "order.created", "--schema", schema}
		clitest.Run(t, n.URL, append(put, "--dry-run")...).
			Want(t, 0, "1 accepted, 3 refused\n  2, such as", "data.prices[] must be", "1, such as o3", "not stored: 1")
		clitest.Run(t, n.URL, append(put, "--strict")...).Want(t, 1, "nothing was changed")

		file := filepath.Join(t.TempDir(), "types.yaml")
		config := "event_types: [{name: order.created, schema: " + schema + "}]"
		if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, n.URL, "apply", "-f", file, "--dry-run").Want(t, 4, warning)

		clitest.Run(t, n.URL, put...).Want(t, 0, warning)
		if again := clitest.Run(t, n.URL, put...).Want(t, 0); strings.Contains(again.Err, "refuses") {
			t.Errorf("for an unchanged schema: %s", again.Err)
		}
		clitest.Run(t, n.URL, "event-types", "put", "order.created", "--schema", `{"type":"object"}`, "--strict").
			Want(t, 0, `schema  {"type":"object"}`)
	})
}

func TestSchemaPreviewReadsOnlyTheNewestEventsOfItsTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		for range 3 {
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(400, func(int) string { return "" }), mine)
		}

		const path, body = "/api/event-types/preview", `{"name":"order.created","schema":{"required":["vat"]}}`
		for key, want := range map[string]int{mine: 1000, theirs: 0} {
			var p client.SchemaPreview
			n.Must(t, 200, "POST", path, body, key).Into(t, &p)
			if p.Checked != want || p.Refused != want {
				t.Errorf("got %+v, want %d refused", p, want)
			}
		}

		var publisher servertest.Key
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		n.Must(t, 201, "POST", "/api/keys", `{"name":"p","role":"publish","tenant":"mine"}`, admin).Into(t, &publisher)
		n.Must(t, 403, "POST", path, body, publisher.Header())
		n.Must(t, 400, "POST", path, `{"schema":{}}`, mine)

		for _, name := range []string{"preview", "orders/preview"} {
			clitest.Run(t, n.URL, "event-types", "put", name, "--api-key", servertest.AdminKey).Want(t, 0, name)
		}
	})
}
