package partition

import (
	"runtime"
	"runtime/metrics"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A text search reads all data of a partition, so it runs on a node that holds the partition. It leaves the machine to
// publishing: few searches run at a time, and they pause while others need the processors.

const (
	// searchStretch is how long a search runs before it checks whether publishing needs the processors. If so, it rests
	// searchRest times as long as it ran.
	searchStretch = time.Millisecond
	searchRest    = 15
	// remoteBudget limits what one call to another node searches, so that it ends long before its timeout even if the
	// other node is busy. The caller continues from there.
	remoteBudget = 7_500
)

// pausingReader is the reader of a search, which makes a few short scans per block of events.
type pausingReader struct {
	localReader
	since *time.Time // the end of the last pause
}

func (p pausingReader) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	if ran := time.Since(*p.since); ran > searchStretch {
		if isBusy() {
			time.Sleep(searchRest * ran)
		}
		*p.since = time.Now()
	}
	return p.localReader.Scan(lower, upper, reverse, fn)
}

// isBusy reports whether the search leaves too few processors to the rest of the node: more goroutines want to run than
// there are processors.
func isBusy() bool {
	samples := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(samples)
	active := uint64(0)
	for _, s := range samples {
		if s.Value.Kind() == metrics.KindUint64 {
			active += s.Value.Uint64()
		}
	}
	return active > uint64(min(runtime.NumCPU(), runtime.GOMAXPROCS(0)))
}

// Find implements partitionstate.Finder.
func (l localReader) Find(q *partitionstate.Search, before uint64) (*partitionstate.Matches, error) {
	if q.Reference != nil && q.Reference.Pass.UsesIndex() {
		return q.Find(l, before)
	}

	slots := l.p.partitions.searchSlots
	select {
	case slots <- struct{}{}:
	case <-l.p.ctx.Done():
		return nil, peer.ErrNoLeader
	case <-l.ctx.Done():
		return nil, peer.ErrNoLeader
	}
	defer func() { <-slots }()
	began := time.Now()
	return q.Find(pausingReader{l, &began}, before)
}
