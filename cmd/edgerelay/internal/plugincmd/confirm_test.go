package plugincmd

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// At a terminal, plugins push asks before a version that fails takes effect.
func TestPushAsksBeforeFailingVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "probe", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"probe"}]`)
		c, err := client.New(client.Options{Server: n.URL, HTTP: http.DefaultClient})
		if err != nil {
			t.Fatal(err)
		}
		for _, answer := range []string{"", "n\n", "yes\n"} {
			var out, errs bytes.Buffer
			s := &cli.Session{Client: c, Terminal: &cli.Terminal{Out: &out, Err: &errs}}
			cmd := pluginPushCmd{File: "../../../../testdata/plugins/probe.wasm"}
			ask := func(question string) bool { return cli.Confirm(strings.NewReader(answer), &errs, question) }
			err := cmd.push(t.Context(), s, ask)
			if !strings.Contains(errs.String(), "the plugin probe failed in a test") || !strings.Contains(errs.String(), "[y/N]") {
				t.Errorf("asked %s", errs.String())
			}
			if yes := answer == "yes\n"; yes != (err == nil) || yes != strings.Contains(out.String(), "probe@2") {
				t.Errorf("%q: %v\n%s", answer, err, out.String())
			}
		}
	})
}

// It also asks if a version passes its trial, but fails on a stored event.
func TestPushAsksBeforeNewlyFailingVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"odd","event":"order.created","data":{}}`)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape"}]`)
		c, err := client.New(client.Options{Server: n.URL, HTTP: http.DefaultClient})
		if err != nil {
			t.Fatal(err)
		}
		cmd := pluginPushCmd{File: filepath.Join(t.TempDir(), "shape.js")}
		if err := os.WriteFile(cmd.File, []byte("export default e => { if (e.id === 'odd') throw 1 }"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, yes := range []bool{false, true} {
			var out bytes.Buffer
			s := &cli.Session{Client: c, Terminal: &cli.Terminal{Out: &out, Err: &out}}
			err := cmd.push(t.Context(), s, func(string) bool { return yes })
			if yes != (err == nil) || yes != strings.Contains(out.String(), "shape@2") || strings.Count(out.String(), "newly failing: odd") != 1 {
				t.Errorf("%v: %v\n%s", yes, err, out.String())
			}
		}
	})
}
