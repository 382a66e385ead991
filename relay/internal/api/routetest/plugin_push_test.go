package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The trial of an upload uses the config of the webhooks that will use the new version. A client can ask that such a
// version is not created if its trial fails.
func TestTrialUsesConfigsOfWebhooks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		pinned := n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@1","config":{"do":"trap"}}]`)
		probe := servertest.Module(t, "probe")
		for name, config := range map[string]string{"unused": "no config", "shape": "the config of the webhook test"} {
			if a := n.Push(t, "on_failed_trial=reject&name="+name, probe); a.Status != 201 || !strings.Contains(a.Raw, "and "+config+": ") {
				t.Errorf("no webhook would use %s: %s", name, a.Raw)
			}
		}
		follower := n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape","config":{"do":"return","code":3,"reason":"no luck"}}]`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+follower.ID, `{"events":["ticket.closed"]}`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+pinned.ID, `{"plugins":[{"name":"shape","config":{"do":"log"}}]}`)
		n.Push(t, "name=shape", servertest.Module(t, "echo"))
		a := n.Push(t, "name=shape&on_failed_trial=reject", probe)
		if a.Status != 409 || a.Body.Error.Code != client.CodeTrialFailed || !strings.Contains(a.Raw, "sample of ticket.closed and the config of the webhook test: no luck. No version was created") || !strings.HasSuffix(a.Body.Error.Message, ": 2") {
			t.Errorf("rejected: %s", a.Raw)
		}
		if got := n.Must(t, 200, "GET", "/api/plugins/shape", "").Object(t)["version"]; got != 3.0 {
			t.Errorf("after the rejection, the newest version is %v", got)
		}
		if a := n.Push(t, "name=shape", probe); a.Status != 201 || !strings.Contains(a.Raw, `"trial":{"event":"ticket.closed","webhook_id":"`+follower.ID+`","decision":"error","reason":"no luck"`) {
			t.Errorf("pushed all the same: %s", a.Raw)
		}
		if a := n.Push(t, "name=shape&on_failed_trial=ignore", probe); a.Status != 400 || a.Body.Error.Field != "on_failed_trial" {
			t.Errorf("a mistake: %s", a.Raw)
		}
	})
}

func TestModuleCanBeDownloaded(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		if got := download(t, n.URL+"/api/plugins/shape@1/module"); string(got) != servertest.Module(t, "echo") {
			t.Errorf("the %d bytes are not the uploaded module", len(got))
		}
	})
}
