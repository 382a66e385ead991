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

func TestTypeScriptIsStoredWithoutItsTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const asTypeScript = "Content-Type: text/typescript"
		const source = "type Event = {data: object};\nexport default (e: Event): object => e.data"

		n.Must(t, 200, "POST", "/api/plugins/shape/preview", source, asTypeScript)
		pushed := n.Must(t, 201, "POST", "/api/plugins?name=shape", source, asTypeScript)
		wantParts(t, pushed.Raw, `"language":"javascript"`, `"decision":"output"`)
		wantParts(t, string(download(t, n.URL+"/api/plugins/shape/module")), "\nexport default", "!Event")

		refusal := n.Must(t, 400, "POST", "/api/plugins?name=shape", "\nconst a: = 1", asTypeScript)
		wantParts(t, refusal.Raw, `"field":"module"`, "transform.ts:2:10")
	})
}
