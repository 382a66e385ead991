package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestVerbsOnTenants(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "tenants", "create", "acme").Want(t, 0, "acme")
		clitest.Run(t, n.URL, "tenants", "create", "acme").Want(t, 1, "conflict")
		clitest.Run(t, n.URL, "tenants", "list").Want(t, 0, "NAME", "default", "acme")
		typo := clitest.Run(t, n.URL, "webhooks", "list", "--tenant", "acm").Want(t, 1, "edgerelay tenants list")
		if strings.Contains(typo.Err, "--tenant acm") {
			t.Errorf("the remedy repeats the mistake: %s", typo.Err)
		}
	})
}
