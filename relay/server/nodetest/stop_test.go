package nodetest_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// silentServer answers nothing until it is repaired. Afterwards it works as a receiver and as an identity provider.
type silentServer struct {
	url      string
	hanging  atomic.Int64
	repaired atomic.Bool
}

func startSilentServer(t *testing.T) *silentServer {
	s := &silentServer{}
	s.url = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if !s.repaired.Load() {
			s.hanging.Add(1)
			<-r.Context().Done()
		}
		fmt.Fprint(w, `{"access_token":"a"}`)
	})).URL
	return s
}

// stopWithin stops a node while requests hang. The limit is in virtual time.
func (s *silentServer) stopWithin(t *testing.T, n *servertest.Node, limit time.Duration) {
	t.Helper()
	servertest.Eventually(t, "a request", func() bool { return s.hanging.Load() > 0 })
	time.Sleep(time.Second)
	s.repaired.Store(true)

	began := time.Now()
	n.Stop()
	if took := time.Since(began); took > limit {
		t.Errorf("the stop took %v", took)
	}
}

func TestStopAbortsAttemptsWithoutCountingThem(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	const auth = `,"auth":{"type":"oauth2","token_url":"URL","client_id":"shop","client_secret":"s3cret"`
	for name, c := range map[string]struct {
		settings string
		limit    time.Duration
	}{
		"response":      {"", 3 * time.Second},
		"batch":         {`,"batch":{}`, 3 * time.Second},
		"access token":  {auth + `}`, 3 * time.Second},
		"refresh token": {auth + `,"grant":"refresh_token","refresh_token":"r"}`, 13 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				s := startSilentServer(t)
				n := servertest.Start(t, "--drain-timeout", "1s")
				n.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":8}`)
				n.Settled(t, 1)

				settings := `,"max_retries":1,"timeout_seconds":60` + strings.Replace(c.settings, "URL", s.url, 1)
				id := n.Subscribe(t, s.url, settings).ID
				publishOrders(t, n, 16)

				s.stopWithin(t, n, c.limit)
				awaitText(t, n.Restart(), "/api/webhooks/"+id+"/stats", `"succeeded":16,`)
			})
		})
	}
}

func TestNextLeaderRepeatsAnAbortedAttempt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startSilentServer(t)
		c := servertest.StartCluster(t, 3, "--drain-timeout", "1s")
		c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":18}`)
		c.Node(0).Settled(t, 3)

		id := c.Node(0).Subscribe(t, s.url, `,"max_retries":1,"timeout_seconds":20`).ID
		publishOrders(t, c.Node(0), 60)

		s.stopWithin(t, c.Node(0), 3*time.Second)
		awaitText(t, c.Node(1), "/api/webhooks/"+id+"/stats", `"succeeded":60,`)
	})
}

func TestStopAbortsATestEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startSilentServer(t)
		n := servertest.Start(t, "--drain-timeout", "1s")
		id := n.Subscribe(t, s.url, "").ID

		status := make(chan int, 1)
		go func() { status <- n.Ask(t, "POST", "/api/webhooks/"+id+"/test", "{}").Status }()
		s.stopWithin(t, n, 3*time.Second)
		same(t, "status", <-status, 503)
	})
}

func TestShortDrainTimeoutLosesNoRefreshToken(t *testing.T) {
	servertest.OnOneNode(t, servertest.NeedsMajority)
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t, "--drain-timeout", "1s")
		startRefresh(t, n, p)

		n.Stop()
		time.Sleep(servertest.TokenLifetime)
		n.Restart().PublishOrder(t)
		p.Wait(t, 1)
	})
}
