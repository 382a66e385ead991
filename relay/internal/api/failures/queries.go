package failures

import (
	"slices"
	"sort"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

type listArgs struct {
	Filter failureFilter
	Window web.Window
}

// listed is a failure in a list.
type listed struct {
	relay.Failure
	// Delivery is the state of the delivery if a resend has ended the failure. Failure.State is then always Succeeded.
	Delivery relay.State `json:",omitempty"`
}

var listQuery = query.Define("failures", func(s query.Source, args listArgs) (web.Rows[listed], error) {
	found, rest, err := args.Filter.newest(s, args.Window.Before(s.Index()), args.Window.Limit)
	page := web.Rows[listed]{Rest: rest}
	for _, f := range found {
		row := listed{Failure: f}
		if f.State == relay.Succeeded {
			e := &relay.Event{Sequence: f.Sequence, Targets: []relay.Target{{Webhook: f.Webhook}}}
			deliveries, err := partitionstate.Deliveries(s, e)
			if err != nil {
				return page, err
			}
			row.Delivery = deliveries[0].State
		}
		page.Rows = append(page.Rows, row)
	}
	return page, err
})

// newest returns at most limit failures in a partition that pass the filter, newest first. It begins
// below the position before, or at the newest failure if before is 0. If rows are left, they are below rest.
func (f *failureFilter) newest(reader state.Reader, before uint64, limit int) (rows []relay.Failure, rest uint64, err error) {
	// No two failures of a partition have the same position, also if their webhooks differ.
	indexOf := func(position uint64) int {
		return sort.Search(len(rows), func(i int) bool { return rows[i].QueueIndex < position })
	}
	rest, err = partitionstate.ScanFailures(reader, f.Webhooks, before, f.Until, web.ScanLimit, func(x *relay.Failure) bool {
		i := indexOf(x.QueueIndex)
		if i <= limit && f.passes(x) {
			rows = slices.Insert(rows[:min(limit, len(rows))], i, *x) // one more than limit shows that rows are left
		}
		return i <= limit
	})
	if len(rows) > limit {
		rest = max(rest, rows[limit].QueueIndex+1)
	}
	return rows[:indexOf(rest)], rest, err
}

// failureGroup has the failures with the same cause.
type failureGroup struct {
	Count      int
	WillResend int // the part of Count that is resent automatically
	Webhooks   map[uint32]bool
	First      int64 // unix ms
	Newest     relay.Failure
	Partition  int // of Newest
}

// failureGroups has groups by their cause.
type failureGroups map[relay.FailureCause]*failureGroup

// add adds count failures of which newest is the last, and returns their group.
func (all failureGroups) add(partition int, newest *relay.Failure, count int, first int64) *failureGroup {
	cause := relay.FailureCause{ResponseCode: newest.StatusCode, Error: relay.CommonError(newest.Error)}
	g := all[cause]
	if g == nil {
		g = &failureGroup{Webhooks: map[uint32]bool{}, First: first}
		all[cause] = g
	}

	if g.Count == 0 || newest.FailedAt > g.Newest.FailedAt {
		g.Newest = *newest
		g.Partition = partition
	}
	g.Count += count
	g.First = min(g.First, first)
	return g
}

type causesArgs struct {
	Filter      failureFilter
	ForCustomer bool
}

type causesPart struct {
	Groups  failureGroups
	Partial bool
}

var causesQuery = query.Define("failures.causes", func(s query.Source, args causesArgs) (causesPart, error) {
	filter := &args.Filter
	groups := failureGroups{}
	rest, err := partitionstate.ScanFailures(s, filter.Webhooks, 0, filter.Until, web.ScanLimit, func(f *relay.Failure) bool {
		if !filter.passes(f) {
			return true
		}
		if args.ForCustomer {
			f.Error = relay.ParseAttemptError(f.Error).ForCustomer().String()
		}

		group := groups.add(s.Index(), f, 1, f.FailedAt)
		group.Webhooks[f.Webhook] = true
		if w := s.Registry().Webhook(f.Webhook); w != nil && w.AutoReplay && f.AwaitsResend() {
			group.WillResend++
		}
		return true
	})
	return causesPart{groups, rest > 1}, err
})

// dismissal selects open failures: those of one webhook that have IDs, or else all that pass Filter.
type dismissal struct {
	Filter      failureFilter
	IDs         []string // distinct
	ForCustomer bool
	CountOnly   bool
}

type dismissalPart struct {
	Count   int
	Keys    []partitionstate.DeliveryKey
	LeftOut bool // some have failed in a filter or plugin, which a customer must not hide from the sender
}

var dismissalQuery = query.Define("failures.open", func(s query.Source, d dismissal) (part dismissalPart, err error) {
	selects := func(f *relay.Failure) bool {
		if !f.Open() || !d.Filter.passes(f) {
			return false
		}
		if d.ForCustomer && relay.ParseAttemptError(f.Error).AtSender() {
			part.LeftOut = true
			return false
		}
		part.Count++
		return !d.CountOnly
	}

	if len(d.IDs) == 0 {
		part.Keys, err = partitionstate.OpenFailures(s, d.Filter.Webhooks, selects)
		return part, err
	}
	for _, id := range d.IDs {
		f, err := partitionstate.LoadFailure(s, d.Filter.Webhooks[0], id)
		if err != nil {
			return part, err
		}
		if f != nil && selects(f) {
			part.Keys = append(part.Keys, partitionstate.DeliveryKey{Sequence: f.Sequence, Webhook: f.Webhook})
		}
	}
	return part, nil
})
