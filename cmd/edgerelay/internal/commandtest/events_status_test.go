package commandtest_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestListFindsEventsByTheStatusThatItPrints(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "probe", "probe")
		good := servertest.Receive(t, servertest.OK).URL
		bad := servertest.Receive(t, func(*http.Request) int { return 500 }).URL

		const returns = `,"plugins":[{"name":"probe","on_error":"drop","config":{"do":"return","code":`
		for _, c := range []struct{ id, url, settings, want string }{
			{"arrives", good, "", "delivered"},
			{"paused", good, `,"paused":true`, "waiting"},
			{"retried", bad, `,"max_retries":10`, "waiting"},
			{"given-up", bad, `,"max_retries":1`, "failed"},
			{"filter-error", good, `,"filter":"data.absent > 1"`, "failed"},
			{"plugin-error", good, returns + `3}}]`, "failed"},
			{"by-filter", good, `,"filter":"has(data.absent)"`, "skipped"},
			{"by-plugin", good, returns + `2}}]`, "skipped"},
			{"while-off", good, `,"is_active":false`, "skipped"},
		} {
			w := n.Subscribe(t, c.url, `,"channels":["`+c.id+`"]`+c.settings)
			<-time.After(time.Second)
			n.Must(t, 202, "POST", "/api/events", `{"id":"`+c.id+`","channels":["`+c.id+`"],"event":"order.created","data":{}}`)
			<-time.After(3 * time.Second)

			for _, status := range []string{"delivered", "waiting", "failed", "skipped"} {
				for _, flag := range []string{"--limit=0", "--webhook=" + w.ID, "--text=" + c.id} {
					var out strings.Builder
					terminal := &cli.Terminal{Out: &out, Err: &out}
					clitest.Execute(t.Context(), n.URL, terminal, "events", "list", "--status", status, flag)

					_, rest, isListed := strings.Cut(out.String(), c.id)
					row, _, _ := strings.Cut(rest, "\n")
					if isListed != (status == c.want) || isListed && !strings.Contains(row, status) {
						t.Errorf("%s, --status %s %s:\n%s", c.id, status, flag, &out)
					}
				}
			}
		}

		off := n.Subscribe(t, good, `,"is_active":false`)
		n.Subscribe(t, good, `,"paused":true`)
		<-time.After(time.Second)
		id := n.PublishOrder(t)
		clitest.Run(t, n.URL, "events", "list", "--status=skipped", "--webhook", off.ID).Want(t, 0, id, "1 waiting, 1 skipped")
	})
}
