package routetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func refs(t testing.TB, a *servertest.Response) (out []string) {
	t.Helper()
	var rows []struct {
		Name    string
		Version int
	}
	a.Into(t, &rows)
	for _, r := range rows {
		out = append(out, fmt.Sprintf("%s@%d", r.Name, r.Version))
	}
	return out
}

func warned(a *servertest.Response) (out []string) {
	for _, w := range a.Body.Warnings {
		out = append(out, w.Code)
	}
	return out
}

// Versions of a plugin are immutable, and its name means the newest version. A version that a webhook uses can't be
// deleted. All of this survives a restart.
func TestPlugins(t *testing.T) {
	t.Parallel() // in real time, because compiling takes no virtual time
	n := servertest.Start(t)
	echo, set := servertest.Module(t, "echo"), servertest.Module(t, "set_field")
	first := n.Push(t, "name=shape&event=customer.created", echo)
	p := first.Object(t)
	trial, _ := p["trial"].(map[string]any)
	if first.Status != 201 || p["name"] != "shape" || p["version"] != 1.0 || p["size"] != float64(len(echo)) || p["compile_ms"].(float64) <= 0 || !strings.Contains(fmt.Sprint(p["exports"]), "transform") ||
		trial["event"] != "customer.created" || trial["decision"] != "output" || trial["fuel"].(float64) <= 0 || trial["memory_bytes"].(float64) <= 0 {
		t.Errorf("pushed %s", first.Raw)
	}
	if again := n.Push(t, "name=shape", echo); again.Status != 201 || again.Object(t)["version"] != 1.0 {
		t.Errorf("the same bytes again: %s", again.Raw)
	}
	if bad := n.Push(t, "name=shape", echo[:100]); bad.Status != 400 || bad.Body.Error.Field != "module" {
		t.Errorf("half a module: %s", bad.Raw)
	}
	if next := n.Push(t, "name=shape", set); next.Status != 201 || next.Object(t)["version"] != 2.0 {
		t.Errorf("other bytes: %s", next.Raw)
	}
	if back := n.Push(t, "name=shape", echo); back.Object(t)["version"] != 3.0 {
		t.Errorf("the first bytes again, which are not the newest: %s", back.Raw)
	}
	n.Pushed(t, "other", "probe")
	for path, want := range map[string]string{"": "other@1 shape@3", "?limit=1": "other@1", "/shape/versions": "shape@3 shape@2 shape@1", "/shape@2/versions": "shape@2", "/shape/versions?limit=2": "shape@3 shape@2"} {
		if got := strings.Join(refs(t, n.Must(t, 200, "GET", "/api/plugins"+path, "")), " "); got != want {
			t.Errorf("%s lists %s, want %s", path, got, want)
		}
	}
	page := n.Must(t, 200, "GET", "/api/plugins/shape/versions?limit=2", "")
	if rest := refs(t, n.Must(t, 200, "GET", "/api/plugins/shape/versions?cursor="+*page.Body.Next, "")); !slices.Equal(rest, []string{"shape@1"}) {
		t.Errorf("the second page: %v", rest)
	}
	pinned := n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@2"}]`)
	floating := n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape","config":{"b":1.0,"1":2},"on_error":"drop"}]`)
	users := func(ref string) string {
		return fmt.Sprint(n.Must(t, 200, "GET", "/api/plugins/"+ref, "").Object(t)["used_by"])
	}
	for ref, want := range map[string]string{"shape@1": "[]", "shape@2": "[" + pinned.ID + "]", "shape": "[" + floating.ID + "]", "shape@3": "[" + floating.ID + "]"} {
		if got := users(ref); got != want {
			t.Errorf("%s is used by %s, want %s", ref, got, want)
		}
	}
	for _, ref := range []string{"shape", "shape@2", "shape@3"} {
		if a := n.Must(t, 409, "DELETE", "/api/plugins/"+ref, ""); a.Body.Error.Message == "" {
			t.Errorf("delete of %s: %s", ref, a.Raw)
		}
	}
	if a := n.Must(t, 200, "DELETE", "/api/plugins/shape@1", ""); string(a.Body.Data) != `{"id":"shape@1"}` {
		t.Errorf("deleted %s", a.Raw)
	}
	n.Must(t, 404, "GET", "/api/plugins/shape@1", "")
	n.Kill()
	n = n.Restart()
	if got := refs(t, n.Must(t, 200, "GET", "/api/plugins/shape/versions", "")); !slices.Equal(got, []string{"shape@3", "shape@2"}) || users("shape") != "["+floating.ID+"]" {
		t.Errorf("after a restart: %v", got)
	}
	n.Must(t, 200, "DELETE", "/api/webhooks/"+pinned.ID, "")
	n.Must(t, 200, "PATCH", "/api/webhooks/"+floating.ID, `{"plugins":[]}`, servertest.Confirmed)
	n.Must(t, 200, "DELETE", "/api/plugins/shape", "")
	for _, path := range []string{"/shape", "/shape@3", "/shape/versions"} {
		n.Must(t, 404, "GET", "/api/plugins"+path, "")
	}
	if p := n.Pushed(t, "shape", "echo"); p["version"] != 4.0 {
		t.Errorf("a deleted number is used again: %v", p)
	}
}

// The plugin chain in the response to a GET can be sent back. Problems are reported as warnings.
func TestPluginsOfWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		if a := n.Push(t, "name=probe", servertest.Module(t, "probe")); !slices.Equal(warned(a), []string{"plugin_trial_failed"}) { // it has no configuration
			t.Errorf("pushed: %s", a.Raw)
		}
		created := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"],"plugins":[{"name":"shape@1"},{"name":"shape","config":{"b":1.0,"1":[]},"on_error":"drop"},{"name":"probe@1","config":null}]}`)
		const chain = `"plugins":[{"name":"shape@1","config":null,"on_error":"retry"},{"name":"shape","config":{"1":[],"b":1},"on_error":"drop"},{"name":"probe@1","config":null,"on_error":"retry"}],"quarantined":[]`
		if !strings.Contains(created.Raw, chain) || !slices.Equal(warned(created), []string{"plugin_unpinned", "plugin_trial_failed"}) {
			t.Errorf("created %s", created.Raw)
		}
		path := "/api/webhooks/" + created.Object(t)["id"].(string)
		got := n.Must(t, 200, "GET", path, "")
		for _, method := range []string{"PUT", "PATCH"} {
			if back := n.Must(t, 200, method, path, string(got.Body.Data)); !strings.Contains(back.Raw, chain) {
				t.Errorf("%s of a GET: %s", method, back.Raw)
			}
		}
		if a := n.Must(t, 200, "PATCH", path, `{"name":"m"}`); !strings.Contains(a.Raw, chain) || len(a.Body.Warnings) > 0 {
			t.Errorf("renamed: %s", a.Raw)
		}
		if a := n.Push(t, "name=shape", servertest.Module(t, "probe")); len(a.Body.Warnings) != 1 || !strings.HasSuffix(a.Body.Warnings[0].Message, "Webhooks that use this version from now on: 1") {
			t.Errorf("pushed what fails: %s", a.Raw)
		}
		if a := n.Must(t, 200, "PATCH", path, `{"plugins":null}`); !strings.Contains(a.Raw, `"plugins":[]`) {
			t.Errorf("emptied: %s", a.Raw)
		}
	})
}

func TestPluginMistakes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		w := n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape"}]`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: gone")
		n.Must(t, 200, "DELETE", "/api/events/gone/data", "")
		n.Must(t, 200, "PUT", typesPath+"/bare", `{}`)
		n.Must(t, 200, "PUT", typesPath+"/unused", `{}`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"bare","data":{},"id":"known"}`)
		for _, c := range []struct {
			method, path, body string
			status             int
			field              string
		}{
			{"POST", "", "x", 400, "name"},
			{"POST", "?name=Shape", "x", 400, "name"},
			{"POST", "?name=shape@2", "x", 400, "name"},
			{"POST", "?name=" + strings.Repeat("a", 65), "x", 400, "name"},
			{"POST", "?name=shape&event=no.such", "x", 400, "event"},
			{"POST", "?name=shape&event=bare", "x", 400, "event"},
			{"POST", "?name=shape", "", 400, "module"},
			{"POST", "?name=shape", "x", 400, "module"},
			{"POST", "?name=shape", "\x00asm\x01\x00\x00\x00", 400, "module"},
			{"POST", "?name=shape", "\x00asm\x0d\x00\x01\x00", 400, "module"}, // a component instead of a module
			{"POST", "?name=shape", strings.Repeat("\x00", 8<<20+1), 413, ""},
			{"GET", "/none", "", 404, ""},
			{"GET", "/shape@2", "", 404, ""},
			{"GET", "/shape@01", "", 404, ""},
			{"GET", "/shape@", "", 404, ""},
			{"GET", "/none/versions", "", 404, ""},
			{"DELETE", "/none", "", 404, ""},
			{"DELETE", "/shape@2", "", 404, ""},
			{"POST", "/none/test", "", 404, ""},
			{"POST", "/shape/test", `{"event":"no.such"}`, 400, "event"},
			{"POST", "/shape/test", `{"event":"unused"}`, 400, "event"},
			{"POST", "/shape/test", `{"event":"no.such","data":{}}`, 400, "event"},
			{"POST", "/shape/test", `{"data":{}}`, 400, "event"},
			{"POST", "/shape/test", `{"event":"bare","data":[]}`, 400, "data"},
			{"POST", "/shape/test", `{"event":"bare","data":{"a":1,"a":1}}`, 400, "data.a"},
			{"POST", "/shape/test", `{"event":"bare","data":{"a":"` + strings.Repeat("x", 1<<20) + `"}}`, 413, "data"},
			{"POST", "/shape/test", `{"event":"bare","event_id":"known"}`, 400, "event_id"},
			{"POST", "/shape/test", `{"event_id":"unknown"}`, 404, "event_id"},
			{"POST", "/shape/test", `{"event_id":"gone"}`, 409, "event_id"},
			{"POST", "/shape/test", `{"event_id":"known","ordering_key":"k"}`, 404, "event_id"},
			{"POST", "/shape/test", `{"event":"bare","customer":"a b"}`, 400, "customer"},
			{"POST", "/shape/test", `{"event":"bare","data":{},"config":[]}`, 400, "config"},
			{"POST", "/shape/test", `{"event":"bare","data":{},"config":{"a":"` + strings.Repeat("x", 16<<10) + `"}}`, 400, "config"},
			{"POST", "/shape/test", `{"more":1}`, 400, "more"},
			{"PUT", "/shape", "", 405, ""},
		} {
			var headers []string
			if strings.HasPrefix(c.path, "?") || c.path == "" {
				headers = []string{"Content-Type: application/wasm"}
			}
			if a := n.Ask(t, c.method, "/api/plugins"+c.path, c.body, headers...); a.Status != c.status || a.Body.Error.Field != c.field || a.Body.Error.Message == "" {
				t.Errorf("%s %.60s %.60q: %d %s", c.method, c.path, c.body, a.Status, a.Raw)
			}
		}
		n.Must(t, 415, "POST", "/api/plugins?name=shape", "{}")
		for path, status := range map[string]int{"/api/webhooks/" + w.ID + "/plugins/shape/release": 404, "/api/webhooks/none/plugins/shape/release": 404, "/api/webhooks/" + w.ID + "/plugins//release": 404} {
			n.Must(t, status, "POST", path, "")
		}
		n.Must(t, 400, "GET", "/api/webhooks/"+w.ID+"/logs?plugin_bodies=yes", "")
		if got := refs(t, n.Must(t, 200, "GET", "/api/plugins/shape/versions", "")); !slices.Equal(got, []string{"shape@1"}) {
			t.Errorf("after mistakes: %v", got)
		}
	})
}

// A dry run returns all details and sends nothing.
func TestPluginDryRun(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Pushed(t, "probe", "probe")
		n.Pushed(t, "set", "set_field")
		n.Subscribe(t, rc.URL, "")
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new","n":12345678901234567890},"id":"past","created_at":"2025-01-16T10:30:00Z"}`)
		rc.Wait(t, 1)
		run := func(name, body string) (*servertest.Response, map[string]any) {
			a := n.Must(t, 200, "POST", "/api/plugins/"+name+"/test", body)
			return a, a.Object(t)
		}
		if a, r := run("set", `{"event_id":"past"}`); r["decision"] != "output" || r["fuel"].(float64) <= 0 || r["memory_bytes"].(float64) <= 0 || r["version"] != 1.0 ||
			!strings.Contains(a.Raw, `"input":{"id":"past","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"status":"new","n":12345678901234567890}},"output":{"id":"past","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"status":"reviewed","n":12345678901234567890}}`) {
			t.Errorf("a past event: %s", a.Raw)
		}
		if a, r := run("probe@1", `{"event":"order.created","data":{"a":1.0},"config":{"do":"header","name":"X-Kind","value":"vip"}}`); !strings.Contains(a.Raw, `"headers":{"X-Kind":"vip"}`) || !strings.Contains(a.Raw, `"data":{"a":1}`) || !strings.Contains(a.Raw, `"output":{"returned":0}`) || r["reason"] != "" {
			t.Errorf("an event made up: %s", a.Raw)
		}
		if a, r := run("probe", `{"event":"order.created","config":{"do":"log","level":2}}`); r["decision"] != "unchanged" || r["output"] != nil || !strings.Contains(a.Raw, `"logs":[{"level":"warn","message":"xxxx"}]`) || !strings.Contains(a.Raw, "ord_") {
			t.Errorf("a sample: %s", a.Raw)
		}
		if a, r := run("probe", `{"event":"order.created","config":{"do":"return","code":2,"reason":"small"}}`); r["decision"] != "drop" || r["reason"] != "small" {
			t.Errorf("a drop: %s", a.Raw)
		}
		for _, verb := range []string{"trap", "spin"} {
			if a, r := run("probe", `{"config":{"do":"`+verb+`"}}`); r["decision"] != "error" || r["reason"] == "" || r["output"] != nil {
				t.Errorf("%s: %s", verb, a.Raw)
			}
		}
		if a, r := run("probe", ""); r["decision"] != "error" {
			t.Errorf("nothing given: %s", a.Raw)
		}
		if a := n.Must(t, 200, "GET", "/api/plugins/probe", ""); !strings.Contains(a.Raw, `"stats":{"calls":0,"errors":0,`) {
			t.Errorf("dry runs were counted: %s", a.Raw)
		}
		if got := rc.Wait(t, 1); len(got) != 1 {
			t.Errorf("%d requests were made", len(got))
		}
	})
}

// A plugin chain changes deliveries, and the log shows what each plugin did.
func TestPluginChain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("X-Webhook-Attempt") == "1" {
				return 500
			}
			return 200
		})
		n.Pushed(t, "set", "set_field")
		n.Pushed(t, "probe", "probe")
		quick := `,"retry":{"initial_delay_ms":1},"plugins":`
		chained := n.Subscribe(t, rc.URL, quick+`[{"name":"set@1"},{"name":"probe","config":{"do":"log"}},{"name":"probe","config":{"do":"header","name":"X-Kind","value":"very-secret"}}]`)
		small := n.Subscribe(t, rc.URL, quick+`[{"name":"probe","config":{"do":"return","code":2,"reason":"small order"}}]`)
		broken := n.Subscribe(t, rc.URL, `,"max_retries":1`+quick+`[{"name":"set"},{"name":"probe","config":{"do":"return","code":3,"reason":"no luck"}}]`)
		original := n.Subscribe(t, rc.URL, quick+`[{"name":"probe","config":{"do":"return","code":3},"on_error":"deliver_original"}]`)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new"},"id":"e"}`)
		got := rc.Wait(t, 4)
		const body = `{"returned":0}`
		for _, d := range got {
			switch d.Header.Get("X-Webhook-Id") {
			case chained.ID:
				if string(d.Body) != body || d.Header.Get("X-Kind") != "very-secret" {
					t.Errorf("delivered %s with %v", d.Body, d.Header)
				}
			case original.ID:
				if !strings.Contains(string(d.Body), `"status":"new"`) {
					t.Errorf("delivered %s", d.Body)
				}
			default:
				t.Errorf("delivered %s to %s", d.Body, d.Header.Get("X-Webhook-Id"))
			}
		}
		logs := func(w servertest.Created, query string, rows int) *servertest.Response {
			var a *servertest.Response
			servertest.Eventually(t, fmt.Sprintf("%d log rows", rows), func() bool {
				a = n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs"+query, "")
				// A busy node leaves out bodies that it could not rebuild within a second.
				return len(a.IDs(t)) == rows && !strings.Contains(a.Raw, `"body":null`) && !strings.Contains(a.Raw, `"plugin_bodies_missing"`)
			})
			return a
		}
		type run struct {
			Name     string
			Version  int
			Decision string
			Reason   string
			Logs     []struct{ Level, Message string }
			Input    any
			Output   any
		}
		type attempt struct {
			Attempt int
			Status  string
			Error   string
			Request *struct {
				Body    *string
				Headers map[string]string
			}
			Response any
			Plugins  []run
		}
		var rows []attempt
		a := logs(chained, "", 2)
		a.Into(t, &rows)
		for _, r := range rows {
			if len(r.Plugins) != 3 || r.Plugins[0].Decision != "output" || r.Plugins[1].Decision != "unchanged" || len(r.Plugins[1].Logs) != 1 || r.Plugins[2].Name != "probe" || r.Plugins[2].Version != 1 || *r.Request.Body != body || r.Request.Headers["X-Kind"] != "***" {
				t.Errorf("attempt %d: %+v", r.Attempt, r)
			}
		}
		if strings.Contains(a.Raw, "very-secret") || strings.Contains(a.Raw, `"input"`) {
			t.Errorf("log: %s", a.Raw)
		}
		a = logs(chained, "?plugin_bodies=true", 2)
		if !strings.Contains(a.Raw, `"input":{"id":"e","event":"order.created"`) || strings.Count(a.Raw, `"output":{"returned":0}`) != 2 || strings.Count(a.Raw, `"output":null`) != 2 {
			t.Errorf("log with bodies: %s", a.Raw)
		}
		rows = nil
		logs(small, "?status=filtered", 1).Into(t, &rows)
		if r := rows[0]; r.Status != "filtered" || r.Request != nil || r.Response != nil || r.Error != "" || r.Plugins[0].Decision != "drop" || r.Plugins[0].Reason != "small order" {
			t.Errorf("filtered: %+v", r)
		}
		if ids := n.Must(t, 200, "GET", "/api/webhooks/"+chained.ID+"/logs?status=filtered", "").IDs(t); len(ids) > 0 {
			t.Errorf("filtered: %v", ids)
		}
		if e := n.Must(t, 200, "GET", "/api/events/e", "").Raw; !strings.Contains(e, `"status":"filtered","attempts":1,"next_attempt_at":null,`) || !strings.Contains(e, `"plugins":[{"name":"probe","version":1,"decision":"drop","reason":"small order"`) {
			t.Errorf("the event: %s", e)
		}
		rows = nil
		logs(broken, "?plugin_bodies=true", 1).Into(t, &rows)
		if r := rows[0]; r.Status != "failed" || !strings.HasPrefix(r.Error, "plugin: probe@1") || r.Request != nil || len(r.Plugins) != 2 || r.Plugins[1].Reason != "no luck" || !strings.Contains(fmt.Sprint(r.Plugins[1].Input), "reviewed") {
			t.Errorf("broken: %+v", r)
		}
		if a := n.Must(t, 200, "GET", "/api/plugins/set", ""); !strings.Contains(a.Raw, `"stats":{"calls":3,`) { // reading the log runs the plugins again, which isn't counted
			t.Errorf("three attempts: %s", a.Raw)
		}
		for w, decision := range map[servertest.Created]string{small: "drop", broken: "error"} {
			a := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", `{"event":"order.created"}`)
			if !strings.Contains(a.Raw, `"request":null`) || !strings.Contains(a.Raw, `"decision":"`+decision+`"`) {
				t.Errorf("test: %s", a.Raw)
			}
		}
		replayed(t, n, rc, broken)
	})
}

// Plugins of two stores are independent, even if they have the same name. Each role permits its operations.
func TestPluginsOfStores(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		keys := map[string]servertest.Key{}
		for _, role := range []string{"manage", "publish", "read"} {
			var k servertest.Key
			n.Must(t, 201, "POST", "/api/keys", `{"name":"k","role":"`+role+`","tenant":"blue"}`, root.Header()).Into(t, &k)
			keys[role] = k
		}
		blue := keys["manage"].Header()
		n.Pushed(t, "shape", "echo", root.Header())
		n.Pushed(t, "only", "echo", root.Header())
		ours := n.Pushed(t, "shape", "set_field", blue)
		theirs := n.Must(t, 200, "GET", "/api/plugins/shape", "", root.Header()).Object(t)
		if ours["version"] != 1.0 || theirs["version"] != 1.0 || ours["sha256"] == theirs["sha256"] {
			t.Errorf("%v and %v", ours, theirs)
		}
		if got := refs(t, n.Must(t, 200, "GET", "/api/plugins", "", blue)); !slices.Equal(got, []string{"shape@1"}) {
			t.Errorf("blue sees %v", got)
		}
		n.Must(t, 404, "GET", "/api/plugins/only", "", blue)
		n.Must(t, 404, "DELETE", "/api/plugins/only", "", blue)
		n.Must(t, 404, "POST", "/api/plugins/only/test", "", blue)
		const hook = `{"name":"n","url":"https://a.example/","events":["*"],"plugins":[{"name":"%s"}]}`
		n.Must(t, 400, "POST", "/api/webhooks", fmt.Sprintf(hook, "only"), blue)
		n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(hook, "shape"), blue)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"id":"theirs"}`, root.Header())
		n.Must(t, 404, "POST", "/api/plugins/shape/test", `{"event_id":"theirs"}`, blue)
		// A webhook of the store blue doesn't use the plugin of the default store.
		n.Must(t, 200, "DELETE", "/api/plugins/shape", "", root.Header())
		n.Must(t, 409, "DELETE", "/api/plugins/shape", "", blue)
		for _, c := range []struct {
			role, method, path string
			status             int
		}{
			{"read", "GET", "/shape", 200}, {"read", "GET", "", 200}, {"read", "GET", "/shape/versions", 200}, {"read", "POST", "/shape/test", 403}, {"read", "DELETE", "/shape", 403}, {"read", "POST", "?name=x", 403},
			{"publish", "GET", "", 403}, {"publish", "POST", "/shape/test", 403}, {"manage", "POST", "/shape/test", 200},
		} {
			if a := n.Ask(t, c.method, "/api/plugins"+c.path, "", keys[c.role].Header()); a.Status != c.status {
				t.Errorf("%s: %s %s: %d %s", c.role, c.method, c.path, a.Status, a.Raw)
			}
		}
		audit := n.Must(t, 200, "GET", "/api/audit", "", root.Header()).Raw
		for _, row := range []string{`"action":"plugin.push","store":"blue","target":"shape","target_name":null,"changes":[{"field":"sha256","old":null,"new":"`, `"action":"plugin.delete","store":"default","target":"shape"`} {
			if !strings.Contains(audit, row) {
				t.Errorf("no %s in %s", row, audit)
			}
		}
	})
}

// An upload with an Idempotency-Key is executed once.
func TestPushOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		first := n.Push(t, "name=shape", servertest.Module(t, "echo"), "Idempotency-Key: k")
		n.Pushed(t, "shape", "set_field")
		if again := n.Push(t, "name=shape", servertest.Module(t, "echo"), "Idempotency-Key: k"); again.Raw != first.Raw || again.Header.Get("Idempotent-Replayed") != "true" {
			t.Errorf("again: %s", again.Raw)
		}
		if a := n.Push(t, "name=shape", servertest.Module(t, "probe"), "Idempotency-Key: k"); a.Status != 409 {
			t.Errorf("another module: %s", a.Raw)
		}
	})
}

func TestTrialWithABuiltInSampleDoesNotConcernInboundEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Push(t, "name=probe", servertest.Module(t, "probe")) // it fails without a configuration
		n.Must(t, 201, "POST", "/api/inbound", `{"name":"shop","provider":"shopify","secret":"s"}`)

		for pattern, want := range map[string]bool{"shop.*": false, "order.*": true} {
			created := n.Must(t, 201, "POST", "/api/webhooks",
				`{"name":"n","url":"https://a.example/","plugins":[{"name":"probe@1"}],"events":["`+pattern+`"]}`)
			if slices.Contains(warned(created), "plugin_trial_failed") != want {
				t.Errorf("a webhook for %s got the warnings %v", pattern, warned(created))
			}
		}
	})
}
