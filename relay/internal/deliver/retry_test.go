package deliver

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestFailedDeliveryIsRetriedAndCanBeReplayed(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if !fixed.Load() {
			w.WriteHeader(500)
		}
	})
	webhook := s.subscribe(rc.URL, nil)
	id := s.publish(1, webhook)[0]
	if d := s.awaitState(id, relay.Dead); d.Attempts != 3 {
		t.Errorf("dead after %d attempts", d.Attempts)
	}
	failure := relay.FailureID(1, "", id, webhook.Ordinal)
	fixed.Store(true)
	if n, err := s.Service.Events.Replay(context.Background(), webhook, []string{failure}, false); n != 1 || err != nil {
		t.Fatalf("replayed %d: %v", n, err)
	}
	s.awaitState(id, relay.Succeeded)
	f, err := partitionstate.LoadFailure(replicatest.Readers(s.Service.Partitions)[0], webhook.Ordinal, failure)
	if err != nil || f.State != relay.Succeeded {
		t.Errorf("failure: %+v %v", f, err)
	}
	if _, requests := rc.count(); requests != 4 {
		t.Errorf("%d requests, want 4", requests)
	}
}

func TestRetryAfterIsRespected(t *testing.T) {
	s := newTestNode(t)
	var first atomic.Int64
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, n int) {
		if first.CompareAndSwap(0, time.Now().UnixMilli()) {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(429)
		}
	})
	webhook := s.subscribe(rc.URL, nil)
	id := s.publish(1, webhook)[0]
	s.awaitAttempt(id)
	other := s.publish(1, webhook)[0] // the pause is for the whole webhook
	s.awaitState(other, relay.Succeeded)
	if gap := time.Now().UnixMilli() - first.Load(); gap < 1000 {
		t.Errorf("delivered again after %d ms", gap)
	}
	s.awaitState(id, relay.Succeeded)
}

// A receiver that refuses every request gets them at a limited rate, so that it costs other webhooks no CPU time. The
// first success ends the limit.
func TestRefusingReceiverIsPaced(t *testing.T) {
	s := newTestNode(t)
	var fixed atomic.Bool
	var came []time.Time // in order of arrival
	var mu sync.Mutex
	together, release := make(chan struct{}, 1000), make(chan struct{})
	rc := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) {
		if fixed.Load() {
			together <- struct{}{}
			<-release
			return
		}
		mu.Lock()
		came = append(came, time.Now())
		mu.Unlock()
		w.WriteHeader(500)
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Retry = relay.Retry{InitialDelayMS: 3_600_000, MaxDelayMS: 3_600_000, Multiplier: 1}
	})
	began := time.Now()
	s.publish(150, webhook)
	s.eventually(func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(came) == 150
	})
	const free = failingAfter + 8 // these may be in flight when the last of failingAfter attempts fails
	if took, least := came[149].Sub(began), (149-free)*failingInterval; took < least {
		t.Errorf("%d attempts at a receiver that refuses everything took %v, want at least %v", 149-free, took, least)
	}
	fixed.Store(true)
	s.publish(20, webhook)
	<-together
	close(release)
	s.eventually(func() bool { return s.engine.Stats().Succeeded == 20 })
}
