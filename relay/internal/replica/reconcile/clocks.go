package reconcile

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	clockCheckEvery = time.Second
	compareEvery    = 30 // in units of clockCheckEvery
	correctEvery    = 5 * time.Second
	// correctBatch is how many events and attempt log entries one command corrects. correctLast is how many may be left
	// for the last command, since more arrive until it is applied.
	correctBatch = 4000
	correctLast  = 1000
)

// Clocks compares this machine's clock with those of the other nodes, and corrects partitions that a wrong clock has
// moved ahead.
type Clocks struct {
	*host
	status *Status
	// changed has a value after the clock has become wrong.
	changed chan struct{}
}

// watch compares this machine's clock with those of the other nodes, and immediately if it jumps. While the clock
// is wrong, other nodes lead.
func (c *Clocks) watch() {
	was := c.Clock.State()
	for n := 1; ; n++ {
		select {
		case <-cluster.AlignedTick(clockCheckEvery):
		case <-c.ctx.Done():
			return
		}
		if c.Clock.Tick() || n%compareEvery == 0 {
			_ = c.compare(c.ctx) // without a majority, the last result stays
		}
		if now := c.Clock.State(); now != was {
			was = now
			c.logClockState(now)
		}
	}
}

// logClockState logs a new state of the clock.
func (c *Clocks) logClockState(now clock.State) {
	machine, log := c.Clock, c.Logger
	switch now {
	case clock.Off:
		log.Warn("this machine's clock is wrong: this node uses the cluster's time and hands over its partitions. "+
			"Set the clock by NTP", "clock", machine.Machine().UTC(), "time", machine.Now().UTC())
		queue.Wake(c.changed)
	case clock.Disputed:
		log.Warn("no majority of the nodes has the same time: nothing is deleted by age until one has. Set their clocks by NTP")
	case clock.Unconfirmed:
		log.Warn("the clock has jumped ahead: nothing is deleted by the new time for a day. "+
			"If the time is right, run edgerelay cluster confirm-clock", "by", machine.Unconfirmed().Round(time.Second))
	case clock.Agreed:
		log.Info("this machine's clock agrees with the other nodes")
	}
}

// compare asks the voters of the metadata group for their time. It fails unless a majority answers, which is also
// needed to elect a metadata leader.
func (c *Clocks) compare(ctx context.Context) error {
	nodes := []string{c.Self.ID}
	for _, m := range c.Metadata.Raft().Members() {
		if m.Voter {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var mu sync.Mutex
	var others []time.Duration
	responded := 1
	var wg sync.WaitGroup
	for _, id := range nodes {
		if id == c.Self.ID {
			continue
		}
		wg.Go(func() {
			asked := time.Now()
			s := c.status.askStatus(ctx, id)
			if s == nil {
				return
			}
			theirs := clockOffset(s.Now, c.Clock.Now(), time.Since(asked))
			mu.Lock()
			defer mu.Unlock()
			if responded++; theirs != nil {
				others = append(others, *theirs)
			}
		})
	}
	wg.Wait()
	if responded <= len(nodes)/2 {
		return errors.New("the time of a majority of the nodes is not known yet")
	}
	c.Clock.Compare(others, len(nodes))
	return nil
}

// ConfirmClock makes all nodes trust their current time after clocks have jumped.
func (c *Cluster) ConfirmClock(ctx context.Context) error {
	if !c.Clock.Confirm() {
		return relay.Conflict(
			"the clocks of the nodes differ; synchronize them with NTP first. GET /api/cluster shows the offset of each node")
	}
	for _, node := range c.Metadata.OtherNodes() {
		if _, err := c.Metadata.Peers.Call(ctx, node, peer.MethodConfirmClock, nil); err != nil {
			return relay.TryAgain(5,
				"node "+node+" can't be reached. Confirm the time again when it is up")
		}
	}
	return nil
}

func (c *Clocks) serveConfirm(context.Context, string, []byte) ([]byte, error) {
	c.Clock.Confirm() // if its clock is disputed, it still deletes and corrects nothing
	return nil, nil
}

// correctTimes sets back the time of the partitions that this node leads if a wrong clock has moved them ahead.
func (c *Clocks) correctTimes() {
	for cluster.WaitAlignedTick(c.ctx, correctEvery) {
		ahead := false
		for _, p := range c.Partitions.All() {
			if !p.Leads() {
				continue
			}
			by, err := c.timeAhead(p)
			switch certain := c.Clock.Certain(); {
			case err != nil || by <= clock.MaxOffset:
			case certain && c.Metadata.CheckLease() == nil:
				c.Logger.Warn("corrected the time of a partition that a wrong clock had moved ahead", "partition", p.ID, "ahead", by)
				err = c.correctTime(p)
			case !certain && !c.status.timeAhead.Load():
				c.Logger.Warn("a partition is ahead of this machine's clock. If the clock is right, run edgerelay cluster confirm-clock", "partition", p.ID, "ahead", by)
				fallthrough
			default:
				ahead = !certain
			}
			if err != nil && c.ctx.Err() == nil {
				c.Logger.Debug("retrying: failed to correct the time of a partition", "partition", p.ID, "error", err)
			}
		}
		c.status.timeAhead.Store(ahead)
	}
}

// timeAhead returns how far the partition's time is ahead of the cluster's.
func (c *Clocks) timeAhead(p *partition.Partition) (time.Duration, error) {
	status, err := partitionstate.LoadStatus(p.Raft().View())
	return time.Duration(status.Stamp-c.stamp()) * time.Millisecond, err
}

func (c *Clocks) correctTime(p *partition.Partition) error {
	for {
		now := c.Clock.Now().UnixMilli() // read before the check, because the clock may jump at any moment
		if !c.Clock.Certain() {
			return errors.New("the clock has jumped again")
		}
		command, left, err := partitionstate.Ahead(p.Raft().View(), now, correctBatch)
		if err != nil {
			return err
		}
		if left <= correctLast {
			command.Last = true
			// A running dispatcher would not notice the change.
			return p.WithoutDispatcher(func() error {
				by, err := c.timeAhead(p)
				if err == nil {
					_, err = p.Propose(c.ctx, command.Encode())
				}
				if err == nil {
					p.TimeCorrected(by)
				}
				return err
			})
		}
		if _, err := p.Propose(c.ctx, command.Encode()); err != nil {
			return err
		}
	}
}
