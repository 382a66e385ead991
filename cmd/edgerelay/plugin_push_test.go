package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/sdk/client"
)

// The trial of an upload uses the config of the webhooks that will use the new version. A client can ask that such a
// version is not created if its trial fails.
func TestTrialUsesConfigsOfWebhooks(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushed(t, n, "shape", "echo")
	pinned := subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@1","config":{"do":"trap"}}]`)
	probe := module(t, "probe")
	if a := push(t, n, "name=shape&on_failed_trial=reject", probe); a.status != 201 || !strings.Contains(a.raw, "and no config: ") {
		t.Errorf("no webhook would use it: %s", a.raw)
	}
	follower := subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape","config":{"do":"return","code":3,"reason":"no luck"}}]`)
	must(t, n, 200, "PATCH", "/api/webhooks/"+follower.ID, `{"events":["ticket.closed"]}`)
	must(t, n, 200, "PATCH", "/api/webhooks/"+pinned.ID, `{"plugins":[{"name":"shape","config":{"do":"log"}}]}`)
	push(t, n, "name=shape", module(t, "echo"))
	a := push(t, n, "name=shape&on_failed_trial=reject", probe)
	if a.status != 409 || a.body.Error.Code != client.CodeTrialFailed || !strings.Contains(a.raw, "sample of ticket.closed and the config of the webhook test: no luck. No version was created") || !strings.HasSuffix(a.body.Error.Message, ": 2") {
		t.Errorf("rejected: %s", a.raw)
	}
	if got := must(t, n, 200, "GET", pluginsPath+"/shape", "").object(t)["version"]; got != 3.0 {
		t.Errorf("after the rejection, the newest version is %v", got)
	}
	if a := push(t, n, "name=shape", probe); a.status != 201 || !strings.Contains(a.raw, `"trial":{"event":"ticket.closed","webhook_id":"`+follower.ID+`","decision":"error","reason":"no luck"`) {
		t.Errorf("pushed all the same: %s", a.raw)
	}
	if a := push(t, n, "name=shape&on_failed_trial=ignore", probe); a.status != 400 || a.body.Error.Field != "on_failed_trial" {
		t.Errorf("a mistake: %s", a.raw)
	}
}

// Webhooks with the same config get a trial each if their event types differ. An upload warns if it leaves trials out.
func TestTrialsCoverEventTypesOfWebhooks(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushScript := func(script string) commandResult {
		file := filepath.Join(t.TempDir(), "shape.js")
		if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		return command(t, n.URL, "plugins", "push", file)
	}
	follow := func(event string, config int) {
		must(t, n, 201, "POST", "/api/webhooks", fmt.Sprintf(`{"name":"test","url":"http://127.0.0.1:1/","events":[%q],"plugins":[{"name":"shape","config":{"n":%d}}]}`, event, config))
	}
	pushScript("export default e => e").want(t, 0)
	events := []string{"order.created", "ticket.closed"}
	for _, event := range events {
		follow(event, 0)
	}
	for _, event := range events {
		pushScript("export default e => { if (e.event === '"+event+"') throw 1 }").want(t, 0, "failed in a test with the sample of "+event)
	}
	for config := range 9 { // the first one is known
		follow("order.created", config)
	}
	if s := pushScript("export default e => 1").want(t, 0); s.err != "" {
		t.Errorf("with ten trials: %s", s.err)
	}
	follow("ticket.closed", 1)
	pushScript("export default e => 2").want(t, 0, "only 10 of the 11 combinations")
}

// At a terminal, plugins push asks before a version that fails takes effect.
func TestPushAsksBeforeFailingVersion(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushed(t, n, "probe", "echo")
	subscribe(t, n, "http://127.0.0.1:1/", `,"plugins":[{"name":"probe"}]`)
	c, err := client.New(client.Options{Server: n.URL, HTTP: http.DefaultClient})
	if err != nil {
		t.Fatal(err)
	}
	for _, answer := range []string{"", "n\n", "yes\n"} {
		var out, errs bytes.Buffer
		s := &cliContext{Client: c, out: &out, err: &errs}
		cmd := pluginPushCmd{File: "../../testdata/plugins/probe.wasm"}
		err := cmd.push(t.Context(), s, func(question string) bool { return confirm(strings.NewReader(answer), &errs, question) })
		if !strings.Contains(errs.String(), "the plugin probe failed in a test") || !strings.Contains(errs.String(), "[y/N]") {
			t.Errorf("asked %s", errs.String())
		}
		if yes := answer == "yes\n"; yes != (err == nil) || yes != strings.Contains(out.String(), "probe@2") {
			t.Errorf("%q: %v\n%s", answer, err, out.String())
		}
	}
}

// An uploaded module can be downloaded, for example to make an old version the newest one again.
func TestPulledPluginCanBePushedAgain(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	pushed(t, n, "shape", "echo")
	pushed(t, n, "shape", "set_field")
	resp, err := http.Get(n.URL + pluginsPath + "/shape@1/module")
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(resp.Body)
	resp.Body.Close()
	if err != nil || string(got) != module(t, "echo") || resp.Header.Get("Content-Type") != "application/wasm" || !strings.Contains(resp.Header.Get("Content-Disposition"), `"shape@1.wasm"`) {
		t.Errorf("%d bytes, %v %v", len(got), resp.Header, err)
	}
	must(t, n, 404, "GET", pluginsPath+"/shape@3/module", "")
	file := filepath.Join(t.TempDir(), "shape@1.wasm")
	command(t, n.URL, "plugins", "pull", "shape@1", "--out", file).want(t, 0, "shape@1.wasm: shape@1, ")
	if b, err := os.ReadFile(file); err != nil || string(b) != module(t, "echo") {
		t.Errorf("%d bytes: %v", len(b), err)
	}
	link := file + ".link" // such as /dev/stdout, which must not be replaced
	if err := os.Symlink(file, link); err != nil {
		t.Fatal(err)
	}
	command(t, n.URL, "plugins", "pull", "shape@1", "--out", link).want(t, 0)
	if at, err := os.Readlink(link); at != file {
		t.Errorf("the link points to %q: %v", at, err)
	}
	command(t, n.URL, "plugins", "push", file).want(t, 0, "shape@3")
	if s := command(t, n.URL, "plugins", "pull", "shape", "--out", "-").want(t, 0); s.out != module(t, "echo") {
		t.Errorf("%d bytes on standard output", len(s.out))
	}
	command(t, n.URL, "plugins", "pull", "none").want(t, 1, "no such plugin")
}
