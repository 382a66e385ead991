package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func pushScript(t testing.TB, n *servertest.Node, name, source string) *servertest.Response {
	t.Helper()
	return n.Ask(t, "POST", "/api/plugins?name="+name, source, "Content-Type: text/javascript")
}

// A script is uploaded as text, and transforms deliveries like any other plugin, also after a restart.
func TestScripts(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		if a := pushScript(t, n, "shape", "export default event => ({ text: `Order of ${event.data.total}` })"); a.Status != 201 {
			t.Fatalf("push: %s", a.Raw)
		}
		if a := pushScript(t, n, "shape", "export default function (event) {\n  return event.data.\n}"); a.Status != 400 ||
			a.Body.Error.Field != "module" || !strings.Contains(a.Body.Error.Message, "transform.js:3") {
			t.Errorf("a syntax error: %s", a.Raw)
		}
		n.Subscribe(t, rc.URL, `,"plugins":[{"name":"shape"}]`)
		for i := range 2 {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":12.5}}`)
			if got := rc.Wait(t, i+1); string(got[i].Body) != `{"text":"Order of 12.5"}` {
				t.Errorf("delivered %s", got[i].Body)
			}
			if i == 0 {
				n.Kill()
				n = n.Restart()
			}
		}
	})
}
