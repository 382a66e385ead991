//go:build slow

package main

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// Each of three nodes under load is stopped while 500 MB of events arrive. The next stops once /readyz allows.
func TestLoad_RollingRestartNeedsNoCopyAndRefusesNothing(t *testing.T) {
	const bytesWhileAway = 500 << 20

	r := startTrio(t)
	done := make(chan struct{})
	var steady sync.WaitGroup
	steady.Go(func() {
		for n := 0; !t.Failed(); n++ {
			select {
			case <-done:
				return
			case <-time.After(10 * time.Millisecond):
				r.publishAtAnyNode(n, fmt.Sprintf(`{"event":"order.created","id":"order-%d","data":{}}`, n))
			}
		}
	})
	defer steady.Wait()
	defer close(done)

	for i := range 3 {
		r.wantNoSnapshotsFrom(i)
		r.at(i).Stop()
		r.publishBulk(i, bytesWhileAway)

		began := time.Now()
		r.again(i)
		t.Logf("node %d was ready after %v", i+1, time.Since(began).Round(time.Second))
	}
	for i := range 3 {
		r.wantNoSnapshotsFrom(i)
	}
}

// publishBulk publishes events of 16 KB that don't compress.
func (r *trio) publishBulk(round, bytes int) {
	const publishers, size = 8, 16 << 10

	var publishing sync.WaitGroup
	for p := range publishers {
		publishing.Go(func() {
			noise := rand.NewChaCha8([32]byte{byte(round), byte(p)})
			pad := make([]byte, size/4*3)
			for n := 0; n < bytes/size/publishers && !r.Failed(); n++ {
				_, _ = noise.Read(pad)
				r.publishAtAnyNode(n, fmt.Sprintf(`{"event":"product.updated","id":"bulk-%d-%d-%d","data":{"pad":%q}}`,
					round, p, n, base64.StdEncoding.EncodeToString(pad)))
			}
		})
	}
	publishing.Wait()
}

// publishAtAnyNode sends an event to each node once, beginning with one of them, until it is accepted.
func (r *trio) publishAtAnyNode(first int, event string) {
	var refusals []string
	for i := range 3 {
		resp, err := http.Post(r.at((first+i)%3).URL+"/api/events", "application/json", strings.NewReader(event))
		if err != nil {
			refusals = append(refusals, err.Error())
			continue
		}

		resp.Body.Close()
		if resp.StatusCode == http.StatusAccepted {
			return
		}
		refusals = append(refusals, resp.Status)
	}
	r.Errorf("every node has refused %.60s: %q", event, refusals)
}

func (r *trio) wantNoSnapshotsFrom(i int) {
	r.Helper()
	if !strings.Contains(apiOf(r.at(i)).Metrics(r), "edgerelay_snapshots_sent_total 0\n") {
		r.Errorf("node %d has sent a copy of a partition", i+1)
	}
}
