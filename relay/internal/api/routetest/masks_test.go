package routetest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A read key sees no secret of a webhook on any route. A key that may change webhooks can send such a response back,
// and the webhook keeps its secrets.
func TestReadKeysSeeNoSecrets(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, _ := servertest.StartWithTenants(t)
		var k servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"support","role":"read","tenant":"mine"}`, "Authorization: Bearer "+servertest.AdminKey).Into(t, &k)
		reader := k.Header()
		n.Pushed(t, "redact", "redact", mine)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.URL.RawQuery != "code=s3cret" || r.Header.Get("Authorization") != "Bearer s3cret" || r.Header.Get("X-Tenant") != "s3cret" {
				return 401
			}
			return 200
		})
		var w servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+rc.URL+`/hook?code=s3cret","events":["*"],"headers":{"Authorization":"Bearer s3cret","X-Tenant":"s3cret"},
		"plugins":[{"name":"redact","config":{"fields":["email"],"note":"s3cret"},"on_error":"deliver_original"}]}`, mine).Into(t, &w)
		hook := "/api/webhooks/" + w.ID
		full := n.Must(t, 200, "GET", hook, "", mine).Raw
		if strings.Count(full, "s3cret") != 4 {
			t.Errorf("a manage key reads %s", full)
		}
		delivered := func(id string) {
			t.Helper()
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"email":"a@b.example"},"id":"`+id+`"}`, mine)
			servertest.Eventually(t, "the delivery of "+id, func() bool {
				return len(n.Must(t, 200, "GET", hook+"/logs?status=succeeded&event_id="+id, "", reader).IDs(t)) == 1
			})
			if got := rc.Wait(t, 1); strings.Contains(string(got[len(got)-1].Body), "a@b.example") {
				t.Errorf("%s was delivered as %s", id, got[len(got)-1].Body)
			}
		}
		delivered("e1")
		for _, path := range []string{hook, "/api/webhooks", hook + "/logs?plugin_bodies=true", hook + "/stats", hook + "/jobs", hook + "/replay", "/api/events/e1", "/api/events?webhook_id=" + w.ID, "/api/plugins", "/api/plugins/redact"} {
			if a := n.Must(t, 200, "GET", path, "", reader); strings.Contains(a.Raw, "s3cret") {
				t.Errorf("a read key reads at %s: %s", path, a.Raw)
			}
		}
		if a := n.Must(t, 200, "GET", "/api/webhooks?text=s3cret", "", reader); len(a.IDs(t)) != 0 {
			t.Errorf("a read key finds the webhook by its secret: %s", a.Raw)
		}
		shown := string(n.Must(t, 200, "GET", hook, "", reader).Body.Data)
		n.Must(t, 200, "PUT", hook, shown, mine)
		if again := n.Must(t, 200, "GET", hook, "", mine); strings.Count(again.Raw, "s3cret") != 4 {
			t.Errorf("sent back, it became %s", again.Raw)
		}
		delivered("e2")
		if a := n.Must(t, 400, "PATCH", hook, `{"headers":{"X-New":"***"}}`, mine); a.Body.Error.Field != "headers.X-New" {
			t.Errorf("a mask without a value: %s", a.Raw)
		}
	})
}
