package commandtest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/tenantcmd"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// An entry belongs to the store of the changed object, whatever store the request names. It has the changed fields,
// without secrets.
func TestAuditBelongsToTheStore(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, _, _ := servertest.StartWithTenants(t) // mine and theirs, with a key each
		const root = "Authorization: Bearer " + servertest.AdminKey
		var k, admin servertest.Key
		var w servertest.Created
		n.Must(t, 201, "POST", "/api/keys", `{"name":"checkout","role":"publish","tenant":"mine"}`, root).Into(t, &k)
		n.Must(t, 200, "DELETE", "/api/keys/"+k.ID, "", root)
		n.Must(t, 404, "DELETE", "/api/keys/"+k.ID, "", root)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`, root, "Edgerelay-Tenant: mine").Into(t, &admin)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/?token=s3cret","events":["*"],"headers":{"Authorization":"s3cret"}}`, root, "Edgerelay-Tenant: mine").Into(t, &w)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"timeout_seconds":9}`, root, "Edgerelay-Tenant: mine")
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/secret/rotate", "", root, "Edgerelay-Tenant: mine")
		entries := func(store string) (all []string) {
			a := n.Must(t, 200, "GET", "/api/audit"+store, "", root)
			if strings.Contains(a.Raw, "s3cret") || strings.Contains(a.Raw, "whsec_") || strings.Contains(a.Raw, k.Key) {
				t.Errorf("a secret is in %s", a.Raw)
			}
			var rows []client.AuditEntry
			a.Into(t, &rows)
			for _, e := range rows {
				if want := map[string]string{w.ID: "n", k.ID: "checkout"}[e.Target]; want != "" && e.TargetName != want {
					t.Errorf("%s has the name %q", e.Target, e.TargetName)
				}
				text := e.Action + " " + e.Tenant
				if e.Action == "webhook.change" || e.Action == "key.delete" {
					text += " " + tenantcmd.Changes(e.Changes)
				}
				all = append(all, text)
			}
			return all
		}
		if got, want := entries("?tenant=mine"), []string{"webhook.rotate_secret mine", "webhook.change mine timeout_seconds: 30 → 9", "webhook.create mine",
			"key.delete mine name: was checkout; role: was send; store: was mine", "key.create mine", "key.create mine", "store.create mine"}; !slices.Equal(got, want) {
			t.Errorf("mine has %q", got)
		}
		if got, want := entries("?tenant=theirs"), []string{"key.create theirs", "store.create theirs"}; !slices.Equal(got, want) {
			t.Errorf("theirs has %q", got)
		}
		if got := entries("?tenant=default"); len(got) != 0 {
			t.Errorf("default has %q", got)
		}
		if got := entries(""); len(got) != 10 || !slices.Contains(got, "key.create ") {
			t.Errorf("in all there are %q", got)
		}
		clitest.Run(t, n.URL, "audit", "--tenant", "mine", "--api-key", servertest.AdminKey, "--limit", "2").Want(t, 0, "CHANGES", "webhook.change", "timeout_seconds: 30 → 9")

		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"url":"https://a.example/?token=other"}`,
			root, "Edgerelay-Tenant: mine")
		clitest.Run(t, n.URL, "audit", "--api-key", servertest.AdminKey, "--limit", "1").
			Want(t, 0, "?*** (hidden part replaced)")
	})
}
