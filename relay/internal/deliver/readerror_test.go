package deliver

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// faulty is a partition in which reads of one table fail a number of times.
type faulty struct {
	partitionstate.Leader
	table byte
	times *atomic.Int64
}

type faultyReader struct {
	state.Reader
	faulty
}

func (f faulty) Reader() state.Reader { return faultyReader{f.Leader.Reader(), f} }

func (r faultyReader) Scan(lower, upper []byte, reverse bool, fn func(k, v []byte) bool) error {
	if lower[0] == r.table && r.times.Add(-1) >= 0 {
		return errors.New("a read error")
	}
	return r.faulty.Leader.Reader().Scan(lower, upper, reverse, fn)
}

func (r faultyReader) Get(key []byte) ([]byte, bool, error) {
	if key[0] == r.table && r.times.Add(-1) >= 0 {
		return nil, false, errors.New("a read error")
	}
	return r.faulty.Leader.Reader().Get(key)
}

// A retry is made although a read failed when it was due.
func TestRetryIsMadeAfterReadError(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	for name, table := range map[string]byte{"timers": 't', "its row": 'p', "its event": 'e'} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered = false })
				defer l.Close(t)
				var times atomic.Int64
				l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return faulty{p, table, &times} }
				l.stop()
				l.receiver(w, "down")
				l.keyed(w, 0, 1, "")
				l.awaitState("evt_1", relay.Retrying)
				l.receiver(w, "well")
				time.Sleep(30 * time.Second)
				times.Store(1)
				time.Sleep(30 * time.Minute)
				if times.Load() > 0 {
					t.Fatal("nothing was read")
				}
				l.awaitState("evt_1", relay.Succeeded)
			})
		})
	}
}

// A new leader finds the backlogs although a read fails at first.
func TestBacklogIsFoundAfterReadError(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.Paused = false, true })
		defer l.Close(t)
		var times atomic.Int64
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return faulty{p, 'q', &times} }
		l.receiver(w, "well")
		l.keyed(w, 0, 1, "")
		l.awaitState("evt_1", relay.Backlog)
		times.Store(1)
		l.stop()
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		time.Sleep(30 * time.Minute)
		l.awaitState("evt_1", relay.Succeeded)
	})
}

// All ordering keys continue although a read fails at first.
func TestOrderedRowsContinueAfterReadError(t *testing.T) {
	s := newTestNode(t)
	var times atomic.Int64
	s.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return faulty{p, 'l', &times} }
	s.restart()
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Ordered, w.Active = true, false })
	s.keyed(w, 0, 1, "a", "b", "c", "d", "e", "f")
	s.eventually(func() bool { return s.engine.Stats().WindowEvents == 0 }) // all events have rows
	times.Store(1)
	active := *s.Registry.Webhook(w.Ordinal)
	active.Active = true
	s.put(&active)
	s.eventually(func() bool { n, _ := rc.count(); return n == 6 })
}
