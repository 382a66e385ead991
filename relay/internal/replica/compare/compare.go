// Package compare finds replicas whose rows differ, and makes the nodes read their table files. It only reports, and
// changes no replica. See DESIGN.md.
package compare

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	// The next comparison starts restAfterOK after the last one has finished, or restAfterFinding if that one found a
	// mismatch or left something out. A node checks every idlePause whether it has to start one.
	restAfterOK      = 6 * time.Hour
	restAfterFinding = 10 * time.Minute
	idlePause        = time.Minute

	// In the background, a step is followed by a pause of pauseFactor times what the slowest node needed to read.
	pauseFactor = 100
	minPause    = time.Second
	maxPause    = 5 * time.Minute

	// verifyFor is how long a call of Verify starts new steps.
	verifyFor = 2 * time.Second
	// saveEvery limits the work that a new leader repeats.
	saveEvery   = 5 * time.Minute
	saveTimeout = 10 * time.Second
)

// Options configure a Comparer. All are required.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Partitions       *partition.Partitions
}

// Comparer leads the comparison while this node leads the metadata group, and reads this node's data for the leader.
type Comparer struct {
	opt Options
	ctx context.Context // ends when this node stops

	misses  atomic.Int64 // the comparisons in a row that have left this node out; written by Run
	counted int64        // FinishedAt of the last comparison that Run has seen

	mu        peer.Mutex // held during a step; guards the fields below
	stepBytes int64
	term      uint64                // of the metadata group, in which current was loaded
	current   *metastate.Comparison // ahead of the stored one
	tries     int                   // of the next step, without an answer of all nodes
	saveAt    time.Time             // when current has to be stored; zero: after this step
}

// New returns the comparer of a node that stops when ctx ends.
func New(ctx context.Context, opt Options) *Comparer {
	return &Comparer{opt: opt, ctx: ctx, mu: peer.NewMutex(), stepBytes: stepBytes}
}

// Serve starts to answer calls from other nodes.
func (c *Comparer) Serve() {
	peers := c.opt.Metadata.Peers
	peers.Handle(peer.MethodVerify, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		restart, err := peer.ReadJSON[bool](request)
		if err != nil {
			return nil, err
		}
		return peer.JSON(c.verifyHere(ctx, *restart))
	})
	peers.Handle(peer.MethodChecksum, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		r, err := peer.ReadJSON[readRequest](request)
		if err != nil {
			return nil, err
		}
		return peer.JSON(c.read(ctx, r))
	})
}

// Run compares in the background. It returns when the node stops and no step is in progress.
func (c *Comparer) Run() {
	for pause := idlePause; sleep.For(c.ctx, pause); {
		pause = c.advanceSlowly()
		c.countMisses()
	}

	c.mu.Lock() // waits for a step of Verify
	defer c.mu.Unlock()
	c.current = nil
}

// advanceSlowly takes a step in the background if one is due, and returns the pause before the next one.
func (c *Comparer) advanceSlowly() time.Duration {
	if c.opt.Metadata.CheckLease() != nil {
		return idlePause
	}

	progress, busy, err := c.advance(c.isDue)
	if err != nil || !progress.Running() { // an error means that this node doesn't lead, or has no majority
		return idlePause
	}
	return min(max(pauseFactor*busy, minPause), maxPause)
}

// isDue reports whether the time has come for the comparison after the last one.
func (c *Comparer) isDue(last *metastate.Comparison) bool {
	rest := restAfterOK
	if last.HasMismatch() || last.HasUnchecked() {
		rest = restAfterFinding
	}
	// The end is in the future if a clock was wrong.
	age := c.opt.Clock.Now().Sub(time.UnixMilli(last.FinishedAt)).Abs()
	return !last.Running() && age >= rest
}

// Verify advances the comparison quickly for a few seconds, and returns its progress. With restart, it first starts a
// new comparison. If the calls end before the comparison, it continues in the background.
func (c *Comparer) Verify(ctx context.Context, restart bool) (*metastate.Comparison, error) {
	meta := c.opt.Metadata
	if err := meta.CheckLease(); err != nil {
		return nil, err
	}
	return peer.AtLeader(ctx, meta.Peers, meta, func() (*metastate.Comparison, error) { return c.verifyHere(ctx, restart) },
		peer.MethodVerify, func() []byte { return fmt.Append(nil, restart) }, peer.ReadJSON[metastate.Comparison])
}

// verifyHere is Verify at the leader. It pauses for as long as the nodes read, because they also serve requests.
func (c *Comparer) verifyHere(ctx context.Context, restart bool) (*metastate.Comparison, error) {
	ctx, cancel := context.WithTimeout(ctx, verifyFor)
	defer cancel()

	for {
		progress, busy, err := c.advance(func(last *metastate.Comparison) bool { return restart || last.StartedAt == 0 })
		if err != nil || !progress.Running() || !sleep.For(ctx, busy) {
			return progress, err
		}
		restart = false
	}
}

// advance starts a new comparison if shouldStart says so, or else takes a step of the one in progress. It returns the
// progress, and how long the slowest node has read.
func (c *Comparer) advance(shouldStart func(last *metastate.Comparison) bool) (*metastate.Comparison, time.Duration, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	meta := c.opt.Metadata
	if c.ctx.Err() != nil || !meta.Leads() || c.opt.Partitions.Complete() == nil {
		return nil, 0, peer.ErrNoLeader
	}
	if term := meta.Raft().Term(); c.current == nil || term != c.term {
		c.term = term
		c.current = meta.Comparison().Clone()
		c.tries = 0
	}

	var busy time.Duration
	switch {
	case shouldStart(c.current):
		c.start()
	case c.current.Running():
		busy = c.step()
	default:
		return c.current.Clone(), 0, nil
	}

	if err := c.saveIfDue(); err != nil {
		c.current = nil // the next step continues the stored comparison
		return nil, 0, err
	}
	return c.current.Clone(), busy, nil
}

// start replaces the current comparison with a new one, which inherits the known mismatches.
func (c *Comparer) start() {
	known := map[uint32][][]string{}
	for _, g := range c.current.Groups {
		known[g.Group] = g.Mismatch
	}
	groups := []uint32{uint32(metadata.GroupID)}
	for _, p := range c.opt.Partitions.Started() {
		groups = append(groups, uint32(p.ID))
	}

	c.current = &metastate.Comparison{StartedAt: c.opt.Clock.Now().UnixMilli()}
	for _, id := range groups {
		c.current.Groups = append(c.current.Groups, metastate.GroupComparison{Group: id, Mismatch: known[id]})
	}
	for _, n := range c.opt.Metadata.Members.All() {
		c.current.Disks = append(c.current.Disks, metastate.DiskCheck{Node: n.ID})
	}
	c.tries = 0
	c.saveAfterStep()
}

func (c *Comparer) saveAfterStep() { c.saveAt = time.Time{} }

func (c *Comparer) saveIfDue() error {
	if c.ctx.Err() != nil || c.opt.Metadata.Raft().Term() != c.term {
		return peer.ErrNoLeader
	}
	if time.Now().Before(c.saveAt) {
		return nil
	}

	ctx, cancel := context.WithTimeout(c.ctx, saveTimeout)
	defer cancel()
	c.saveAt = time.Now().Add(saveEvery)
	return c.opt.Metadata.SaveComparison(ctx, c.current)
}
