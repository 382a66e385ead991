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

	for _, cause := range []string{"pause", "Retry-After", "outage"} {
		t.Run(cause, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var interrupted atomic.Bool
				var arrived atomic.Int32
				rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					if !interrupted.Load() {
						arrived.Add(1)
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
