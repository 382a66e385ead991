//go:build e2e

package arrivaltest

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestE2E_ResendKeepsItsPaceAfterAnInterruption(t *testing.T) {
	const events = 300

	for _, cause := range []string{"pause", "Retry-After", "503", "500"} {
		t.Run(cause, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var interrupted atomic.Bool
				var arrived atomic.Int32
				rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					if !interrupted.Load() {
						arrived.Add(1)
						return
					}
					if cause == "500" {
						w.WriteHeader(http.StatusInternalServerError)
						return
					}
					if cause == "Retry-After" {
						w.Header().Set("Retry-After", "30")
					}
					w.WriteHeader(http.StatusServiceUnavailable)
				}))

				n := servertest.Start(t)
				path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"max_retries":10`).ID
				interrupt := func(on bool) {
					if cause == "pause" {
						n.Must(t, 200, "PATCH", path, fmt.Sprintf(`{"paused":%v}`, on))
					} else {
						interrupted.Store(on)
					}
				}

				since := time.Now().Format(time.RFC3339)
				for range events {
					n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
				}
				time.Sleep(slack)
				n.Must(t, 200, "POST", path+"/resend", encode(object{"since": since, "per_second": 1}))

				interrupt(true)
				time.Sleep(events * time.Second)
				interrupt(false)

				time.Sleep(time.Minute)
				if resent := arrived.Load() - events; resent > 60+3 {
					t.Errorf("%d events were resent in a minute", resent)
				}

				time.Sleep(events * time.Second)
				if resent := arrived.Load() - events; resent != events {
					t.Errorf("%d events were resent in all", resent)
				}
			})
		})
	}
}

// No new event comes, so only a resent one can end the hold.
func TestE2E_ResendPassesARunOfBadEvents(t *testing.T) {
	const bad, good = 100, 20

	for name, c := range map[string]struct{ webhook, job string }{
		"paced job":  {job: `,"per_second":1`},
		"rate limit": {webhook: `,"rate_limit":{"per_second":2}`},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var strict atomic.Bool
				var arrived atomic.Int32
				rc := servertest.Receive(t, func(r *http.Request) int {
					if !strict.Load() {
						return 200
					}
					if r.Header.Get("X-Webhook-Event") == "order.updated" {
						return 404
					}
					arrived.Add(1)
					return 200
				})

				n := servertest.Start(t)
				path := "/api/webhooks/" + n.Subscribe(t, rc.URL, c.webhook).ID
				since := time.Now().Format(time.RFC3339)
				for range bad {
					n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{}}`)
				}
				for range good {
					n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
				}
				time.Sleep(2 * time.Minute)

				strict.Store(true)
				n.Must(t, 200, "POST", path+"/resend", fmt.Sprintf(`{"since":%q%s}`, since, c.job))
				time.Sleep(4 * time.Minute)
				if arrived.Load() != good {
					t.Errorf("%d of %d good events have arrived", arrived.Load(), good)
				}
			})
		})
	}
}

func TestE2E_OrderedResendKeepsItsPaceOnAClusterAfterAHold(t *testing.T) {
	const events, perSecond = 600, 4

	servertest.Run(t, func(t *testing.T) {
		var down atomic.Bool
		var arrived atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			if down.Load() {
				return 500
			}
			arrived.Add(1)
			return 200
		})

		n := startNodes(t, 3)[0]
		n.Settled(t, 3)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"ordered":true,"max_retries":10`).ID
		since := time.Now().Format(time.RFC3339)
		for range events / 100 {
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(100, func(i int) string {
				return fmt.Sprintf(`,"ordering_key":"%d"`, i%20)
			}))
		}
		time.Sleep(slack)

		down.Store(true)
		n.Must(t, 200, "POST", path+"/resend", encode(object{"since": since, "per_second": perSecond}))
		time.Sleep(3 * time.Minute)
		down.Store(false)

		time.Sleep(probeEvery + slack)
		before := arrived.Load()
		time.Sleep(20 * time.Second)
		if resent := arrived.Load() - before; resent == 0 || resent > 21*perSecond {
			t.Errorf("%d events were resent in 20 seconds", resent)
		}
	})
}
