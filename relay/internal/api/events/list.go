package events

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// eventBudget limits how many rows of a partition one request for a filtered list reads. The cursor continues after
// them.
const eventBudget = 10_000

// textBudget is eventBudget for a search in the events' data: about 15 MB.
const textBudget = 30_000

// shownDeliveries limits the deliveries of an event in a list. The field matched has their number, and GET
// /api/events/{id} returns all.
const shownDeliveries = 100

func readEventFilter(r *web.Request) (f eventFilter, err error) {
	p := web.Params{Request: r}
	f.Search = partitionstate.Search{Tenant: r.Tenant, Budget: eventBudget}
	f.Summary = p.Choice("summary", summaryDelivered, summaryWaiting, summaryFailed, summarySkipped)
	f.Status = p.DeliveryStatus("pending", "retrying", "succeeded", "failed", "filtered", "cancelled", "superseded")
	f.Open = slices.Contains([]string{"pending", "retrying", "dead"}, f.Status) // an index finds these deliveries
	f.WithRow = f.Open && f.Status != "pending"
	f.readType(&p)
	f.Customer = p.Customer()
	f.ID = p.EventID()
	if p.Err == nil {
		f.Webhook, p.Err = r.WebhookOrDeletedArg()
	}
	f.Since, f.Until = p.TimeRange()
	f.Text = p.Text()
	if f.Text != "" {
		f.Budget = textBudget
	}

	if value := p.Get("ref"); value != "" {
		p.Err = reference.CheckValue(value)
		f.Reference = &partitionstate.Reference{Value: value, Fields: r.Node.Inbound.References(r.Node.Types, r.Tenant)}
	}

	if p.Err == nil && r.Principal.Customer != "" {
		p.Err = f.limitToCustomer(r)
	}
	return f, p.Err
}

// readType reads the parameter event, which is a type or a pattern such as order.*.
func (f *eventFilter) readType(p *web.Params) {
	event := eventtypes.PatternParam(p)
	if prefix, isPattern := strings.CutSuffix(event, "*"); isPattern {
		f.TypePrefix = prefix
	} else {
		f.Type = event
	}
}

// read returns the events of each partition in a window.
func (f *eventFilter) read(c query.Cluster, window web.Window) (query.Results[web.Rows[listed]], error) {
	f.Window = window
	found, err := listQuery.All(context.Background(), c, f)

	pages := query.Results[web.Rows[listed]]{Coverage: found.Coverage}
	var unindexed int64
	for _, part := range found.Parts {
		pages.Parts = append(pages.Parts, query.Part[web.Rows[listed]]{Partition: part.Partition, Value: part.Value.Page})
		unindexed = max(unindexed, part.Value.NewestUnindexed)
	}
	if unindexed != 0 {
		pages.Warnings = append(pages.Warnings, warnUnindexed(unindexed))
	}
	return pages, err
}

// warnUnindexed warns that a search by reference may miss the events up to a time, in unix ms.
func warnUnindexed(newest int64) relay.Warning {
	until := relay.FormatTime(newest/1000 + 1)
	return relay.Warning{
		Code:  "references_missing",
		Field: "ref",
		Message: "older events, from before " + until + ", may be missing, because their type did not have its " +
			"references yet; to find them, search by text",
	}
}

// List lists the events of the tenant or of a customer, the last accepted first.
func (h Handler) List() error {
	f, err := readEventFilter(h.Request)
	if err != nil {
		return err
	}
	if f.Summary != "" {
		f.planSummary()
	}

	needs := web.OfIDs
	if f.Text != "" || f.Reference != nil {
		needs = web.OfData
	}

	var search *customerSearch
	if f.Viewer != "" && f.Reference != nil {
		bodies, stop := h.Attempts.For(h.Request).SentBodies()
		defer stop()
		search = newCustomerSearch(f.Reference, bodies)
		f.Reference = nil
	}

	lookups := maxCodeLookups
	list := web.PagedList[listed, listedKey, listedEvent]{
		Read:     func(w web.Window) (query.Results[web.Rows[listed]], error) { return f.read(h.Node.Partitions, w) },
		Position: func(l *listed) (uint64, int64) { return l.Sequence, l.AcceptedAt },
		Key:      func(l *listed) listedKey { return l.key(&lookups, search != nil) },
		Loader:   listedLoader,
		Show:     func(l *listed, loaded listedEvent) (any, error) { return h.newListedJSON(l, loaded, search) },
		IsSearch: f.isSearch(),
		Needs:    needs,
	}
	return list.Respond(h.Request)
}

// maxCodeLookups limits the deliveries of a page whose response code has to be looked up.
const maxCodeLookups = 500

// key returns what must be loaded to show the event. Only unfinished deliveries lack their response code.
func (l *listed) key(lookups *int, withBodies bool) listedKey {
	key := listedKey{Sequence: l.Sequence}
	for _, d := range l.Deliveries {
		if withBodies {
			key.BodiesOf = append(key.BodiesOf, d.Webhook)
		}
		if !d.State.Terminal() && d.Attempts > 0 && d.StatusCode == 0 && *lookups > 0 {
			key.CodesOf = append(key.CodesOf, d.Webhook)
			*lookups--
		}
	}
	return key
}

// newListedJSON returns nil if the event has expired or was hidden since it was listed, or if search doesn't find it.
// search may be nil.
func (h Handler) newListedJSON(l *listed, loaded listedEvent, search *customerSearch) (any, error) {
	e := loaded.Event
	if e == nil {
		return nil, nil
	}

	shown := e
	if customer := h.Principal.Customer; customer != "" { // the node that has listed it may have older metadata
		l.Deliveries = customerDeliveries(h.Node.Registry, customer, e, l.Deliveries)
		if len(l.Deliveries) == 0 {
			return nil, nil
		}
		shown = h.customerEvent(e, l.Deliveries)
	}

	head := NewHeadJSON(h.Node.Types, h.Node.Registry, shown, l.Matched, l.Deliveries...)
	if search != nil && !search.finds(shown) {
		body, err := search.findSent(h.Node.Registry, l, loaded)
		if body == "" {
			return nil, err
		}
		head.SentBody = body
	}

	for i, d := range l.Deliveries {
		l.Deliveries[i].StatusCode = cmp.Or(d.StatusCode, loaded.Codes[d.Webhook])
	}
	return h.newJSON(head, e, l.Deliveries)
}
