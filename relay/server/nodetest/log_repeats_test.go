package nodetest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPlannedRestartsLogNoError(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.SetDelay(time.Millisecond)
		traffic := servertest.NewTraffic(t, c.Node(0).API)
		traffic.Start(100 * time.Millisecond)

		var runs []*servertest.Node
		for i := range 3 {
			traffic.Through(c.Node((i + 1) % 3).API)
			traffic.Wait(5)

			stopped := c.Node(i)
			stopped.Stop()
			c.Restart(i)
			c.Node(i).WaitReady(t)
			runs = append(runs, stopped, c.Node(i))
		}
		traffic.Finish()

		for _, n := range runs {
			for line := range strings.Lines(n.Log()) {
				if strings.Contains(line, `"level":"ERROR"`) {
					t.Error(line)
				}
			}
		}
	})
}

func TestLogCountsTheRequestsOfAnOutage(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(1).Kill()
		c.Node(2).Kill()
		<-time.After(time.Minute)

		const requests = 100
		n := c.Node(0)
		before := len(n.Log())
		for range requests {
			n.Must(t, 503, "POST", "/api/events", servertest.Order)
		}
		<-time.After(time.Minute + time.Second)

		counted := 0
		lines := logLines(t, n.Log()[before:])
		for _, l := range lines {
			if strings.HasSuffix(l.Msg, "answered a request with 503") {
				counted += max(l.Times, 1)
			}
		}
		if counted != requests || len(lines) > requests/4 {
			t.Errorf("the log counts %d of %d requests in %d lines: %v", counted, requests, len(lines), lines)
		}
	})
}
