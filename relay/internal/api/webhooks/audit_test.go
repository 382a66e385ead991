package webhooks

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
)

func saying(changes []relay.Change) string {
	var b strings.Builder
	for _, c := range changes {
		for _, value := range []*string{c.Old, c.New} {
			if value == nil {
				value = new("-")
			}
			fmt.Fprintf(&b, "%s=%s ", c.Field, *value)
		}
	}
	return b.String()
}

// An audit record has every changed field but no secrets, even if only a secret changed.
func TestAuditRecordHasChangesWithoutSecrets(t *testing.T) {
	for body, want := range map[string]string{
		`{"name":"n"}`: "",
		`{"name":"m","retry":{"max_delay_ms":5000},"paused":true}`:           "name=n name=m paused=false paused=true retry.max_delay_ms=60000 retry.max_delay_ms=5000 ",
		`{"description":"d","filter":"data.a > 1"}`:                          "description=- description=d filter=- filter=data.a > 1 ",
		`{"headers":{"Authorization":"Bearer s3cret2","X-New":"1"}}`:         "headers.Authorization=*** headers.Authorization=*** (hidden part replaced) headers.X-New=- headers.X-New=*** headers.X-Tenant=*** headers.X-Tenant=- ",
		`{"headers":{"Authorization":"Bearer s3cret","X-Tenant":"***"}}`:     "",
		`{"url":"https://a.example/hook/s3cret-0123456789ab?token=s3cret2"}`: "url=https://a.example/hook/***?*** url=https://a.example/hook/***?*** (hidden part replaced) ",
		`{"plugins":[{"name":"redact@1","config":{"key":"s3cret2"}}]}`:       `plugins=[{"name":"redact@1","config":{"***":"***"},"on_error":"retry"},{"name":"redact@2","config":{"***":"***"},"on_error":"dro… plugins=[{"name":"redact@1","config":{"***":"***"},"on_error":"retry"}] (hidden part replaced) `,

		`{"url":"https://a.example/v2/s3cret-0123456789ab?token=s3cret2"}`: "url=https://a.example/hook/***?*** url=https://a.example/v2/***?*** (hidden part replaced) ",
	} {
		r, w := secretiveWebhook(t)
		h := r
		changed := *w
		if err := (&Input{Handler: r, Webhook: &changed}).Apply([]byte(body)); err != nil {
			t.Fatal(err)
		}
		if got := saying(audit.ChangesOf(h.auditRecord(w), h.auditRecord(&changed))); got != want {
			t.Errorf("%s is recorded as %s", body, got)
		}
	}
	r, w := secretiveWebhook(t)
	h := r
	for name, changes := range map[string][]relay.Change{"created": h.creationChanges(w), "deleted": h.deletionChanges(w)} {
		if got := saying(changes); strings.Contains(got, "s3cret") || !strings.Contains(got, "headers.X-Tenant=***") || !strings.Contains(got, "name=n") || strings.Contains(got, "timeout") {
			t.Errorf("%s: %s", name, got)
		}
	}
	rotated := *w
	rotated.NextSecret = &relay.Sealed{KeyID: "k", Nonce: []byte("new")}
	if got := saying(audit.ChangesOf(h.auditRecord(w), h.auditRecord(&rotated))); !strings.Contains(got, "secret=***") {
		t.Errorf("a rotation is recorded as %s", got)
	}
}

func TestAuditRecordShowsNoSecretOfALogin(t *testing.T) {
	for _, auth := range []string{basicAuth, oauth2Auth} {
		h, w := withAuth(t, auth)
		h.Principal.Role = relay.RoleAdmin

		shown := saying(h.creationChanges(w))
		if strings.Contains(shown, "s3cret") || !strings.Contains(shown, "shop") {
			t.Errorf("the record shows %s", shown)
		}
	}
}
