package routetest_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Code can be tried before it becomes a version, also on a past event. Nothing is stored.
func TestUnsavedPluginDryRun(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new"},"id":"past"}`)
		encoded := func(guest string) string {
			return `{"module":"` + base64.StdEncoding.EncodeToString([]byte(servertest.Module(t, guest))) + `"`
		}
		const js = `{"source":"export default function transform(event) { event.data.status = 'js' }","language":"javascript"`
		for body, want := range map[string]string{
			js + `,"event_id":"past"}`:                                                `"status":"js"`,
			encoded("set_field") + `,"event_id":"past"}`:                              `"output":{"id":"past"`,
			encoded("set_field") + `,"event":"order.created","data":{"status":"a"}}`:  `"status":"reviewed"`,
			encoded("probe") + `,"config":{"do":"log","size":2}}`:                     `"logs":[{"level":"info","message":"xx"}]`,
			encoded("probe") + `,"config":{"do":"return","code":2,"reason":"small"}}`: `"decision":"drop","reason":"small"`,
			encoded("probe") + `,"config":{"do":"trap"}}`:                             `"decision":"error"`,
		} {
			if a := n.Must(t, 200, "POST", "/api/plugins/test", body); !strings.Contains(a.Raw, want) || !strings.Contains(a.Raw, `"name":"unsaved","version":0`) {
				t.Errorf("%s: %s", body[len(body)-60:], a.Raw)
			}
		}
		for body, field := range map[string]string{
			`{"event":"order.created"}`:                         "source",
			`{"source":"export default 1"}`:                     "source",
			js + `,"module":"AGFzbQEAAAA="}`:                    "module",
			`{"source":"x","language":"cobol"}`:                 "language",
			`{"module":"?"}`:                                    "module",
			`{"module":"AGFzbQEAAAA="}`:                         "module",
			encoded("echo") + `,"event":"no.such"}`:             "event",
			encoded("echo") + `,"more":1}`:                      "more",
			encoded("echo") + `,"event":"bare","config":[]}`:    "config",
			encoded("echo") + `,"data":{}}`:                     "event",
			encoded("echo") + `,"event":"a","event_id":"past"}`: "event_id",
		} {
			if a := n.Must(t, 400, "POST", "/api/plugins/test", body); a.Body.Error.Field != field || a.Body.Error.Message == "" {
				t.Errorf("%s: %s", field, a.Raw)
			}
		}
		if a := n.Must(t, 200, "GET", "/api/plugins", ""); string(a.Body.Data) != "[]" {
			t.Errorf("stored: %s", a.Raw)
		}
		// A plugin may still be named like the route.
		n.Pushed(t, "test", "echo")
		if a := n.Must(t, 200, "GET", "/api/plugins/test", ""); a.Object(t)["name"] != "test" {
			t.Errorf("a plugin with the name test: %s", a.Raw)
		}
		n.Must(t, 200, "DELETE", "/api/plugins/test", "")
	})
}
