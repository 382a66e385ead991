package jobs

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// maxScansPerTurn limits how much of a job is read before other jobs get their turn. Reading through many events can
// take minutes.
const maxScansPerTurn = 20

// maxFailuresInMemory limits the failures of a job that are held in memory. If there are more, they are read again in
// batches.
const maxFailuresInMemory = 1 << 18

// part is one partition's part of a replay job. It holds the remaining events in ascending order, and is
// rebuilt from the state by every new leader.
type part struct {
	registry    *registry.Registry
	p           *partition.Partition
	job         *relay.ReplayJob
	row         *partitionstate.JobProgressRow
	readThrough uint64   // the state was read up to this sequence
	pending     []uint64 // sequences that were read and not sent yet
	complete    bool     // everything was read

	waiting  []uint64           // of the events that a resend has read last, those whose delivery waits
	byStatus relay.ResendCounts // of all events that a resend has read

	readAtRevision uint32 // of the plugins when pending was read; only in a customer's job

	ahead    *part // a further cursor; nil until waitingAhead
	counting *part // a second cursor for counting; nil until countSome
	counted  int

	queue []*webhookPart // replaces pending in a job for all webhooks; nil until takeOfAll
}

// hasPart reports whether a job includes a partition. Jobs older than the partition set do not.
func (j *Jobs) hasPart(p *partition.Partition, job *relay.ReplayJob) bool {
	placement := p.Placement()
	return placement.Epoch <= j.meta.Members.Placement().PartitionSet && placement.ActiveSince < job.Number
}

// countParts returns how many partitions a job includes. All nodes that know the job get the same number.
func (j *Jobs) countParts(job *relay.ReplayJob) (n int) {
	placed := j.meta.Members.Placement()
	for _, p := range placed.Partitions[:placed.StartedCount()] {
		if p.ActiveSince < job.Number {
			n++
		}
	}
	return n
}

// unfinishedParts returns how many parts are unfinished in older partition sets and in that of p. The older ones go
// first, because they may have events with the same ordering keys. index is the place of p among the current ones.
func (j *Jobs) unfinishedParts(p *partition.Partition, job *relay.ReplayJob) (older, current, index int) {
	placed := j.meta.Members.Placement()
	for _, q := range placed.Partitions[:placed.StartedCount()] {
		_, ended := job.PartitionProgress(int(q.Group))
		switch {
		case ended || q.ActiveSince >= job.Number:
		case q.Epoch < p.Set:
			older++
		case q.Epoch == p.Set:
			if int(q.Group) == int(p.ID) {
				index = current
			}
			current++
		}
	}
	return older, current, index
}

func newPart(
	webhooks *registry.Registry, p *partition.Partition, job *relay.ReplayJob, row *partitionstate.JobProgressRow,
) *part {
	return &part{registry: webhooks, p: p, job: job, row: row, readThrough: row.Cursor}
}

// count counts the remaining events.
func (p *part) count(ctx context.Context) (n int, err error) {
	if p.job.AllWebhooks {
		counts, err := p.countByWebhook(webhooksOf(p.registry, p.job))
		for _, count := range counts {
			n += count
		}
		return n, err
	}
	if p.job.Kind == relay.JobReplay && p.job.Failures == nil {
		failures := p.failureQuery()
		_, n, err = failures.Find(p.p.Reader(), 1)
		return n, err
	}
	for all := newPart(p.registry, p.p, p.job, p.row); !all.complete; {
		if err := ctx.Err(); err != nil {
			return n, err
		}
		all.pending = nil
		if err := all.fill(); err != nil {
			return n, err
		}
		n += len(all.pending)
		p.byStatus = all.byStatus
	}
	return n, nil
}

// countSome continues to count the remaining events, and reports whether it has finished.
func (p *part) countSome(ctx context.Context) (complete bool, err error) {
	if p.job.Kind == relay.JobReplay {
		p.counted, err = p.count(ctx)
		return true, err
	}
	if p.counting == nil {
		p.counting = newPart(p.registry, p.p, p.job, p.row)
	}
	for all, i := p.counting, 0; i < maxScansPerTurn && !all.complete && err == nil; i++ {
		all.pending = nil
		err = all.fillFromEvents()
		p.counted += len(all.pending)
	}
	return p.counting.complete, err
}

// take moves the next events into a step, at most limit. hasRoom is false if the webhook's owner has too many pending
// deliveries.
func (p *part) take(c *partitionstate.AdvanceJob, limit int) (hasRoom bool, err error) {
	room, err := p.room()
	if err != nil || room <= 0 {
		return false, err
	}

	revision := p.revision(p.job.Webhook)
	if p.job.Delivered && p.job.Customer != "" && revision != p.readAtRevision {
		p.readAgain(c.From, revision)
	}
	if err := p.fill(); err != nil {
		return false, err
	}
	switch n := min(len(p.pending), limit, room); {
	case n > 0:
		c.Sequences, c.To, p.pending = p.pending[:n], p.pending[n-1], p.pending[n:]
	case !p.complete:
		c.To = p.readThrough // no events to send up to here
	}
	c.End = len(p.pending) == 0 && p.complete
	c.Revision = revision
	return true, nil
}

// readAgain forgets the events after a sequence, because the plugins decide which of them a customer may resend.
func (p *part) readAgain(after uint64, revision uint32) {
	p.readThrough = after
	p.pending = nil
	p.complete = false
	p.readAtRevision = revision
}

// maxWaitingResends limits the deliveries that a resend of delivered events has waiting in one partition.
const maxWaitingResends = 1000

// room returns how many deliveries the next step may queue. A resend of delivered events can be as large as the whole
// retention, so it follows the receiver's pace, and leaves at least half of the owner's room to new events.
func (p *part) room() (int, error) {
	free := p.p.Counts.RoomForJob(p.job.Webhook)
	if !p.job.Delivered {
		return free, nil
	}

	results, err := partitionstate.LoadJobResults(p.p.Reader(), p.job.Number)
	allowed := min(maxWaitingResends, (free+results.Waiting+1)/2)
	return min(free, allowed-results.Waiting), err
}

// revision returns the revision of the plugin chain with which a webhook's deliveries are sent; 0: the original one.
func (p *part) revision(webhook uint32) uint32 {
	return p.registry.ReplayRevision(webhook, p.job.AsAccepted)
}

// fill reads until there are pending events, nothing is left, or maxScansPerTurn is reached.
func (p *part) fill() (err error) {
	for scans := 0; scans < maxScansPerTurn && len(p.pending) == 0 && !p.complete && err == nil; scans++ {
		switch {
		case p.job.Kind == relay.JobResend:
			err = p.fillFromEvents()
		case p.job.Failures != nil:
			err = p.fillFromFailures()
		default:
			failures := p.failureQuery()
			if p.pending, _, err = failures.Find(p.p.Reader(), maxFailuresInMemory); len(p.pending) > 0 {
				p.readThrough = p.pending[len(p.pending)-1]
			}
			p.complete = len(p.pending) < maxFailuresInMemory
		}
	}
	return err
}

func (p *part) failureQuery() partitionstate.FailureQuery {
	since, until := p.job.TimeRange()
	return partitionstate.FailureQuery{
		Webhook:   p.job.Webhook,
		After:     p.readThrough,
		Bound:     p.row.Bound,
		Since:     since,
		Until:     until,
		MatchType: p.matchesType,
		Cause:     p.job.Cause(),
		Automatic: p.job.Automatic,
		Dismissed: p.job.Dismissed,
	}
}

// matchesType reports whether the job includes events of a type.
func (p *part) matchesType(eventType string) bool {
	return p.job.Event == "" || catalogue.PatternMatches(p.job.Event, eventType)
}

// fillFromFailures reads the failures that the job lists by id.
func (p *part) fillFromFailures() error {
	p.complete = true
	for _, id := range p.job.Failures {
		f, err := partitionstate.LoadFailure(p.p.Reader(), p.job.Webhook, id)
		if err != nil {
			return err
		}
		replayable := f != nil && (f.State == relay.Dead || f.ResentAutomatically())
		if replayable && f.QueueIndex <= p.row.Bound && f.Sequence > p.readThrough {
			p.pending = append(p.pending, f.Sequence)
		}
	}
	slices.Sort(p.pending)
	p.pending = slices.Compact(p.pending)
	return nil
}
