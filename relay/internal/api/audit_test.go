package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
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
		`{"headers":{"Authorization":"Bearer s3cret2","X-New":"1"}}`:         "headers.Authorization=*** headers.Authorization=*** headers.X-New=- headers.X-New=*** headers.X-Tenant=*** headers.X-Tenant=- ",
		`{"headers":{"Authorization":"Bearer s3cret","X-Tenant":"***"}}`:     "",
		`{"url":"https://a.example/hook/s3cret-0123456789ab?token=s3cret2"}`: "url=https://a.example/hook/***?*** url=https://a.example/hook/***?*** ",
		`{"plugins":[{"name":"redact@1","config":{"key":"s3cret2"}}]}`:       `plugins=[{"name":"redact@1","config":{"***":"***"},"on_error":"retry"},{"name":"redact@2","config":{"***":"***"},"on_error":"dro… plugins=[{"name":"redact@1","config":{"***":"***"},"on_error":"retry"}] `,
	} {
		r, w := secretiveWebhook(t)
		h := webhookHandler{r}
		changed := *w
		if err := (&webhookInput{request: r, webhook: &changed}).read([]byte(body)); err != nil {
			t.Fatal(err)
		}
		if got := saying(changesOf(h.auditRecord(w), h.auditRecord(&changed))); got != want {
			t.Errorf("%s is recorded as %s", body, got)
		}
	}
	r, w := secretiveWebhook(t)
	h := webhookHandler{r}
	for name, changes := range map[string][]relay.Change{"created": h.creationChanges(w), "deleted": h.deletionChanges(w)} {
		if got := saying(changes); strings.Contains(got, "s3cret") || !strings.Contains(got, "headers.X-Tenant=***") || !strings.Contains(got, "name=n") || strings.Contains(got, "timeout") {
			t.Errorf("%s: %s", name, got)
		}
	}
	rotated := *w
	rotated.NextSecret = &relay.Sealed{KeyID: "k", Nonce: []byte("new")}
	if got := saying(changesOf(h.auditRecord(w), h.auditRecord(&rotated))); !strings.Contains(got, "secret=***") {
		t.Errorf("a rotation is recorded as %s", got)
	}
}

// An audit record stays small, however many fields change.
func TestAuditRecordSizeIsLimited(t *testing.T) {
	large := map[string]string{}
	for i := range 500 {
		large[fmt.Sprint("é", i)] = strings.Repeat("é", 1000)
	}
	changes := changesOf(record{}, recordOf(large))
	if last := changes[len(changes)-1].Field; len(saying(changes)) > 2*maxChangedBytes || !strings.HasPrefix(last, "and ") {
		t.Errorf("%d bytes, the last is %s", len(saying(changes)), last)
	}
}

func TestAuditRecordsOfThePortalAreMarked(t *testing.T) {
	for _, c := range []struct {
		customer, action string
		want             bool
	}{
		{"green", "webhook.test", true},
		{"", "portal_link.create", true},
		{"", "portal_link.delete", false},
		{"", "webhook.test", false},
	} {
		r := testRequest(t)
		r.RequestCtx, r.route, r.principal.Customer = &fasthttp.RequestCtx{}, &route{audit: c.action}, c.customer
		if got := relay.AuditFromContext(r.audited("id")).Portal; got != c.want {
			t.Errorf("%s by %q: %v", c.action, c.customer, got)
		}
	}
}

func TestUnusualJSONHidesNoChange(t *testing.T) {
	deep := strings.Repeat("[", 512) + strings.Repeat("]", 512)
	for _, unusual := range []string{`"CORP\\udo":0`, `"\ud83d":0`, `"deep":` + deep} {
		old := typeBodyJSON{Schema: []byte(`{` + unusual + `,"z":1}`)}
		changed := typeBodyJSON{Schema: []byte(`{` + unusual + `,"z":2}`), Hidden: true}

		if changes := changesOf(recordOf(old), recordOf(changed)); len(changes) != 2 {
			t.Errorf("after %.20s, the audit log has %q", unusual, saying(changes))
		}
		if changes := allChangesOf(exactRecordOf(old), exactRecordOf(changed)); len(changes) != 2 {
			t.Errorf("after %.20s, the plan has %q", unusual, saying(changes))
		}
	}
}
