package routetest_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// advisedRange waits until the list of concerns advises a command, and returns its --since as a JSON field.
func advisedRange(t *testing.T, n *servertest.Node, command string) string {
	t.Helper()
	advice := regexp.MustCompile(`edgerelay webhooks ` + command + ` --since ([\w:-]+)`)

	var found []string
	servertest.Eventually(t, "the advice to "+command, func() bool {
		found = advice.FindStringSubmatch(n.Must(t, 200, "GET", "/api/attention", "").Raw)
		return found != nil
	})
	return `"since":"` + found[1] + `"`
}

func waitForNoProblem(t *testing.T, n *servertest.Node) {
	t.Helper()
	servertest.Eventually(t, "the end of all problems", func() bool {
		return !strings.Contains(n.Must(t, 200, "GET", "/api/attention", "").Raw, `"severity":"problem"`)
	})
}

func TestResendOfMissingEventsRepairsEveryCause(t *testing.T) {
	for name, c := range map[string]struct {
		change  string
		down    bool
		noRange bool // nothing advises a time range
	}{
		"receiver down":     {change: `{"max_retries":2}`, down: true},
		"filter error":      {change: `{"filter":"data.missing > 1"}`, noRange: true},
		"plugin error":      {change: `{"plugins":[{"name":"throws","on_error":"drop"}]}`, noRange: true},
		"switched off":      {change: `{"is_active":false}`},
		"skipped by filter": {change: `{"filter":"has(data.missing)"}`, noRange: true},
		"skipped by plugin": {change: `{"plugins":[{"name":"skips"}]}`, noRange: true},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var down atomic.Bool
				rc := servertest.Receive(t, func(*http.Request) int {
					if down.Load() {
						return 503
					}
					return 200
				})
				n := servertest.Start(t)
				pushScript(t, n, "throws", "export default e => { if (e.id === 'lost') throw Error('no'); return e }")
				pushScript(t, n, "skips", "export default (e, ctx) => ctx.drop('no')")
				w := n.Subscribe(t, rc.URL, `,"auto_replay":false`)
				changeAndPublish := func(change, id string) {
					n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, change, servertest.Confirmed)
					<-time.After(10 * time.Second)
					publishWithKey(t, n, id)
					<-time.After(10 * time.Second)
				}

				down.Store(c.down)
				changeAndPublish(c.change, "lost")
				down.Store(false)
				changeAndPublish(`{"is_active":true,"filter":null,"plugins":[]}`, "delivered")
				before := len(rc.Wait(t, 1))

				since := `"since":1`
				if !c.noRange {
					since = advisedRange(t, n, "resend "+w.ID+" --missing")
				}
				counted := *sendAgain(t, n, w, "resend", `{"missing":true,"dry_run":true,`+since+`}`).Count
				sent := sendAgain(t, n, w, "resend", `{"missing":true,`+since+`}`).whole(t, n)
				got := sortedEventIDs(rc.Wait(t, before+2)[before:]) // the newer event of the key follows again
				if counted != 2 || sent != 2 || !slices.Equal(got, []string{"delivered", "lost"}) {
					t.Errorf("counted %d, sent %d, and got %v", counted, sent, got)
				}

				waitForNoProblem(t, n)
				wantOpenFailures(t, n, w, 0)
			})
		})
	}
}

func TestFailureThatAResendLeavesOutIsAdvisedAReplay(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, servertest.Respond(t, 503, ""), `,"auto_replay":false`)
		publishWithKey(t, n, "lost")
		waitForStatus(t, n, "lost", "dead")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"url":"`+rc.URL+`","filter":"has(data.missing)"}`)

		sendAgain(t, n, w, "replay", "{"+advisedRange(t, n, "resend "+w.ID+" --failed")+"}")
		rc.Wait(t, 1)
		waitForNoProblem(t, n)
	})
}

func TestOnlyAReplaySendsAFailurePastTheRetention(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--retention", "1h")
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, `,"paused":true`)
		publishWithKey(t, n, "old")
		<-time.After(2*time.Hour + 2*time.Minute) // events expire by whole hours
		wantOpenFailures(t, n, w, 1)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":false}`)

		if got := *sendAgain(t, n, w, "resend", `{"missing":true,"since":1,"dry_run":true}`).Count; got != 0 {
			t.Errorf("a resend counted %d", got)
		}
		sendAgain(t, n, w, "replay", `{"all":true}`)
		rc.Wait(t, 1)
	})
}

func TestWebhooksAreListedByTheSummaryOfTheirState(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")

		for summary, w := range map[string]servertest.Created{
			"active": n.Subscribe(t, url, ""),
			"paused": n.Subscribe(t, url, `,"paused":true`),
			"off":    n.Subscribe(t, url, `,"is_active":false`),
		} {
			var listed []struct {
				ID    string
				State struct{ Summary string }
			}
			n.Must(t, 200, "GET", "/api/webhooks?summary="+summary, "").Into(t, &listed)
			if len(listed) != 1 || listed[0].ID != w.ID || listed[0].State.Summary != summary {
				t.Errorf("%s: got %+v", summary, listed)
			}
		}
	})
}
