package nodetest_test

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRulesForFailuresSeeA200(t *testing.T) {
	for name, c := range map[string]struct {
		rules, firstBody    string
		requests, succeeded int
	}{
		"back_off":            {`"back_off":"text.contains('BUSY')"`, "BUSY", 2, 1},
		"give_up":             {`"give_up":"body.error == 'bad'"`, `{"error":"bad"}`, 1, 0},
		"one status":          {`"give_up":"status == 200"`, "", 1, 0},
		"success comes first": {`"give_up":"text == 'bad'","success":"status == 200"`, "bad", 1, 1},
		"error of a rule":     {`"give_up":"body.error == 'bad'","back_off":"body.busy"`, `{}`, 1, 1},
		"true for every 2xx":  {`"give_up":"status != 500","back_off":"status < 400"`, "", 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var requests atomic.Int32
				receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					if requests.Add(1) == 1 {
						io.WriteString(w, c.firstBody)
					}
				}))
				n := servertest.Start(t)
				path := "/api/webhooks/" + n.Subscribe(t, receiver.URL, ","+c.rules).ID
				n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)

				time.Sleep(time.Minute)
				same(t, "requests", int(requests.Load()), c.requests)
				awaitText(t, n, path, fmt.Sprintf(`"pending":0,"failed_deliveries":%d,`, 1-c.succeeded))
				awaitText(t, n, path+"/stats", fmt.Sprintf(`"succeeded":%d,`, c.succeeded))
			})
		})
	}
}

func TestReceiverWithAWrongClockGetsThePauseThatItMeant(t *testing.T) {
	const pause = 20 * time.Second
	for _, status := range []int{http.StatusTooManyRequests, http.StatusOK} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var requests atomic.Int32
				receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					if requests.Add(1) > 1 {
						return
					}

					clock := time.Now().Add(3 * time.Hour)
					w.Header().Set("Date", clock.UTC().Format(http.TimeFormat))
					w.Header().Set("Retry-After", fmt.Sprint(clock.Add(pause).Unix()))
					w.WriteHeader(status)
					io.WriteString(w, "BUSY")
				}))
				n := servertest.Start(t)
				n.Subscribe(t, receiver.URL, `,"back_off":"status == 200 && text == 'BUSY'"`)
				n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)

				time.Sleep(pause - 2*time.Second)
				same(t, "requests during the pause", int(requests.Load()), 1)
				time.Sleep(5 * time.Second)
				same(t, "requests after the pause", int(requests.Load()), 2)
			})
		})
	}
}
