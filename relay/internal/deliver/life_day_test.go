package deliver

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// TestDay simulates a day or more of steady traffic with failures, replays, and a retention of an hour. The memory that
// a node uses must stop growing. Logs and statistics are deleted by whole days, so rows and disk usage must stop
// growing from the second day on.
func TestDay(t *testing.T) {
	longtest.Skip(t)
	hours := *lifeHours
	synctest.Test(t, func(t *testing.T) {
		l := newLife(t, 1)
		t.Cleanup(func() { l.Close(t) })
		var usage []footprint
		for range hours {
			for range 12 {
				l.publishSome()
				l.turnReceiver()
				time.Sleep(5 * time.Minute)
			}
			usage = append(usage, l.footprint())
			l.replaySome()
			synctest.Wait() // the retention deletes events at the full hour too
			l.model.compare(replicatest.Readers(l.Service.Partitions)[0])
		}
		early, late := most(usage[3:9]), most(usage[len(usage)-6:])
		t.Logf("at most %+v from hour 3 to 8, %+v in the last 6 hours", early, late)
		if late.goroutines > early.goroutines+10 || late.events > 2*early.events+100 ||
			late.remembered > early.remembered*3/2+500 {
			t.Error("memory use grows")
		}
		if days := len(usage) / 24; days > 2 {
			second, last := most(usage[24:48]), most(usage[len(usage)-24:])
			t.Logf("at most %+v on the second day, %+v on the last", second, last)
			if last.rows > second.rows*5/4 || last.disk > second.disk*5/4 {
				t.Error("disk use grows")
			}
		}
	})
}

// footprint is what a node uses.
type footprint struct {
	goroutines, events, rows, remembered int
	disk                                 int64
}

func (l *life) footprint() (f footprint) {
	f.goroutines, f.disk = runtime.NumGoroutine()-l.engine.Stats().Workers, l.Node.DiskUsage()
	r := replicatest.Readers(l.Service.Partitions)[0]
	found := map[uint64]bool{}
	l.model.each(r, func(e *relay.Event, _ partitionstate.Delivery) { found[e.Sequence] = true })
	f.events = len(found)
	if err := r.Scan([]byte{0}, []byte{255}, false, func(_, _ []byte) bool { f.rows++; return true }); err != nil {
		l.t.Fatal(err)
	}
	l.engine.mu.Lock()
	defer l.engine.mu.Unlock()
	f.remembered = len(l.engine.endpoints) + len(l.engine.capacity.hosts)
	for d := range l.engine.leading {
		f.remembered += len(d.window.events) + len(d.catchUp.byBlock) + len(d.spillers) + len(d.erasures.cancels) + len(d.timers.late) + len(d.erasures.recent)
		for _, lane := range d.lanes {
			f.remembered += lane.queue.Len() + len(lane.parked) + len(lane.inFlight) + len(lane.settledDuringRead)
			if lane.ordering != nil {
				f.remembered += len(lane.ordering.byKey) + len(lane.ordering.keyOf) + lane.ordering.wantRows.Len()
			}
		}
	}
	return f
}

func most(of []footprint) (m footprint) {
	for _, f := range of {
		m.goroutines, m.events, m.rows = max(m.goroutines, f.goroutines), max(m.events, f.events), max(m.rows, f.rows)
		m.remembered, m.disk = max(m.remembered, f.remembered), max(m.disk, f.disk)
	}
	return m
}
