package plugincmd

import (
	"bytes"
	"net/http"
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
			err := cmd.push(t.Context(), s, func(question string) bool { return confirm(strings.NewReader(answer), &errs, question) })
			if !strings.Contains(errs.String(), "the plugin probe failed in a test") || !strings.Contains(errs.String(), "[y/N]") {
				t.Errorf("asked %s", errs.String())
			}
			if yes := answer == "yes\n"; yes != (err == nil) || yes != strings.Contains(out.String(), "probe@2") {
				t.Errorf("%q: %v\n%s", answer, err, out.String())
			}
		}
	})
}
