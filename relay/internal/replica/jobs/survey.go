package jobs

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// This file reads jobs ahead in other partitions: for dry runs, and for keys with events in several partition sets.

// webhooksOf returns the webhooks of a job, ascending.
func webhooksOf(r *registry.Registry, job *relay.ReplayJob) []uint32 {
	if !job.AllWebhooks {
		return []uint32{job.Webhook}
	}

	return slices.DeleteFunc(r.OfTenant(job.Tenant).Ordinals, func(webhook uint32) bool {
		return slices.ContainsFunc(job.LeftOut, func(out relay.LeftOut) bool {
			_, found := slices.BinarySearch(out.Webhooks, webhook)
			return found
		})
	})
}

// anyWebhook reports whether one of the webhooks of a job has a property.
func (j *Jobs) anyWebhook(job *relay.ReplayJob, has func(*relay.Webhook) bool) bool {
	return slices.ContainsFunc(webhooksOf(j.registry, job), func(ordinal uint32) bool {
		w := j.registry.Webhook(ordinal)
		return w != nil && has(w)
	})
}

// HasOrderedWebhooks reports whether a job sends events to an ordered webhook.
func (j *Jobs) HasOrderedWebhooks(job *relay.ReplayJob) bool {
	return job.Kind != relay.JobSkip && j.anyWebhook(job, func(w *relay.Webhook) bool { return w.Ordered })
}

// rules are the settings on which the picks of a job depend.
type rules struct {
	InOrder, OnlySends bool // see resend.Options
	LatestOnly         bool
	Revision           uint32 // of the plugins, which decide what a customer may resend
}

func (j *Jobs) rulesOf(job *relay.ReplayJob) rules {
	r := rules{
		InOrder:   resend.KeepsOrder(job) && j.HasOrderedWebhooks(job),
		OnlySends: !j.meta.FormatActive(state.Format12),
	}

	r.LatestOnly = r.InOrder && j.anyWebhook(job, func(w *relay.Webhook) bool { return w.LatestOnly != nil })
	if job.Customer != "" {
		r.Revision = j.registry.Revision(job.Webhook)
	}
	return r
}

// optionsIn returns the options for reading a job in a partition. If it has not begun there, it covers everything that
// is stored now.
func optionsIn(
	p *partition.Partition, r state.Reader, webhooks *registry.Registry, job *relay.ReplayJob,
) (resend.Options, error) {
	opt := resend.Options{
		Registry: webhooks,
		IsUnsent: p.Counts.IsUnsent,
		Job:      job,
		Webhooks: webhooksOf(webhooks, job),
		Set:      p.Set,
	}

	if job.RestoresSince != 0 {
		_, logIndex, ok, err := partitionstate.SeekTime(r, job.RestoresSince)
		if err != nil {
			return opt, err
		}

		opt.RestoresFrom = math.MaxUint64
		if ok {
			opt.RestoresFrom = logIndex
		}
	}

	row, err := partitionstate.LoadJobProgress(r, job.Number)
	if err != nil {
		return opt, err
	}
	if row != nil {
		opt.Bound = row.Bound
		opt.Last = row.Last
		return opt, nil
	}

	status, err := partitionstate.LoadStatus(r)
	opt.Bound = status.LastAttempt
	opt.Last = status.Sequence
	return opt, err
}

// orders has a resend.Order for each partition set.
type orders map[uint32]resend.Order

// readOrders returns what the partitions of each set up to a last one must know of the other sets.
func (j *Jobs) readOrders(ctx context.Context, job *relay.ReplayJob, lastSet uint32) (orders, error) {
	all := j.partitions.Started()
	rules := j.rulesOf(job)
	isOneSet := len(all) == 0 || all[0].Set == max(lastSet, all[len(all)-1].Set) // lastSet may not have started yet
	if isOneSet || !rules.InOrder || rules.OnlySends {
		return nil, nil
	}

	// All partitions must agree on what is replaced, or one would send an event whose key another doesn't hold. So only
	// the events that the job covers count, and not those of partitions that are newer than it.
	if job.Number != 0 {
		all = slices.DeleteFunc(slices.Clone(all), func(p *partition.Partition) bool { return !j.hasPart(p, job) })
	}

	// The first round finds the subjects that the job selects, and the second their newest events in all sets.
	known := resend.Order{}.Clone()
	for round := 0; round < 2 && rules.LatestOnly; round++ {
		found, err := j.readOrder(ctx, all, job, known)
		if err != nil {
			return nil, err
		}
		for _, order := range found {
			known.AddNewest(order, j.registry)
		}
	}

	older := slices.DeleteFunc(slices.Clone(all), func(p *partition.Partition) bool { return p.Set >= lastSet })
	found, err := j.readOrder(ctx, older, job, known)
	if err != nil {
		return nil, err
	}

	bySet := orders{}
	for i, p := range older {
		if _, ok := bySet[p.Set]; !ok {
			bySet[p.Set] = known.Clone()
		}
		known.AddResent(found[i])
	}
	bySet[lastSet] = known
	return bySet, nil
}

// readOrder returns what each of some partitions adds to an order.
func (j *Jobs) readOrder(
	ctx context.Context, partitions []*partition.Partition, job *relay.ReplayJob, known resend.Order,
) (found []resend.Order, err error) {
	read := func(args orderRead, indexes ...int) ([]query.Part[orderRead], error) {
		results, err := orderQuery.In(ctx, j.events, args, query.Scope{Partitions: indexes, Wait: query.FullWait})
		if len(results.Warnings) > 0 || len(results.Parts) < len(indexes) {
			return nil, cmp.Or[error](err, query.ErrIncomplete)
		}
		return results.Parts, err
	}

	indexes := []int{}
	for _, p := range partitions {
		indexes = append(indexes, p.Index)
	}

	parts, err := read(orderRead{Job: job, Order: known}, indexes...)
	for _, part := range parts {
		for !part.Value.Complete {
			more, err := read(part.Value, part.Partition)
			if err != nil {
				return nil, err
			}
			part = more[0]
		}
		found = append(found, part.Value.Order)
	}
	return found, err
}

// orderRead is how far orderQuery has come.
type orderRead struct {
	Job      *relay.ReplayJob
	Order    resend.Order
	Through  uint64
	Complete bool
}

var orderQuery = query.Define("jobs.order", func(s query.Source, read orderRead) (orderRead, error) {
	if read.Job.Number != 0 {
		awaitBegin(s, read.Job)
	}

	opt, err := optionsIn(partition.Of(s), s, s.Registry(), read.Job)
	opt.InOrder = true
	opt.Order = read.Order
	opt.Resumed = read.Job.Number != 0

	r := resend.NewReader(opt)
	r.Through = read.Through
	for began := time.Now(); err == nil && !r.Complete && time.Since(began) < maxQueryTime; {
		if _, err = r.Read(s); err == nil {
			err = s.Context().Err()
		}
	}
	return orderRead{read.Job, r.Order, r.Through, r.Complete}, err
})

// awaitBegin waits a while for a job to begin in a partition, because that decides which events it covers.
func awaitBegin(s query.Source, job *relay.ReplayJob) {
	ctx, cancel := context.WithTimeout(s.Context(), query.FullWait)
	defer cancel()

	for {
		row, err := partitionstate.LoadJobProgress(s, job.Number)
		if row != nil || err != nil || !sleep.For(ctx, attemptPoll) {
			return
		}
	}
}

// maxQueryTime ends a query before its call to another node times out.
const maxQueryTime = 20 * time.Second

type countArgs struct {
	Job    *relay.ReplayJob
	Within time.Duration
	Rules  rules
	Orders orders
}

var countQuery = query.Define("jobs.count", func(s query.Source, args countArgs) (relay.JobCount, error) {
	ctx, cancel := context.WithTimeout(s.Context(), args.Within)
	defer cancel()

	opt, err := optionsIn(partition.Of(s), s, s.Registry(), args.Job)
	opt.InOrder = args.Rules.InOrder
	opt.OnlySends = args.Rules.OnlySends
	opt.Order = args.Orders[opt.Set]

	survey := resend.NewSurvey(opt)
	for err == nil && !survey.Complete && ctx.Err() == nil {
		err = survey.Continue(s)
	}

	survey.Count.TimedOut = !survey.Complete
	return survey.Count, err
})

// CountJob counts what a job would do, until the deadline of ctx.
func (j *Jobs) CountJob(ctx context.Context, job *relay.ReplayJob) (sum relay.JobCount, err error) {
	args := countArgs{Job: job, Within: maxQueryTime, Rules: j.rulesOf(job)}
	args.Orders, err = j.readOrders(ctx, job, j.meta.Members.Placement().PartitionSet)
	if ctx.Err() != nil {
		return relay.JobCount{TimedOut: true}, nil
	}
	if err != nil {
		return sum, err
	}

	if deadline, ok := ctx.Deadline(); ok {
		args.Within = min(args.Within, time.Until(deadline))
	}
	results, err := countQuery.Complete(j.ctx, j.events, args) // the partial counts come after the deadline

	for part := range results.Values {
		sum.Add(part)
	}
	return sum, err
}
