package commandtest_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Webhooks with the same config get a trial each if their event types differ. An upload warns if it leaves trials out.
func TestTrialsCoverEventTypesOfWebhooks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript := func(script string) clitest.Result {
			file := filepath.Join(t.TempDir(), "shape.js")
			if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
				t.Fatal(err)
			}
			return clitest.Run(t, n.URL, "plugins", "push", file)
		}
		follow := func(event string, config int) {
			n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(`{"name":"test","url":"http://127.0.0.1:1/","events":[%q],"plugins":[{"name":"shape","config":{"n":%d}}]}`, event, config))
		}
		pushScript("export default e => e").Want(t, 0)
		events := []string{"order.created", "ticket.closed"}
		for _, event := range events {
			follow(event, 0)
		}
		for _, event := range events {
			pushScript("export default e => { if (e.event === '"+event+"') throw 1 }").Want(t, 0, "failed in a test with the sample of "+event)
		}
		for config := range 9 { // the first one is known
			follow("order.created", config)
		}
		if s := pushScript("export default e => 1").Want(t, 0); s.Err != "" {
			t.Errorf("with ten trials: %s", s.Err)
		}
		follow("ticket.closed", 1)
		pushScript("export default e => 2").Want(t, 0, "only 10 of the 11 combinations")
	})
}

// An uploaded module can be downloaded, for example to make an old version the newest one again.
func TestPulledPluginCanBePushedAgain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		n.Pushed(t, "shape", "set_field")
		resp, err := http.Get(n.URL + "/api/plugins/shape@1/module")
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || string(got) != servertest.Module(t, "echo") || resp.Header.Get("Content-Type") != "application/wasm" || !strings.Contains(resp.Header.Get("Content-Disposition"), `"shape@1.wasm"`) {
			t.Errorf("%d bytes, %v %v", len(got), resp.Header, err)
		}
		n.Must(t, 404, "GET", "/api/plugins/shape@3/module", "")
		file := filepath.Join(t.TempDir(), "shape@1.wasm")
		clitest.Run(t, n.URL, "plugins", "pull", "shape@1", "--out", file).Want(t, 0, "shape@1.wasm: shape@1, ")
		if b, err := os.ReadFile(file); err != nil || string(b) != servertest.Module(t, "echo") {
			t.Errorf("%d bytes: %v", len(b), err)
		}
		link := file + ".link" // such as /dev/stdout, which must not be replaced
		if err := os.Symlink(file, link); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, n.URL, "plugins", "pull", "shape@1", "--out", link).Want(t, 0)
		if at, err := os.Readlink(link); at != file {
			t.Errorf("the link points to %q: %v", at, err)
		}
		clitest.Run(t, n.URL, "plugins", "push", file).Want(t, 0, "shape@3")
		if s := clitest.Run(t, n.URL, "plugins", "pull", "shape", "--out", "-").Want(t, 0); s.Out != servertest.Module(t, "echo") {
			t.Errorf("%d bytes on standard output", len(s.Out))
		}
		clitest.Run(t, n.URL, "plugins", "pull", "none").Want(t, 1, "no such plugin")
	})
}
