package cluster

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// commitPace lets a busy follower learn of commits once per tick, as a spare does. So it applies many entries in one
// batch. The zero value is ready.
type commitPace struct {
	tick atomic.Int64 // in which the last commit index was passed on
}

// hold removes the commit index from a request, unless the request is the first of its tick or a reader waits. A
// request without an uncommitted entry keeps its index too, because the leader may have no reason to send another one.
func (c *commitPace) hold(a *raft.AppendEntriesRequest) {
	if !hasNewEntry(a) || slices.ContainsFunc(a.Entries, isUrgent) {
		return
	}

	tick := time.Now().UnixNano() / int64(spareTick)
	if c.tick.Swap(tick) == tick {
		a.LeaderCommitIndex = 0
	}
}
