package commandtest_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// At a terminal, plugins push asks before a version that fails takes effect.
func TestPushAsksBeforeFailingVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "probe", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"probe"}]`)
		push := func(answer string) clitest.Result {
			return clitest.RunAnswering(t, n.URL, answer, "plugins", "push", "../../../../testdata/plugins/probe.wasm")
		}

		for _, no := range []string{"", "n\n"} {
			r := push(no).Want(t, 1, "the plugin probe failed in a test", "[y/N]")
			if strings.Contains(r.Out, "probe@2") {
				t.Errorf("the answer %q has stored the version:\n%s", no, r.Out)
			}
		}
		push("yes\n").Want(t, 0, "the plugin probe failed in a test", "[y/N]", "probe@2")
	})
}

// It also asks if a version passes its trial, but fails on a stored event.
func TestPushAsksBeforeNewlyFailingVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", `{"id":"odd","event":"order.created","data":{}}`)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape"}]`)
		file := filepath.Join(t.TempDir(), "shape.js")
		clitest.WriteFile(t, file, "export default e => { if (e.id === 'odd') throw 1 }")

		no := clitest.RunAnswering(t, n.URL, "n\n", "plugins", "push", file).Want(t, 1, "newly failing: odd")
		if strings.Contains(no.Out, "shape@2") {
			t.Errorf("the answer no has stored the version:\n%s", no.Out)
		}

		yes := clitest.RunAnswering(t, n.URL, "y\n", "plugins", "push", file).Want(t, 0, "shape@2")
		if text := yes.Out + yes.Err; strings.Count(text, "newly failing: odd") != 1 {
			t.Errorf("the failure must be named once:\n%s", text)
		}
	})
}
