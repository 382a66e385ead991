package partition

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
)

const (
	unsentInterval = time.Second
	lateInterval   = 5 * time.Second
	// surveyTime is how long all partitions together read in one round. The rest waits for the next round.
	surveyTime = 250 * time.Millisecond
)

// survey finds the unsent events and the late deliveries of the local replica, until the partition stops. So requests
// read nothing for these figures, and every replica has them when it becomes the leader.
func (p *Partition) survey() {
	stopWatching := p.opt.Registry.Watch(p.Counts.WebhookChanged)
	defer stopWatching()

	unsent := time.NewTicker(unsentInterval)
	defer unsent.Stop()
	late := time.NewTicker(lateInterval)
	defer late.Stop()

	for failing := false; ; {
		var err error
		select {
		case <-p.stop:
			return
		case <-unsent.C:
			err = p.Counts.CountUnsent(p.localReader(), p.surveyDeadline())
			p.passOnDeletedUnsent()
		case <-late.C:
			err = p.Counts.FindLate(p.localReader(), p.surveyDeadline())
		}

		if err != nil && !failing && !p.released.Load() {
			p.opt.Logger.Warn("failed to look for unsent events and late deliveries", "partition", p.ID, "error", err)
		}
		failing = err != nil
	}
}

// DeletedUnsent returns the deletions of unsent events in the partitions that this node leads. retention.Keeper
// receives and reports them.
func (p *Partitions) DeletedUnsent() <-chan counts.DeletedUnsent { return p.deletedUnsent }

// passOnDeletedUnsent discards the deletions on a follower, because every replica finds the same ones.
func (p *Partition) passOnDeletedUnsent() {
	for _, deleted := range p.Counts.TakeDeletedUnsent() {
		if !p.Leads() {
			return
		}

		select {
		case p.partitions.deletedUnsent <- deleted:
		case <-p.stop:
		}
	}
}

func (p *Partition) surveyDeadline() time.Time {
	partitions := max(1, len(p.partitions.All()))
	return time.Now().Add(surveyTime / time.Duration(partitions))
}
