package flows

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// offFinder follows the new events of all partitions, and reports those that a webhook skips because somebody has
// switched it off. Like unmatchedFinder, it reads only a sample under a high load.
type offFinder struct {
	Options
	after  map[int]uint64
	missed map[uint32]missed // by webhook
}

// missed counts the events that a webhook has skipped since it was last switched off.
type missed struct {
	matches
	countFrom int64 // unix ms; earlier events are from before that, or were counted by an earlier leader
}

func (f *offFinder) update(ctx context.Context, open *silences) error {
	for key, row := range open.off {
		if w := f.Registry.Webhook(key.Webhook); w == nil || offSince(w) == 0 || offSince(w) > row.Since {
			open.end(row)
		}
	}

	off := f.switchedOff(open)
	if err := f.readNewEvents(ctx, off); err != nil {
		return err
	}

	for _, w := range off {
		if m := f.missed[w.Ordinal]; m.Unmatched > 0 {
			count(open, concern.Silence{Kind: concern.SilenceOff, Tenant: w.Tenant, Webhook: w.Ordinal}, m.matches)
		}
	}
	return open.store(ctx)
}

// switchedOff returns the webhooks that are off, and keeps only their counts.
func (f *offFinder) switchedOff(open *silences) (off []*relay.Webhook) {
	before := f.missed
	f.missed = map[uint32]missed{}

	for _, tenant := range f.Registry.Tenants() {
		for _, ordinal := range f.Registry.SwitchedOff(tenant) {
			w := f.Registry.Webhook(ordinal)
			if w == nil || offSince(w) == 0 {
				continue
			}

			m := before[ordinal]
			if m.countFrom < offSince(w) {
				row := open.off[flow{owner: owner{tenant, ordinal}}]
				m = missed{matches{Unmatched: row.Count, First: row.Since, Last: row.Last}, max(offSince(w), row.Last+1)}
			}
			f.missed[ordinal] = m
			off = append(off, w)
		}
	}
	return off
}

// offSince returns since when a webhook has been switched off, in unix ms, or 0 if it is on.
func offSince(w *relay.Webhook) (since int64) {
	for _, s := range slices.Backward(w.Subscriptions()) {
		if !s.Off {
			break
		}
		since = s.Since
	}
	return since
}

func (f *offFinder) readNewEvents(ctx context.Context, off []*relay.Webhook) error {
	if len(off) == 0 {
		return nil
	}

	args := offArgs{After: f.after, Since: map[uint32]int64{}}
	for _, w := range off {
		args.Since[w.Ordinal] = f.missed[w.Ordinal].countFrom
	}
	results, err := offQuery.Complete(ctx, f.Partitions, args)
	if err != nil {
		return err
	}

	f.after = map[int]uint64{}
	for _, part := range results.Parts {
		f.after[part.Partition] = part.Value.Newest
		for webhook, found := range part.Value.ByWebhook {
			m := f.missed[webhook]
			m.matches = m.plus(found)
			f.missed[webhook] = m
		}
	}
	return nil
}

type offArgs struct {
	After map[int]uint64   // the last sequence that was read, by partition
	Since map[uint32]int64 // unix ms, by webhook
}

type offPart struct {
	Newest    uint64
	ByWebhook map[uint32]matches
}

var offQuery = query.Define("flows.off", func(s query.Source, args offArgs) (_ offPart, err error) {
	byTenant := map[uint32][]*relay.Webhook{}
	for ordinal := range args.Since {
		if w := s.Registry().Webhook(ordinal); w != nil {
			byTenant[w.Tenant] = append(byTenant[w.Tenant], w)
		}
	}

	part := offPart{Newest: args.After[s.Index()], ByWebhook: map[uint32]matches{}}
	for e := range partitionstate.EventsAfter(s, part.Newest, matchBudget, &err) {
		part.Newest = max(part.Newest, e.Sequence)

		for _, w := range byTenant[e.Tenant] {
			skipped := e.AcceptedAt >= args.Since[w.Ordinal] && !e.HasTarget(w.Ordinal)
			if skipped && registry.Matches(w, e.Type, e.Channels, e.Customer) {
				one := matches{Unmatched: 1, First: e.AcceptedAt, Last: e.AcceptedAt}
				part.ByWebhook[w.Ordinal] = part.ByWebhook[w.Ordinal].plus(one)
			}
		}
	}
	return part, err
})
