package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

const pluginsPath = "/api/plugins"

// module returns a plugin of testdata. echo returns its input, set_field sets data.status, and probe does what its
// configuration says.
func module(t testing.TB, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../../testdata/plugins", name+".wasm"))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func push(t testing.TB, n *child.Process, query, module string, headers ...string) *answer {
	t.Helper()
	return ask(t, n, "POST", pluginsPath+"?"+query, module, append(headers, "Content-Type: application/wasm")...)
}

func pushed(t testing.TB, n *child.Process, name, guest string, headers ...string) map[string]any {
	t.Helper()
	a := push(t, n, "name="+name, module(t, guest), headers...)
	if a.status != 201 {
		t.Fatalf("push %s: %d %s", name, a.status, a.raw)
	}
	return a.object(t)
}

func refs(t testing.TB, a *answer) (out []string) {
	t.Helper()
	var rows []struct {
		Name    string
		Version int
	}
	a.into(t, &rows)
	for _, r := range rows {
		out = append(out, fmt.Sprintf("%s@%d", r.Name, r.Version))
	}
	return out
}

func warned(a *answer) (out []string) {
	for _, w := range a.body.Warnings {
		out = append(out, w.Code)
	}
	return out
}

// Versions of a plugin are immutable, and its name means the newest version. A version that a webhook uses can't be
// deleted. All of this survives a restart.
func TestPlugins(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	echo, set := module(t, "echo"), module(t, "set_field")
	first := push(t, n, "name=shape&event=customer.created", echo)
	p := first.object(t)
	trial, _ := p["trial"].(map[string]any)
	if first.status != 201 || p["name"] != "shape" || p["version"] != 1.0 || p["size"] != float64(len(echo)) || p["compile_ms"].(float64) <= 0 || !strings.Contains(fmt.Sprint(p["exports"]), "transform") ||
		trial["event"] != "customer.created" || trial["decision"] != "output" || trial["fuel"].(float64) <= 0 || trial["memory_bytes"].(float64) <= 0 {
		t.Errorf("pushed %s", first.raw)
	}
	if again := push(t, n, "name=shape", echo); again.status != 201 || again.object(t)["version"] != 1.0 {
		t.Errorf("the same bytes again: %s", again.raw)
	}
	if bad := push(t, n, "name=shape", echo[:100]); bad.status != 400 || bad.body.Error.Field != "module" {
		t.Errorf("half a module: %s", bad.raw)
	}
	if next := push(t, n, "name=shape", set); next.status != 201 || next.object(t)["version"] != 2.0 {
		t.Errorf("other bytes: %s", next.raw)
	}
	if back := push(t, n, "name=shape", echo); back.object(t)["version"] != 3.0 {
		t.Errorf("the first bytes again, which are not the newest: %s", back.raw)
	}
	pushed(t, n, "other", "probe")
	for path, want := range map[string]string{"": "other@1 shape@3", "?limit=1": "other@1", "/shape/versions": "shape@3 shape@2 shape@1", "/shape@2/versions": "shape@2", "/shape/versions?limit=2": "shape@3 shape@2"} {
		if got := strings.Join(refs(t, must(t, n, 200, "GET", pluginsPath+path, "")), " "); got != want {
			t.Errorf("%s lists %s, want %s", path, got, want)
		}
	}
	page := must(t, n, 200, "GET", pluginsPath+"/shape/versions?limit=2", "")
	if rest := refs(t, must(t, n, 200, "GET", pluginsPath+"/shape/versions?cursor="+*page.body.Next, "")); !slices.Equal(rest, []string{"shape@1"}) {
		t.Errorf("the second page: %v", rest)
	}
	pinned := subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@2"}]`)
	floating := subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape","config":{"b":1.0,"1":2},"on_error":"drop"}]`)
	users := func(ref string) string {
		return fmt.Sprint(must(t, n, 200, "GET", pluginsPath+"/"+ref, "").object(t)["used_by"])
	}
	for ref, want := range map[string]string{"shape@1": "[]", "shape@2": "[" + pinned.ID + "]", "shape": "[" + floating.ID + "]", "shape@3": "[" + floating.ID + "]"} {
		if got := users(ref); got != want {
			t.Errorf("%s is used by %s, want %s", ref, got, want)
		}
	}
	for _, ref := range []string{"shape", "shape@2", "shape@3"} {
		if a := must(t, n, 409, "DELETE", pluginsPath+"/"+ref, ""); a.body.Error.Message == "" {
			t.Errorf("delete of %s: %s", ref, a.raw)
		}
	}
	if a := must(t, n, 200, "DELETE", pluginsPath+"/shape@1", ""); string(a.body.Data) != `{"id":"shape@1"}` {
		t.Errorf("deleted %s", a.raw)
	}
	must(t, n, 404, "GET", pluginsPath+"/shape@1", "")
	n.Kill()
	n = startNode(t, dir)
	if got := refs(t, must(t, n, 200, "GET", pluginsPath+"/shape/versions", "")); !slices.Equal(got, []string{"shape@3", "shape@2"}) || users("shape") != "["+floating.ID+"]" {
		t.Errorf("after a restart: %v", got)
	}
	must(t, n, 200, "DELETE", "/api/webhooks/"+pinned.ID, "")
	must(t, n, 200, "PATCH", "/api/webhooks/"+floating.ID, `{"plugins":[]}`)
	must(t, n, 200, "DELETE", pluginsPath+"/shape", "")
	for _, path := range []string{"/shape", "/shape@3", "/shape/versions"} {
		must(t, n, 404, "GET", pluginsPath+path, "")
	}
	if p := pushed(t, n, "shape", "echo"); p["version"] != 4.0 {
		t.Errorf("a deleted number is used again: %v", p)
	}
}

// The plugin chain in the response to a GET can be sent back. Problems are reported as warnings.
func TestPluginsOfWebhook(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushed(t, n, "shape", "echo")
	if a := push(t, n, "name=probe", module(t, "probe")); !slices.Equal(warned(a), []string{"plugin_trial_failed"}) { // it has no configuration
		t.Errorf("pushed: %s", a.raw)
	}
	created := must(t, n, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"],"plugins":[{"name":"shape@1"},{"name":"shape","config":{"b":1.0,"1":[]},"on_error":"drop"},{"name":"probe@1","config":null}]}`)
	const chain = `"plugins":[{"name":"shape@1","config":null,"on_error":"retry"},{"name":"shape","config":{"1":[],"b":1},"on_error":"drop"},{"name":"probe@1","config":null,"on_error":"retry"}],"quarantined":[]`
	if !strings.Contains(created.raw, chain) || !slices.Equal(warned(created), []string{"plugin_unpinned", "plugin_trial_failed"}) {
		t.Errorf("created %s", created.raw)
	}
	path := "/api/webhooks/" + created.object(t)["id"].(string)
	got := must(t, n, 200, "GET", path, "")
	for _, method := range []string{"PUT", "PATCH"} {
		if back := must(t, n, 200, method, path, string(got.body.Data)); !strings.Contains(back.raw, chain) {
			t.Errorf("%s of a GET: %s", method, back.raw)
		}
	}
	if a := must(t, n, 200, "PATCH", path, `{"name":"m"}`); !strings.Contains(a.raw, chain) || len(a.body.Warnings) > 0 {
		t.Errorf("renamed: %s", a.raw)
	}
	if a := push(t, n, "name=shape", module(t, "probe")); len(a.body.Warnings) != 1 || !strings.HasSuffix(a.body.Warnings[0].Message, "Webhooks that use this version from now on: 1") {
		t.Errorf("pushed what fails: %s", a.raw)
	}
	if a := must(t, n, 200, "PATCH", path, `{"plugins":null}`); !strings.Contains(a.raw, `"plugins":[]`) {
		t.Errorf("emptied: %s", a.raw)
	}
}

func TestPluginMistakes(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushed(t, n, "shape", "echo")
	w := subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape"}]`)
	must(t, n, 202, "POST", "/api/events", order, "Idempotency-Key: gone")
	must(t, n, 200, "DELETE", "/api/events/gone/data", "")
	must(t, n, 200, "PUT", typesPath+"/bare", `{}`)
	must(t, n, 202, "POST", "/api/events", `{"event":"bare","data":{},"id":"known"}`)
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
		{"POST", "/shape/test", `{"event":"bare"}`, 400, "event"},
		{"POST", "/shape/test", `{"event":"no.such","data":{}}`, 400, "event"},
		{"POST", "/shape/test", `{"data":{}}`, 400, "event"},
		{"POST", "/shape/test", `{"event":"bare","data":[]}`, 400, "data"},
		{"POST", "/shape/test", `{"event":"bare","data":{"a":1,"a":1}}`, 400, "data.a"},
		{"POST", "/shape/test", `{"event":"bare","data":{"a":"` + strings.Repeat("x", 100_000) + `"}}`, 413, "data"},
		{"POST", "/shape/test", `{"event":"bare","event_id":"known"}`, 400, "event_id"},
		{"POST", "/shape/test", `{"event_id":"unknown"}`, 404, "event_id"},
		{"POST", "/shape/test", `{"event_id":"gone"}`, 409, "event_id"},
		{"POST", "/shape/test", `{"event_id":"known","ordering_key":"k"}`, 404, "event_id"},
		{"POST", "/shape/test", `{"event":"bare","ordering_key":"k"}`, 400, "ordering_key"},
		{"POST", "/shape/test", `{"event":"bare","data":{},"config":[]}`, 400, "config"},
		{"POST", "/shape/test", `{"event":"bare","data":{},"config":{"a":"` + strings.Repeat("x", 16<<10) + `"}}`, 400, "config"},
		{"POST", "/shape/test", `{"more":1}`, 400, "more"},
		{"PUT", "/shape", "", 405, ""},
	} {
		var headers []string
		if strings.HasPrefix(c.path, "?") || c.path == "" {
			headers = []string{"Content-Type: application/wasm"}
		}
		if a := ask(t, n, c.method, pluginsPath+c.path, c.body, headers...); a.status != c.status || a.body.Error.Field != c.field || a.body.Error.Message == "" {
			t.Errorf("%s %.60s %.60q: %d %s", c.method, c.path, c.body, a.status, a.raw)
		}
	}
	must(t, n, 415, "POST", pluginsPath+"?name=shape", "{}")
	for path, status := range map[string]int{"/api/webhooks/" + w.ID + "/plugins/shape/release": 404, "/api/webhooks/none/plugins/shape/release": 404, "/api/webhooks/" + w.ID + "/plugins//release": 404} {
		must(t, n, status, "POST", path, "")
	}
	must(t, n, 400, "GET", "/api/webhooks/"+w.ID+"/logs?plugin_bodies=yes", "")
	if got := refs(t, must(t, n, 200, "GET", pluginsPath+"/shape/versions", "")); !slices.Equal(got, []string{"shape@1"}) {
		t.Errorf("after mistakes: %v", got)
	}
}

// A dry run returns all details and sends nothing.
func TestPluginDryRun(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	pushed(t, n, "probe", "probe")
	pushed(t, n, "set", "set_field")
	subscribe(t, n, rc.URL, "")
	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new","n":12345678901234567890},"id":"past","created_at":"2025-01-16T10:30:00Z"}`)
	rc.wait(t, 1)
	run := func(name, body string) (*answer, map[string]any) {
		a := must(t, n, 200, "POST", pluginsPath+"/"+name+"/test", body)
		return a, a.object(t)
	}
	if a, r := run("set", `{"event_id":"past"}`); r["decision"] != "output" || r["fuel"].(float64) <= 0 || r["memory_bytes"].(float64) <= 0 || r["version"] != 1.0 ||
		!strings.Contains(a.raw, `"input":{"id":"past","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"status":"new","n":12345678901234567890}},"output":{"id":"past","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"status":"reviewed","n":12345678901234567890}}`) {
		t.Errorf("a past event: %s", a.raw)
	}
	if a, r := run("probe@1", `{"event":"order.created","data":{"a":1.0},"config":{"do":"header","name":"X-Kind","value":"vip"}}`); !strings.Contains(a.raw, `"headers":{"X-Kind":"vip"}`) || !strings.Contains(a.raw, `"data":{"a":1}`) || !strings.Contains(a.raw, `"output":{"returned":0}`) || r["reason"] != "" {
		t.Errorf("an event made up: %s", a.raw)
	}
	if a, r := run("probe", `{"event":"order.created","config":{"do":"log","level":2}}`); r["decision"] != "unchanged" || r["output"] != nil || !strings.Contains(a.raw, `"logs":[{"level":"warn","message":"xxxx"}]`) || !strings.Contains(a.raw, "ord_") {
		t.Errorf("a sample: %s", a.raw)
	}
	if a, r := run("probe", `{"event":"order.created","config":{"do":"return","code":2,"reason":"small"}}`); r["decision"] != "drop" || r["reason"] != "small" {
		t.Errorf("a drop: %s", a.raw)
	}
	for _, verb := range []string{"trap", "spin"} {
		if a, r := run("probe", `{"config":{"do":"`+verb+`"}}`); r["decision"] != "error" || r["reason"] == "" || r["output"] != nil {
			t.Errorf("%s: %s", verb, a.raw)
		}
	}
	if a, r := run("probe", ""); r["decision"] != "error" {
		t.Errorf("nothing given: %s", a.raw)
	}
	if a := must(t, n, 200, "GET", pluginsPath+"/probe", ""); !strings.Contains(a.raw, `"stats":{"calls":0,"errors":0,`) {
		t.Errorf("dry runs were counted: %s", a.raw)
	}
	if got := rc.wait(t, 1); len(got) != 1 {
		t.Errorf("%d requests were made", len(got))
	}
}

// A plugin chain changes deliveries, and the log shows what each plugin did.
func TestPluginChain(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, func(r *http.Request) int {
		if r.Header.Get("X-Webhook-Attempt") == "1" {
			return 500
		}
		return 200
	})
	pushed(t, n, "set", "set_field")
	pushed(t, n, "probe", "probe")
	quick := `,"retry":{"initial_delay_ms":1},"plugins":`
	chained := subscribe(t, n, rc.URL, quick+`[{"name":"set@1"},{"name":"probe","config":{"do":"log"}},{"name":"probe","config":{"do":"header","name":"X-Kind","value":"very-secret"}}]`)
	small := subscribe(t, n, rc.URL, quick+`[{"name":"probe","config":{"do":"return","code":2,"reason":"small order"}}]`)
	broken := subscribe(t, n, rc.URL, `,"max_retries":1`+quick+`[{"name":"set"},{"name":"probe","config":{"do":"return","code":3,"reason":"no luck"}}]`)
	original := subscribe(t, n, rc.URL, quick+`[{"name":"probe","config":{"do":"return","code":3},"on_error":"deliver_original"}]`)
	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new"},"id":"e"}`)
	got := rc.wait(t, 4)
	const body = `{"returned":0}`
	for _, d := range got {
		switch d.header.Get("X-Webhook-Id") {
		case chained.ID:
			if string(d.body) != body || d.header.Get("X-Kind") != "very-secret" {
				t.Errorf("delivered %s with %v", d.body, d.header)
			}
		case original.ID:
			if !strings.Contains(string(d.body), `"status":"new"`) {
				t.Errorf("delivered %s", d.body)
			}
		default:
			t.Errorf("delivered %s to %s", d.body, d.header.Get("X-Webhook-Id"))
		}
	}
	logs := func(w made, query string, rows int) *answer {
		var a *answer
		eventually(t, fmt.Sprintf("%d log rows", rows), func() bool {
			a = must(t, n, 200, "GET", "/api/webhooks/"+w.ID+"/logs"+query, "")
			// A busy node leaves out bodies that it could not rebuild within a second.
			return len(ids(t, a)) == rows && !strings.Contains(a.raw, `"body":null`) && !strings.Contains(a.raw, `"plugin_bodies_missing"`)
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
	a.into(t, &rows)
	for _, r := range rows {
		if len(r.Plugins) != 3 || r.Plugins[0].Decision != "output" || r.Plugins[1].Decision != "unchanged" || len(r.Plugins[1].Logs) != 1 || r.Plugins[2].Name != "probe" || r.Plugins[2].Version != 1 || *r.Request.Body != body || r.Request.Headers["X-Kind"] != "***" {
			t.Errorf("attempt %d: %+v", r.Attempt, r)
		}
	}
	if strings.Contains(a.raw, "very-secret") || strings.Contains(a.raw, `"input"`) {
		t.Errorf("log: %s", a.raw)
	}
	a = logs(chained, "?plugin_bodies=true", 2)
	if !strings.Contains(a.raw, `"input":{"id":"e","event":"order.created"`) || strings.Count(a.raw, `"output":{"returned":0}`) != 2 || strings.Count(a.raw, `"output":null`) != 2 {
		t.Errorf("log with bodies: %s", a.raw)
	}
	rows = nil
	logs(small, "?status=filtered", 1).into(t, &rows)
	if r := rows[0]; r.Status != "filtered" || r.Request != nil || r.Response != nil || r.Error != "" || r.Plugins[0].Decision != "drop" || r.Plugins[0].Reason != "small order" {
		t.Errorf("filtered: %+v", r)
	}
	if ids := ids(t, must(t, n, 200, "GET", "/api/webhooks/"+chained.ID+"/logs?status=filtered", "")); len(ids) > 0 {
		t.Errorf("filtered: %v", ids)
	}
	if e := must(t, n, 200, "GET", "/api/events/e", "").raw; !strings.Contains(e, `"status":"filtered","attempts":1,"next_attempt_at":null,`) || !strings.Contains(e, `"plugins":[{"name":"probe","version":1,"decision":"drop","reason":"small order"`) {
		t.Errorf("the event: %s", e)
	}
	rows = nil
	logs(broken, "?plugin_bodies=true", 1).into(t, &rows)
	if r := rows[0]; r.Status != "failed" || !strings.HasPrefix(r.Error, "plugin: probe@1") || r.Request != nil || len(r.Plugins) != 2 || r.Plugins[1].Reason != "no luck" || !strings.Contains(fmt.Sprint(r.Plugins[1].Input), "reviewed") {
		t.Errorf("broken: %+v", r)
	}
	if a := must(t, n, 200, "GET", pluginsPath+"/set", ""); !strings.Contains(a.raw, `"stats":{"calls":3,`) { // reading the log runs the plugins again, which isn't counted
		t.Errorf("three attempts: %s", a.raw)
	}
	for w, decision := range map[made]string{small: "drop", broken: "error"} {
		a := must(t, n, 200, "POST", "/api/webhooks/"+w.ID+"/test", `{"event":"order.created"}`)
		if !strings.Contains(a.raw, `"request":null`) || !strings.Contains(a.raw, `"decision":"`+decision+`"`) {
			t.Errorf("test: %s", a.raw)
		}
	}
	replayed(t, n, rc, broken)
}

// Plugins of two stores are independent, even if they have the same name. Each role permits its operations.
func TestPluginsOfStores(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	var root madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	keys := map[string]madeKey{}
	for _, role := range []string{"manage", "publish", "read"} {
		var k madeKey
		must(t, n, 201, "POST", "/api/keys", `{"name":"k","role":"`+role+`","store":"blue"}`, bearer(root)).into(t, &k)
		keys[role] = k
	}
	blue := bearer(keys["manage"])
	pushed(t, n, "shape", "echo", bearer(root))
	pushed(t, n, "only", "echo", bearer(root))
	ours := pushed(t, n, "shape", "set_field", blue)
	theirs := must(t, n, 200, "GET", pluginsPath+"/shape", "", bearer(root)).object(t)
	if ours["version"] != 1.0 || theirs["version"] != 1.0 || ours["sha256"] == theirs["sha256"] {
		t.Errorf("%v and %v", ours, theirs)
	}
	if got := refs(t, must(t, n, 200, "GET", pluginsPath, "", blue)); !slices.Equal(got, []string{"shape@1"}) {
		t.Errorf("blue sees %v", got)
	}
	must(t, n, 404, "GET", pluginsPath+"/only", "", blue)
	must(t, n, 404, "DELETE", pluginsPath+"/only", "", blue)
	must(t, n, 404, "POST", pluginsPath+"/only/test", "", blue)
	const hook = `{"name":"n","url":"https://a.example/","events":["*"],"plugins":[{"name":"%s"}]}`
	must(t, n, 400, "POST", "/api/webhooks", fmt.Sprintf(hook, "only"), blue)
	must(t, n, 201, "POST", "/api/webhooks", fmt.Sprintf(hook, "shape"), blue)
	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{},"id":"theirs"}`, bearer(root))
	must(t, n, 404, "POST", pluginsPath+"/shape/test", `{"event_id":"theirs"}`, blue)
	// A webhook of the store blue doesn't use the plugin of the default store.
	must(t, n, 200, "DELETE", pluginsPath+"/shape", "", bearer(root))
	must(t, n, 409, "DELETE", pluginsPath+"/shape", "", blue)
	for _, c := range []struct {
		role, method, path string
		status             int
	}{
		{"read", "GET", "/shape", 200}, {"read", "GET", "", 200}, {"read", "GET", "/shape/versions", 200}, {"read", "POST", "/shape/test", 403}, {"read", "DELETE", "/shape", 403}, {"read", "POST", "?name=x", 403},
		{"publish", "GET", "", 403}, {"publish", "POST", "/shape/test", 403}, {"manage", "POST", "/shape/test", 200},
	} {
		if a := ask(t, n, c.method, pluginsPath+c.path, "", bearer(keys[c.role])); a.status != c.status {
			t.Errorf("%s: %s %s: %d %s", c.role, c.method, c.path, a.status, a.raw)
		}
	}
	audit := must(t, n, 200, "GET", "/api/audit", "", bearer(root)).raw
	for _, row := range []string{`"action":"plugin.push","store":"blue","target":"shape","target_name":null,"changes":[{"field":"sha256","old":null,"new":"`, `"action":"plugin.delete","store":"default","target":"shape"`} {
		if !strings.Contains(audit, row) {
			t.Errorf("no %s in %s", row, audit)
		}
	}
}

// An upload with an Idempotency-Key is executed once.
func TestPushOnce(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	first := push(t, n, "name=shape", module(t, "echo"), "Idempotency-Key: k")
	pushed(t, n, "shape", "set_field")
	if again := push(t, n, "name=shape", module(t, "echo"), "Idempotency-Key: k"); again.raw != first.raw || again.header.Get("Idempotent-Replayed") != "true" {
		t.Errorf("again: %s", again.raw)
	}
	if a := push(t, n, "name=shape", module(t, "probe"), "Idempotency-Key: k"); a.status != 409 {
		t.Errorf("another module: %s", a.raw)
	}
}
