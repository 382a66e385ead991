package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/internal/diskfs"
)

// stallDetector checks whether writes of the log finish. A leader with a hanging disk still sends heartbeats, so no
// other would be elected. After one heartbeat timeout the node therefore stops its heartbeats and transfers the groups
// whose raft still responds. After five, the process ends.
//
// It counts how often it has found the same write in progress instead of measuring time, because a process that was
// suspended does not have a slow disk.
type stallDetector struct {
	node    *Node
	stalled atomic.Bool
	syncs   diskfs.SyncHistory // for comparisons with other nodes, which find shorter stalls too
	wg      sync.WaitGroup
}

const (
	checksToMute = 5 // there are five checks per heartbeat timeout
	checksToExit = 5 * checksToMute
)

var errDiskStalled = errors.New("the log's disk does not answer: another node should lead")

func (d *stallDetector) start(n *Node) {
	d.node = n
	d.wg.Go(d.run)
}

func (d *stallDetector) wait() { d.wg.Wait() }

func (d *stallDetector) err() error {
	if d.stalled.Load() {
		return errDiskStalled
	}
	return nil
}

func (d *stallDetector) run() {
	seen := map[*Group]observedWrite{}
	for {
		select {
		case <-AlignedTick(d.node.opt.HeartbeatTimeout / checksToMute): // together with the heartbeats
		case <-d.node.ctx.Done():
			return
		}
		longest := d.check(seen)
		if longest == checksToExit {
			d.node.opt.Fatal(fmt.Errorf("the log's disk has not finished a write for %v", checksToExit/checksToMute*d.node.opt.HeartbeatTimeout))
		}
		if stalled := longest >= checksToMute; d.stalled.Swap(stalled) != stalled && stalled {
			d.node.opt.Logger.Warn("disk stalled: handing leadership to other nodes")
			d.transferGroups()
		}
	}
}

// observedWrite is a write in progress and the number of checks that have found it.
type observedWrite struct {
	write  uint64
	checks int
}

// check returns for how many checks in a row the longest write has been in progress.
func (d *stallDetector) check(seen map[*Group]observedWrite) (longest int) {
	d.node.mu.Lock()
	defer d.node.mu.Unlock()
	for _, g := range d.node.groups {
		write := g.logs.writes.Load()
		last := seen[g]
		switch {
		case write%2 == 0:
			delete(seen, g)
			continue
		case last.write != write:
			last = observedWrite{write: write}
		}
		last.checks++
		seen[g] = last
		longest = max(longest, last.checks)
	}
	return longest
}

// transferGroups transfers the leadership of every group whose raft is not blocked by the disk itself.
func (d *stallDetector) transferGroups() {
	d.node.mu.Lock()
	defer d.node.mu.Unlock()
	for _, g := range d.node.groups {
		if g.IsLeader() && !g.lease.soleVoter.Load() && g.logs.writes.Load()%2 == 0 {
			d.wg.Go(func() {
				ctx, cancel := context.WithTimeout(d.node.ctx, d.node.opt.HeartbeatTimeout)
				defer cancel()
				if err := g.TransferLeadership(ctx, ""); err != nil {
					d.node.opt.Logger.Warn("failed to hand over leadership", "group", g.id, "error", err)
				}
			})
		}
	}
}

// SyncTimes has the durations of recent syncs of the log.
type SyncTimes = diskfs.SyncTimes

// SyncStall is the duration from which a sync counts as a stall.
const SyncStall = diskfs.SyncStall

// SyncTimes returns how long the syncs of the log have taken recently.
func (n *Node) SyncTimes() SyncTimes { return n.disk.syncs.Summary(time.Now()) }
