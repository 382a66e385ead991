package main

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

func pushScript(t testing.TB, n *child.Process, name, source string) *answer {
	t.Helper()
	return ask(t, n, "POST", pluginsPath+"?name="+name, source, "Content-Type: text/javascript")
}

// A script is uploaded as text, and transforms deliveries like any other plugin, also after a restart.
func TestScripts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	rc := receive(t, ok)
	if a := pushScript(t, n, "shape", "export default event => ({ text: `Order of ${event.data.total}` })"); a.status != 201 {
		t.Fatalf("push: %s", a.raw)
	}
	if a := pushScript(t, n, "shape", "export default function (event) {\n  return event.data.\n}"); a.status != 400 ||
		a.body.Error.Field != "module" || !strings.Contains(a.body.Error.Message, "transform.js:3") {
		t.Errorf("a syntax error: %s", a.raw)
	}
	subscribe(t, n, rc.URL, `,"plugins":[{"name":"shape"}]`)
	for i := range 2 {
		must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"total":12.5}}`)
		if got := rc.wait(t, i+1); string(got[i].body) != `{"text":"Order of 12.5"}` {
			t.Errorf("delivered %s", got[i].body)
		}
		if i == 0 {
			n.Kill()
			n = startNode(t, dir)
		}
	}
}
