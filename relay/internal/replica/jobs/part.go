package jobs

import (
	"context"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// readsPerTurn limits how much of a job is read before other jobs get their turn. Reading through many events can take
// minutes.
const readsPerTurn = 20

// part is one partition's part of a job. Every new leader rebuilds it from the state.
type part struct {
	partition *partition.Partition
	job       *relay.ReplayJob
	rules     rules // with which it was built

	survey *resend.Survey
	hold   resend.Hold    // as the next step will leave it
	reader *resend.Reader // nil until the first step
	picks  []resend.Pick  // that were read and not taken yet
	ahead  *resend.Reader // nil until waitingAhead
}

func (j *Jobs) newPart(
	ctx context.Context, p *partition.Partition, job *relay.ReplayJob, row *partitionstate.JobProgressRow,
) (*part, error) {
	rules := j.rulesOf(job)
	if rules.InOrder && !rules.OnlySends {
		p.SetHold(job.Number, nil) // the keys are not known yet
	} else {
		p.SetHold(job.Number, &resend.Hold{})
	}

	opt, err := optionsIn(p, p.Reader(), j.registry, job)
	if err != nil {
		return nil, err
	}
	bySet, err := j.readOrders(ctx, job, p.Set)
	if err != nil {
		return nil, err
	}

	opt.InOrder = rules.InOrder
	opt.OnlySends = rules.OnlySends
	opt.Order = bySet[p.Set]
	opt.Resumed = row.Done > 0
	if !job.AllWebhooks { // the cursor of such a job only numbers its steps
		opt.Done = row.Cursor
	}

	survey := resend.NewSurvey(opt)
	survey.Complete = row.Counted && !opt.InOrder
	return &part{partition: p, job: job, rules: rules, survey: survey}, nil
}

// continueSurvey reads the part ahead for one turn.
func (p *part) continueSurvey() error {
	for range readsPerTurn {
		if err := p.survey.Continue(p.partition.Reader()); err != nil {
			return err
		}
		if p.survey.Complete {
			break
		}
	}

	if p.survey.Hold != nil {
		p.hold = *p.survey.Hold
		p.publishHold()
	}
	return nil
}

func (p *part) publishHold() {
	hold := p.hold
	hold.Deferred = maps.Clone(hold.Deferred)
	p.partition.SetHold(p.job.Number, &hold)
}

// fill reads until there are picks, nothing is left, or the turn is over.
func (p *part) fill() (err error) {
	for range readsPerTurn {
		if len(p.picks) > 0 || p.reader.Complete || err != nil {
			break
		}
		p.picks, err = p.reader.Read(p.partition.Reader())
	}
	return err
}

// take returns the picks of the next step. Of those that cause a request, there are at most limit. hasRoom is false if
// the job must wait until an owner has fewer pending deliveries.
func (p *part) take(limit int) (taken []resend.Pick, hasRoom bool, err error) {
	if p.reader.Complete && len(p.picks) == 0 && len(p.hold.Deferred) > 0 {
		p.returnToDeferred()
	}

	results, err := partitionstate.LoadJobResults(p.partition.Reader(), p.job.Number)
	if err == nil {
		err = p.fill()
	}
	if err != nil {
		return nil, false, err
	}

	queued := 0 // the webhooks of a step may have the same owner
	for ; len(p.picks) > 0; p.picks = p.picks[1:] {
		pick := p.picks[0]
		if _, deferred := p.hold.Deferred[pick.Webhook]; deferred {
			continue
		}

		needsRoom := pick.Action == resend.Send || pick.Action == resend.Repeat
		isFull := needsRoom && queued >= p.room(pick.Webhook, results.Waiting)
		if isFull && queued == 0 && p.job.AllWebhooks { // it must not delay the other owners
			p.deferWebhook(pick)
			continue
		}
		if isFull || limit == 0 || len(taken) == maxPerStep {
			p.hold.Passed = pick.Sequence - 1
			return taken, len(taken) > 0, nil
		}

		taken = append(taken, pick)
		if needsRoom {
			queued++
		}
		if pick.Action != resend.Replace {
			limit--
		}
	}

	p.hold.Passed = max(p.hold.Passed, p.reader.Through)
	onlyDeferredLeft := p.reader.Complete && len(p.hold.Deferred) > 0
	return taken, len(taken) > 0 || !onlyDeferredLeft, nil
}

func (p *part) deferWebhook(next resend.Pick) {
	if p.hold.Deferred == nil {
		p.hold.Deferred = map[uint32]uint64{}
	}
	p.hold.Deferred[next.Webhook] = next.Sequence - 1
}

// returnToDeferred reads the part again for the webhooks that had no room.
func (p *part) returnToDeferred() {
	opt := p.survey.Options
	opt.Webhooks = slices.Sorted(maps.Keys(p.hold.Deferred))
	opt.Resumed = true

	p.reader = resend.NewReader(opt)
	p.hold.Passed = 0
	p.hold.Deferred = nil
	p.hold.Webhooks = opt.Webhooks
}

// ended reports whether all picks were taken.
func (p *part) ended() bool { return p.reader.Complete && len(p.picks)+len(p.hold.Deferred) == 0 }

const (
	// maxWaiting limits the deliveries that a job has waiting in one partition, if it can be as large as the whole
	// retention. It then follows the receiver's pace, and leaves at least half of the owner's room to new events.
	maxWaiting = 1000
	// minWaiting is how many deliveries a job may always have waiting while it holds ordering keys. Their new events
	// could otherwise take all room, and wait for the job permanently.
	minWaiting = 100
)

// room returns how many deliveries of a webhook the next step may queue. waiting is the number of those that it has.
func (p *part) room(webhook uint32, waiting int) int {
	free := p.partition.Counts.RoomForJob(webhook)
	if free <= 0 && len(p.hold.Last) > 0 {
		pending := p.partition.Counts.Deliveries(relay.WebhookSet{Ordinals: []uint32{webhook}})[webhook].Pending
		return min(pending, minWaiting-waiting)
	}

	if p.job.Delivered || p.job.Past {
		return min(free, min(maxWaiting, (free+waiting+1)/2)-waiting)
	}
	return free
}

// waitingFor returns the events whose waiting deliveries become due with a step, ascending, by webhook. These are the
// selected ones, and retries that the resent events of their key would wait for.
func (p *part) waitingFor(picks []resend.Pick, hasRoom bool) (_ map[uint32][]uint64, err error) {
	if !hasRoom && p.job.Waiting && p.partition.Counts.RoomForJob(p.job.Webhook) == 0 {
		picks, err = p.waitingAhead() // only their end makes room for the others
	}

	waiting := map[uint32][]uint64{}
	for _, pick := range picks {
		if pick.Action == resend.TryNow {
			waiting[pick.Webhook] = append(waiting[pick.Webhook], pick.Sequence)
		}
		if pick.FirstOfGroup == 0 {
			continue
		}

		first, err := partitionstate.ReadOrderingGroup(p.partition.Reader(), pick.Webhook, pick.FirstOfGroup, 1)
		if err != nil {
			return nil, err
		}
		if len(first) > 0 && first[0].Sequence < pick.Sequence && first[0].State == relay.Retrying {
			waiting[pick.Webhook] = append(waiting[pick.Webhook], first[0].Sequence)
		}
	}

	for _, sequences := range waiting {
		slices.Sort(sequences)
	}
	return waiting, err
}

// waitingAhead returns picks with further waiting events of the job, whatever its steps have reached.
func (p *part) waitingAhead() (picks []resend.Pick, err error) {
	if p.ahead == nil {
		opt := p.survey.Options
		opt.InOrder = false
		p.ahead = resend.NewReader(opt)
	}

	waits := func(pick resend.Pick) bool { return pick.Action == resend.TryNow }
	for range readsPerTurn {
		if p.ahead.Complete || err != nil || slices.ContainsFunc(picks, waits) {
			break
		}
		picks, err = p.ahead.Read(p.partition.Reader())
	}
	return picks, err
}

// stepOf returns the command that does what picks say.
func (p *part) stepOf(picks []resend.Pick, row *partitionstate.JobProgressRow) *partitionstate.JobStep {
	j := p.job
	webhooks := p.survey.Options.Registry
	resendsSettled := j.Kind == relay.JobResend && (j.Delivered || j.Customer == "")
	replaysSettled := j.Dismissed || j.Failures != nil

	c := &partitionstate.JobStep{By: j.StartedBy}
	if w := webhooks.Webhook(j.Webhook); w != nil && !j.AllWebhooks {
		c.DelayMS = w.DelayMS
	}

	c.AdvanceJob = partitionstate.AdvanceJob{
		Job:          j.Number,
		Webhook:      j.Webhook,
		Revision:     webhooks.ReplayRevision(j.Webhook, j.AsAccepted),
		Resend:       j.Kind == relay.JobResend,
		From:         row.Cursor,
		To:           p.hold.Passed,
		End:          p.ended(),
		CountResults: true,
		Settled:      resendsSettled || replaysSettled,
	}
	if j.AllWebhooks {
		c.To = row.Cursor + 1
	}

	for _, pick := range picks {
		d := partitionstate.JobDelivery{Webhook: pick.Webhook, Revision: c.Revision, Sequence: pick.Sequence}
		if j.AllWebhooks {
			d.Revision = webhooks.ReplayRevision(pick.Webhook, j.AsAccepted)
		}

		switch {
		case pick.Action == resend.Skip:
			c.Skips = append(c.Skips, pick.Sequence)
		case pick.Action == resend.Repeat:
			c.Repeats = append(c.Repeats, d)
		case j.AllWebhooks:
			c.Deliveries = append(c.Deliveries, d)
		default:
			c.Sequences = append(c.Sequences, pick.Sequence)
		}

		if pick.Action == resend.Replace {
			replacement := partitionstate.Replacement{DeliveryKey: pick.DeliveryKey, EventID: pick.ReplacedBy}
			c.Replaced = append(c.Replaced, replacement)
		}
	}
	return c
}
