package stream

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

var endQuery = query.Define("feed.end", func(s query.Source, _ struct{}) (partitionstate.FeedPosition, error) {
	status, err := partitionstate.LoadStatus(s)
	return status.FeedEnd(), err
})

// cursorOf returns the results of endQuery as a cursor.
func cursorOf(ends query.Results[partitionstate.FeedPosition]) cursor {
	c := make(cursor, ends.Count)
	for _, part := range ends.Parts {
		c[part.Partition] = part.Value
	}
	return c
}

// feedArgs selects the next page of each partition's feed.
type feedArgs struct {
	After   cursor
	To      cursor // nil: the end
	Parts   int    // see partitionstate.FeedFilter
	Tenants map[uint32]bool
	Kind    Kind   // 0: any
	Webhook uint32 // of the attempts; 0: any
}

// filter lets the feed skip records that no stream wants.
func (a *feedArgs) filter(webhooks *registry.Registry) partitionstate.FeedFilter {
	return partitionstate.FeedFilter{
		Parts:  a.Parts,
		Tenant: func(tenant uint32) bool { return a.Tenants[tenant] && a.Kind != KindAttempt },
		Webhook: func(webhook uint32) bool {
			if a.Kind == KindEvent || a.Webhook != 0 && a.Webhook != webhook {
				return false
			}
			w := webhooks.Webhook(webhook)
			return w == nil || a.Tenants[w.Tenant]
		},
	}
}

// feedPage is a page of a partition's feed.
type feedPage struct {
	Records []record
	Events  map[uint64]*relay.Event // by sequence, so that an event travels once for all its attempts
	Reached partitionstate.FeedPosition
	More    bool
	Error   string // the page has no records, and the other partitions go on
}

// record is a record of the feed with the details of its attempt. Only feedPage.all sets its event.
type record struct {
	partitionstate.FeedRecord
	Details []byte
}

// all yields the records with their events.
func (p *feedPage) all(yield func(*record) bool) {
	for i := range p.Records {
		r := &p.Records[i]
		if r.Attempt == nil {
			r.Event = p.Events[r.Sequence]
		} else if !r.Attempt.Test {
			r.Event = p.Events[r.Attempt.Sequence]
		}

		if !yield(r) {
			return
		}
	}
}

// feedQuery returns nil if the replica has nothing new. It may also have less than the one that has answered before.
var feedQuery = query.Define("feed", func(s query.Source, args *feedArgs) (*feedPage, error) {
	page, err := readPage(s, args)
	if _, replicaIsGone := relay.AsError(err); err == nil || replicaIsGone || args.To != nil {
		return page, err
	}
	return &feedPage{Reached: args.After.of(s.Index()), Error: err.Error()}, nil
})

func readPage(s query.Source, args *feedArgs) (*feedPage, error) {
	status, err := partitionstate.LoadStatus(s)
	after := args.After.of(s.Index())
	to := status.FeedEnd()
	if args.To != nil {
		to = args.To.of(s.Index())
	}
	if err != nil || after == to || !(cursor{after, to}).within(cursor{to, status.FeedEnd()}) {
		return nil, err
	}

	steps, reached, err := partitionstate.ReadFeed(s, after, to, pageSteps, args.filter(s.Registry()))
	if err != nil {
		return nil, err
	}

	page := &feedPage{
		Records: make([]record, len(steps)),
		Events:  map[uint64]*relay.Event{},
		Reached: reached,
		More:    reached != to,
	}
	proofs := partitionstate.NewProofReader(s)
	for i, step := range steps {
		r := &page.Records[i]
		r.FeedPosition = step.FeedPosition
		r.Attempt = step.Attempt
		if step.Event != nil {
			page.Events[step.Event.Sequence] = step.Event
		}

		if step.Attempt == nil {
			continue
		}

		step.Attempt.Proof, err = proofs.Load(step.Attempt.LogIndex)
		if err != nil {
			return nil, err
		}
		if step.Attempt.HasDetails {
			r.Details, err = partitionstate.LoadDetails(s, step.Attempt.LogIndex)
			if err != nil {
				return nil, err
			}
		}
	}
	return page, nil
}
