package deliver

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// uncertainPartition is a partition that may have no leader lease.
type uncertainPartition struct {
	partitionstate.Leader
	in *atomic.Bool
}

func (u uncertainPartition) HasLease() bool { return !u.in.Load() && u.Leader.HasLease() }

// No attempt starts while another node may be making it. Waiting deliveries start when the lease is back.
func TestNoAttemptWithoutLeaderLease(t *testing.T) {
	s := newTestNode(t)
	var doubt atomic.Bool
	s.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
		return uncertainPartition{partition, &doubt}
	}
	s.restart()
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, nil)
	doubt.Store(true)
	s.publish(5, w)
	s.eventually(func() bool { return s.engine.Stats().Queued == 5 })
	if ids, _ := rc.count(); ids != 0 {
		t.Errorf("%d events were sent without a leader lease", ids)
	}
	doubt.Store(false)
	s.eventually(func() bool { ids, _ := rc.count(); return ids == 5 })
}

// A dispatcher that is behind may read an event from the state before it receives the event's log entry. It must not
// deliver the event twice.
func TestEventReadBeforeItsEntryIsSentOnce(t *testing.T) {
	s := newTestNode(t)
	asked, respond := make(chan struct{}, 10), make(chan struct{})
	rc := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) { asked <- struct{}{}; <-respond })
	id := s.publish(1, s.subscribe(rc.URL, nil))[0]
	<-asked
	e, err := partitionstate.LoadEvent(replicatest.Readers(s.Service.Partitions)[0], 1)
	if err != nil {
		t.Fatal(err)
	}
	s.engine.mu.Lock()
	var leading []*Dispatcher
	for d := range s.engine.leading {
		leading = append(leading, d)
	}
	s.engine.mu.Unlock()
	leading[0].Applied(&partitionstate.Result{Events: []*relay.Event{e}})
	close(respond)
	s.awaitState(id, relay.Succeeded)
	s.eventually(func() bool { st := s.engine.Stats(); return st.Queued+st.InFlight+st.WindowEvents == 0 })
	if _, n := rc.count(); n != 1 {
		t.Errorf("%d requests", n)
	}
}
