package compare

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	stepBytes   = 4 << 20 // about how much each node reads in a step
	stepTimeout = 20 * time.Second
	// A step is tried maxTries times before it leaves out the nodes that don't answer.
	maxTries   = 3
	retryPause = 500 * time.Millisecond
)

// step does the next piece of the current comparison: first the files of all nodes, then the rows of each group. It
// returns how long the slowest node has read.
func (c *Comparer) step() time.Duration {
	ctx, cancel := context.WithTimeout(c.ctx, stepTimeout)
	defer cancel()

	if slices.ContainsFunc(c.current.Disks, func(d metastate.DiskCheck) bool { return !d.Done }) {
		return c.checkDisks(ctx)
	}
	for i := range c.current.Groups {
		if g := &c.current.Groups[i]; !g.Done {
			return c.compareRows(ctx, g)
		}
	}

	c.current.FinishedAt = c.opt.Clock.Now().UnixMilli()
	c.saveAfterStep()
	c.opt.Logger.Info("compared the replicas",
		"mismatch", c.current.HasMismatch(), "complete", !c.current.HasUnchecked())
	return 0
}

// compareRows compares the next rows of a group.
func (c *Comparer) compareRows(ctx context.Context, g *metastate.GroupComparison) time.Duration {
	id := cluster.GroupID(g.Group)
	replicas := c.replicasOf(id)
	if len(replicas) == 0 { // the partition was dropped
		*g = metastate.GroupComparison{Group: g.Group, Done: true}
		return 0
	}
	if g.Next == nil {
		g.Equal = [][]string{replicas}
	}

	checkpoint := &state.Checkpoint{ID: rand.Uint64() | 1}
	requests := map[string]*readRequest{}
	for _, node := range slices.Concat(g.Equal...) {
		requests[node] = &readRequest{Limit: c.stepBytes, Rows: &rowsRequest{id, checkpoint.ID, g.Next}}
	}
	var got readings
	if err := c.commitCheckpoint(ctx, id, checkpoint); err == nil {
		got = c.askAll(ctx, requests)
	}
	if c.shouldRetry(len(got) == len(requests)) {
		return got.longest()
	}

	splitByChecksum(g, got)
	moveOn(g, got)
	c.noteMismatch(g)
	return got.longest()
}

// splitByChecksum splits the sets of equal replicas by their checksums, and leaves out the nodes that did not answer.
func splitByChecksum(g *metastate.GroupComparison, got readings) {
	var all [][]string
	for _, set := range g.Equal {
		positions := map[uint64]int{} // in all, by checksum
		for _, node := range set {
			r := got[node]
			if r == nil {
				g.Unchecked = append(slices.Clone(g.Unchecked), node)
				continue
			}
			if at, ok := positions[r.Rows.Sum]; ok {
				all[at] = append(all[at], node)
				continue
			}
			positions[r.Rows.Sum] = len(all)
			all = append(all, []string{node})
		}
	}

	slices.SortStableFunc(all, func(a, b []string) int { return len(b) - len(a) })
	g.Equal = all
}

// moveOn continues at the lowest key at which a replica has stopped, so that no row of any replica is skipped.
func moveOn(g *metastate.GroupComparison, got readings) {
	var next []byte
	var size int64
	for _, r := range got {
		size = max(size, r.Rows.Bytes)
		if r.Rows.Next != nil && (next == nil || bytes.Compare(r.Rows.Next, next) < 0) {
			next = r.Rows.Next
		}
	}

	g.Bytes += size
	g.Next = next
	g.Done = next == nil
}

// noteMismatch records a mismatch as soon as it is found. It ends one only when all rows of all replicas were equal.
func (c *Comparer) noteMismatch(g *metastate.GroupComparison) {
	differ := len(g.Equal) > 1
	agree := !differ && g.Done && len(g.Unchecked) == 0

	switch {
	case differ && !slices.EqualFunc(g.Equal, g.Mismatch, slices.Equal):
		g.Mismatch = g.Equal
		c.saveAfterStep()
		c.opt.Logger.Error("replicas have different data; run edgerelay doctor", "group", g.Group, "nodes", g.Mismatch)
	case agree && len(g.Mismatch) > 0:
		g.Mismatch = nil
		c.saveAfterStep()
		c.opt.Logger.Info("replicas have the same data again", "group", g.Group)
	}
}

// checkDisks makes each node read its next table files.
func (c *Comparer) checkDisks(ctx context.Context) time.Duration {
	requests := map[string]*readRequest{}
	for _, d := range c.current.Disks {
		if !d.Done {
			requests[d.Node] = &readRequest{Limit: c.stepBytes, FromFile: d.Next}
		}
	}
	got := c.askAll(ctx, requests)
	if c.shouldRetry(len(got) == len(requests)) {
		return got.longest()
	}

	for i := range c.current.Disks {
		d := &c.current.Disks[i]
		switch r := got[d.Node]; {
		case d.Done:
		case r == nil:
			d.Unchecked = true
			d.Done = true
		case r.Damaged:
			d.Bytes += r.FileBytes
			d.Damaged = true
			d.Done = true
			c.saveAfterStep() // the damaged node may be this one, which stops soon
		default:
			d.Bytes += r.FileBytes
			d.Next = r.NextFile
			d.Done = r.NextFile == ""
		}
	}
	return got.longest()
}

// shouldRetry counts a try of a step, and reports whether the step has to be tried again. If so, it pauses first.
func (c *Comparer) shouldRetry(allAnswered bool) bool {
	c.tries++
	if allAnswered || c.tries == maxTries {
		c.tries = 0
		return false
	}
	sleep.For(c.ctx, retryPause)
	return true
}

func (c *Comparer) commitCheckpoint(ctx context.Context, id cluster.GroupID, checkpoint *state.Checkpoint) error {
	if id == metadata.GroupID {
		return c.opt.Metadata.CommitCheckpoint(ctx, checkpoint)
	}
	p := c.partition(id)
	if p == nil {
		return peer.ErrNoLeader
	}
	_, err := p.ProposeAtLeader(ctx, checkpoint.Encode())
	return err
}

// replicasOf returns the nodes that should have a replica of a group, sorted.
func (c *Comparer) replicasOf(id cluster.GroupID) []string {
	if id == metadata.GroupID {
		return c.opt.Metadata.Members.IDs()
	}
	if p := c.partition(id); p != nil {
		return slices.Sorted(slices.Values(p.Placement().Replicas))
	}
	return nil
}

// partition returns the partition of a raft group, or nil if it was dropped.
func (c *Comparer) partition(id cluster.GroupID) *partition.Partition {
	for _, p := range c.opt.Partitions.All() {
		if p.ID == id {
			return p
		}
	}
	return nil
}
