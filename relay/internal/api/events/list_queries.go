package events

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// eventFilter selects the events of a list.
type eventFilter struct {
	partitionstate.Search
	Window web.Window
	Status string
	Viewer string // the customer who has sent the request; "": the tenant

	Summary   string // replaces Status
	SummaryAt uint32 // the webhook whose summary counts; 0: any
}

func (f *eventFilter) isSearch() bool { return f.Text != "" || f.Reference != nil || f.Viewer != "" }

// passes reports whether one of an event's deliveries has the requested status. If a webhook is requested, only its
// delivery counts.
func (f *eventFilter) passes(webhooks *registry.Registry, e *relay.Event, deliveries []partitionstate.Delivery) bool {
	if f.Summary != "" {
		return f.hasSummary(webhooks, e, deliveries)
	}
	if f.Status == "" {
		return true
	}
	return slices.ContainsFunc(deliveries, func(d partitionstate.Delivery) bool {
		return (f.Webhook == 0 || d.Webhook == f.Webhook) && displayState(webhooks, d).String() == f.Status
	})
}

// listed is an event that passes a filter.
type listed struct {
	Sequence   uint64
	AcceptedAt int64
	Matched    int
	Deliveries []partitionstate.Delivery // at most shownDeliveries
}

type listPart struct {
	Page            web.Rows[listed]
	NewestUnindexed int64 // see partitionstate.Search.NewestUnindexed
}

var listQuery = query.Define("events", func(s query.Source, f *eventFilter) (part listPart, err error) {
	page := &part.Page
	page.Rest, err = f.Run(s, f.Window.Before(s.Index()), func(e *relay.Event, all []partitionstate.Delivery) bool {
		if f.Viewer != "" {
			all = customerDeliveries(s.Registry(), f.Viewer, e, all)
			if len(all) == 0 {
				return true // a page that ended here would reveal the event and its time
			}
		}
		if len(page.Rows) == f.Window.Limit {
			return false
		}

		if f.passes(s.Registry(), e, all) {
			page.Rows = append(page.Rows, listed{e.Sequence, e.AcceptedAt, len(all), all[:min(len(all), shownDeliveries)]})
		}
		return true
	})

	if err == nil && page.Rest != 0 && f.isSearch() {
		page.RestAt, err = partitionstate.AcceptedBelow(s, page.Rest)
		if page.RestAt == 0 {
			page.Rest = 0
		}
	}
	if err == nil && f.Reference != nil {
		part.NewestUnindexed, err = f.NewestUnindexed(s)
	}
	return part, err
})

type listedKey struct {
	Sequence uint64
	CodesOf  []uint32 // webhooks
	BodiesOf []uint32 `json:",omitempty"` // webhooks whose last attempts are wanted, if plugins may have handled them
}

type listedEvent struct {
	Event *relay.Event
	Codes map[uint32]int             // of the last attempts, by webhook
	Last  map[uint32]attempts.Logged `json:",omitempty"` // see listedKey.BodiesOf
}

var listedLoader = query.DefineLoader("events.listed", func(s query.Source, key listedKey) (listedEvent, int, error) {
	e, err := partitionstate.LoadEvent(s, key.Sequence)
	if e == nil || err != nil {
		return listedEvent{}, 0, err
	}

	codes, err := lastCodes(s, key)
	if err != nil {
		return listedEvent{}, 0, err
	}

	withPlugins := slices.DeleteFunc(slices.Clone(key.BodiesOf), func(webhook uint32) bool {
		w := s.Registry().Webhook(webhook)
		return w == nil || !attempts.HasOrHadPlugins(s.Registry(), w, e)
	})
	last, size, err := attempts.LoadLastSent(s, key.Sequence, withPlugins)
	return listedEvent{e, codes, last}, eventtypes.SizeOf(e) + size, err
})

func lastCodes(s query.Source, key listedKey) (map[uint32]int, error) {
	if len(key.CodesOf) == 0 {
		return nil, nil
	}
	newest, err := partitionstate.LatestDetails(s, key.Sequence)
	if err != nil {
		return nil, err
	}

	last, err := partitionstate.LastAttempts(s, key.Sequence, newest, key.CodesOf, nil)
	codes := map[uint32]int{}
	for webhook, a := range last {
		codes[webhook] = a.StatusCode
	}
	return codes, err
}
