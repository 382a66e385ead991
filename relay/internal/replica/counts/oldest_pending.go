package counts

import (
	"sync"

	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// oldestPending remembers where the search for the oldest pending delivery ended. Otherwise each search would read the
// rows of all failed deliveries, which stay for as long as the retention.
type oldestPending struct {
	mu       sync.Mutex
	from     uint64 // no event before this one has a pending delivery
	at       int64  // result of the last search that was complete
	restarts int
}

// searchFrom is called when deliveries of an event and later ones may be pending again.
func (o *oldestPending) searchFrom(sequence uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.from = min(o.from, sequence)
	o.restarts++
}

// OldestPending returns when the oldest pending delivery was first due (unix ms), or 0 if none is due.
// Behind very many failed deliveries, it takes several calls to find. Until then they return the previous result.
func (c *Counts) OldestPending(r state.Reader) (at int64, err error) {
	if c.deliveries.total() == 0 {
		return 0, nil
	}
	if c.LongestDelay() > 0 {
		return c.oldestDue(r)
	}

	o := &c.oldest
	o.mu.Lock()
	from, restarts := o.from, o.restarts
	o.mu.Unlock()
	next, at, complete, err := partitionstate.OldestPending(r, from)
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil && o.restarts == restarts {
		o.from = max(o.from, next)
	}
	if err == nil && complete {
		o.at = at
	}
	return o.at, err
}
