package commandtest_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/eventcmd"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Each event of a file has its own result.
func TestPublishFile(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		var lines []string
		for i := range 1500 {
			lines = append(lines, fmt.Sprintf(`{"id":"e%d","event":"order.created","data":{"n":%d}}`, i, i))
		}
		lines[3], lines[1200], lines[1300] = `{"event":"order.exploded","data":{}}`, `not JSON`, `{"event":'order.created'}`
		file := filepath.Join(t.TempDir(), "events.ndjson")
		if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, n.URL, "publish", "--file", file).Want(t, 1, "1497 accepted, 0 duplicates, 3 failed", "line 4: invalid: unknown event type", "line 1201: invalid",
			"line 1301: invalid: has the quote ': JSON needs double quotes", "3 events were not accepted")
		var sum struct {
			Accepted, Duplicates, Failed int
			Failures                     []struct {
				Line int
				Text string
			}
		}
		s := clitest.RunWithInput(t, n.URL, strings.Join(lines, "\n"), "publish", "-o", "json").Want(t, 1)
		if s.JSON(t, &sum); sum.Duplicates != 1497 || sum.Failed != 3 || len(sum.Failures) != 3 || sum.Failures[1].Line != 1201 || sum.Failures[1].Text != "not JSON" {
			t.Errorf("%s", s.Out)
		}
		clitest.RunWithInput(t, n.URL, `{"event":"order.created","data":{}}`, "publish", "-f", "-").Want(t, 0, "1 accepted", `warning: 1 accepted events have no "id"`)
		clitest.Run(t, n.URL, "publish", "--file", file, "--skip", "1301").Want(t, 0, "0 accepted, 199 duplicates, 0 failed\n")
	})
}

func TestPublishBlamesTheProxyThatRefusesEveryEvent(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		proxy := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		})}
		listener := servertest.Listen(t, "127.0.0.1:0")
		go proxy.Serve(listener)
		defer proxy.Close()

		events := strings.Repeat(`{"event":"order.created","data":{}}`+"\n", eventcmd.MaxFailuresInARow)
		clitest.RunWithInput(t, "http://"+listener.Addr().String(), events, "publish").
			Want(t, 1, "client_max_body_size", "Check --server and the proxy, then continue with --skip 0")
	})
}

// If the rest of a file can't be read or isn't accepted, publishing stops, and the message explains how to continue.
func TestPublishStopsEarly(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		event := func(id string) string { return `{"id":"` + id + `","event":"order.created","data":{}}` }
		unknown := strings.Repeat("{\"event\":\"order.exploded\",\"data\":{}}\n", 3000)
		file := filepath.Join(t.TempDir(), "events.json")
		for _, c := range []struct{ text, out, err string }{
			{"id,event\n1,order.created\n", "", file + ": it is CSV, not JSON."},
			{"[" + event("a") + ",\n" + event("b") + ",\n{'id': 'c'}]", "2 accepted, 0 duplicates, 0 failed\n",
				file + ": line 3 has the quote ': JSON needs double quotes \". The events before it are published: correct the file, then continue with --skip 2\n"},
			{event("a") + "\n" + unknown, "0 accepted, 1 duplicates, ",
				"stopped, because too many events were not accepted. Correct them, then continue with --skip 1\n"},
		} {
			if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
				t.Fatal(err)
			}
			s := clitest.Run(t, n.URL, "publish", "--file", file).Want(t, 1, c.err)
			if !strings.HasPrefix(s.Out, c.out) || c.out == "" && s.Out != "" || strings.Count(s.Err, "\n") > 1+eventcmd.MaxFailuresInARow {
				t.Errorf("%.40q: %s%s", c.text, s.Out, s.Err)
			}
		}
		var sum struct {
			Failed   int
			Failures []struct{ Line int }
		}
		clitest.RunWithInput(t, n.URL, "[{'id': 'c'}]", "publish", "-o", "json").Want(t, 1).JSON(t, &sum)
		if sum.Failed != 1 || len(sum.Failures) != 1 || sum.Failures[0].Line != 1 {
			t.Errorf("%+v", sum)
		}
	})
}
