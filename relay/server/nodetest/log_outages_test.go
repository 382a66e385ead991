package nodetest_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type logLine struct {
	Time                               time.Time
	Level, Msg, Webhook, Error, Replay string
	Times                              int
}

// logLines returns the lines that a log has at the default level.
func logLines(t *testing.T, log string) (lines []logLine) {
	t.Helper()
	for text := range strings.Lines(log) {
		var l logLine
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			t.Fatal(err)
		}
		if l.Level != "DEBUG" {
			lines = append(lines, l)
		}
	}

	// The log of a cluster has one node after the other.
	slices.SortStableFunc(lines, func(a, b logLine) int { return a.Time.Compare(b.Time) })
	return lines
}

// wantLogged checks all lines about a webhook. Each is given by its message and error, and "+ replay" for that advice.
func wantLogged(t *testing.T, log, webhook, level string, want ...string) {
	t.Helper()

	var got []string
	for _, l := range logLines(t, log) {
		if l.Webhook != webhook {
			continue
		}
		if l.Level != level {
			t.Errorf("%q has the level %s", l.Msg, l.Level)
		}
		if l.Replay != "" {
			l.Msg += " + replay"
		}
		got = append(got, strings.TrimSpace(l.Msg+" "+l.Error))
	}

	if !slices.Equal(got, want) {
		t.Errorf("logged %q, want %q", got, want)
	}
}

func TestOutageIsLoggedAtItsStartAndEnd(t *testing.T) {
	const (
		failing   = "webhook is failing status_500"
		recovered = "webhook has recovered"
		lost      = "deliveries have failed + replay"
		patient   = `,"retry":{"preset":"1d"}`
		once      = `,"max_retries":1`
		order     = `{"event":"order.created","customer":"c1","data":{"note":"private"}}`
	)

	for name, c := range map[string]struct {
		settings       string
		status, events int
		lasts          time.Duration
		want           []string
	}{
		"many events":  {patient, 500, 30, 3 * time.Minute, []string{failing, recovered}},
		"few attempts": {patient, 500, 1, 11 * time.Minute, []string{failing, recovered}},
		"no retries":   {once, 500, 2, time.Minute, []string{lost, failing, recovered + " + replay"}},
		"short":        {once, 503, 2, time.Second, []string{lost}},
		"harmless":     {patient, 503, 2, time.Second, nil},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var repaired atomic.Bool
				receiver := servertest.Receive(t, func(*http.Request) int {
					if repaired.Load() {
						return 200
					}
					return c.status
				})
				n := servertest.Start(t)
				levels := map[string]string{
					n.Subscribe(t, receiver.URL+"/?token=private", c.settings).ID:  "WARN",
					n.Subscribe(t, receiver.URL, c.settings+`,"customer":"c1"`).ID: "INFO",
				}

				for range c.events {
					n.Must(t, 202, "POST", "/api/events", order)
				}
				<-time.After(c.lasts)

				repaired.Store(true)
				n.Must(t, 202, "POST", "/api/events", order)
				<-time.After(3 * time.Minute)

				for id, level := range levels {
					wantLogged(t, n.Log(), id, level, c.want...)
				}
				if strings.Contains(n.Log(), "private") {
					t.Errorf("the log has a secret or event data:\n%s", n.Log())
				}
			})
		})
	}
}

func TestRefusedLoginIsLoggedAsAnOutage(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		id := subscribeAndTest(t, n, p, p.LogIn())

		p.LogIn() // revokes the grant
		n.PublishOrder(t)
		<-time.After(2 * time.Minute)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+p.LogIn()+`}`)
		p.Wait(t, 2)
		<-time.After(time.Minute)

		wantLogged(t, n.Log(), id, "WARN", "webhook is failing login_needed", "webhook has recovered")
	})
}

func TestNextLeaderLogsTheEndOfAnOutage(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		address := servertest.FreeAddress()
		id := c.Node(0).Subscribe(t, "http://"+address, `,"retry":{"preset":"1d"}`).ID
		publishOrders(t, c.Node(0), 30)
		<-time.After(time.Minute)

		leader := c.Node(0).Leader(t, 0)
		c.Node(leader).Kill()
		<-time.After(30 * time.Second)
		servertest.ReceiveAt(t, address, servertest.OK)
		c.Node((leader + 1) % 3).PublishOrder(t)
		<-time.After(2 * time.Minute)

		log := c.Node(leader).Log() + c.Node((leader+1)%3).Log() + c.Node((leader+2)%3).Log()
		wantLogged(t, log, id, "WARN", "webhook is failing connection_refused",
			"webhook is still failing connection_refused", "webhook has recovered")
	})
}
