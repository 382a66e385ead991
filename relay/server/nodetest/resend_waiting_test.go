package nodetest_test

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const retryAfterAnHour = `,"max_retries":5,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`

func TestResendSendsWaitingEventsThatFillTheBacklog(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-backlog", "1000")
		var status atomic.Int32
		status.Store(422)
		rc := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, retryAfterAnHour).ID

		full := false
		for range 1001 {
			if full = n.Ask(t, "POST", "/api/events", servertest.Order).Status != 202; full {
				break
			}
		}
		if !full {
			t.Fatal("the backlog has room")
		}
		<-time.After(time.Minute)

		status.Store(200)
		n.Must(t, 200, "POST", path+"/resend", allMissing+"}")
		<-time.After(10 * time.Second)
		if pending := n.Must(t, 200, "GET", path+"/stats", "").Object(t)["pending"]; pending != 0.0 {
			t.Errorf("%v events still wait", pending)
		}
	})
}
