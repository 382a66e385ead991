package events

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/reference"
)

// eventBudget limits how many rows of a partition one request for a filtered list reads. The cursor continues after
// them.
const eventBudget = 10_000

// textBudget is eventBudget for a search in the events' data: about 15 MB.
const textBudget = 30_000

// shownDeliveries limits the deliveries of an event in a list. The field matched has their number, and GET
// /api/events/{id} returns all.
const shownDeliveries = 100

type eventFilter struct {
	partitionstate.Search
	status string
}

func readEventFilter(r *web.Request) (f eventFilter, err error) {
	p := web.Params{Request: r}
	f.Search = partitionstate.Search{Store: r.Tenant, Budget: eventBudget}
	f.status = p.DeliveryStatus("pending", "retrying", "succeeded", "failed", "filtered", "cancelled")
	f.Open = slices.Contains([]string{"pending", "retrying", "dead"}, f.status) // an index finds these deliveries
	f.WithRow = f.Open && f.status != "pending"
	f.readType(&p)
	f.Customer = p.Customer()
	f.ID = p.Get("event_id")
	if f.ID != "" && !relay.ValidID(f.ID) {
		p.Err = relay.Invalid("event_id", "must be the id of an event: up to 128 letters, digits, _ and -")
	}
	if p.Err == nil {
		f.Webhook, p.Err = r.WebhookArg()
	}
	f.Since, f.Until = p.TimeRange()
	f.Text = p.Text()
	if f.Text != "" {
		f.Budget = textBudget
	}

	if value := p.Get("ref"); value != "" {
		p.Err = reference.CheckValue(value)
		f.Reference = &partitionstate.Reference{Value: value, Fields: r.Node.Types.References(r.Tenant)}
	}

	if p.Err == nil && r.Principal.Customer != "" {
		p.Err = f.limitToCustomer(r)
	}
	return f, p.Err
}

// readType reads the parameter event, which is a type or a pattern such as order.*.
func (f *eventFilter) readType(p *web.Params) {
	prefix, isPattern := strings.CutSuffix(p.Get("event"), "*")
	switch {
	case !isPattern:
		f.Type = eventtypes.Param(p)
	case prefix == "":
	case relay.ValidTypeName(prefix+"x") && catalogue.IsSeparator(rune(prefix[len(prefix)-1])):
		f.TypePrefix = prefix
	default:
		p.Err = relay.Invalid("event", "must be an event type, or a pattern such as order.*")
	}
}

// warnUnindexed warns if a search by reference can't find some older events.
func (f *eventFilter) warnUnindexed(readers []state.Reader) ([]relay.Warning, error) {
	var newest int64
	for _, reader := range readers {
		if reader == nil {
			continue
		}

		acceptedAt, err := f.NewestUnindexed(reader)
		if err != nil {
			return nil, err
		}
		newest = max(newest, acceptedAt)
	}
	if newest == 0 {
		return nil, nil
	}

	until := relay.FormatTime(newest/1000 + 1)
	return []relay.Warning{{
		Code:  "references_missing",
		Field: "ref",
		Message: "older events, from before " + until + ", may be missing, because their type did not have its " +
			"references yet; to find them, search by text",
	}}, nil
}

// passes reports whether one of an event's deliveries has the requested status. If a webhook is requested, only its
// delivery counts.
func (f *eventFilter) passes(r *web.Request, deliveries []partitionstate.Delivery) bool {
	return f.status == "" || slices.ContainsFunc(deliveries, func(d partitionstate.Delivery) bool {
		return (f.Webhook == 0 || d.Webhook == f.Webhook) && displayState(r.Node.Registry, d).String() == f.status
	})
}

// listed is an event on a page, with its deliveries.
type listed struct {
	*relay.Event
	deliveries []partitionstate.Delivery
}

// List lists the events of the tenant or of a customer, the last accepted first.
func (h Handler) List() error {
	f, err := readEventFilter(h.Request)
	if err != nil {
		return err
	}

	isCustomer := h.Principal.Customer != ""
	lookups := maxCodeLookups
	list := web.PagedList[listed]{
		Read: func(reader state.Reader, before uint64, limit int) (rows []listed, rest uint64, err error) {
			rest, err = f.Run(reader, before, func(e *relay.Event, deliveries []partitionstate.Delivery) bool {
				if len(rows) == limit {
					return false
				}
				if isCustomer {
					deliveries = h.customerDeliveries(e, deliveries)
					if len(deliveries) == 0 {
						return true
					}
				}
				if f.passes(h.Request, deliveries) {
					rows = append(rows, listed{e, deliveries})
				}
				return true
			})
			return rows, rest, err
		},
		Position: func(l *listed) (uint64, int64) { return l.Sequence, l.AcceptedAt },
		Show: func(reader state.Reader, l *listed) (any, error) {
			e, err := partitionstate.LoadEvent(reader, l.Sequence)
			if e == nil { // it has expired since the page was read
				e = l.Event
			}
			if err != nil {
				return nil, err
			}
			item, err := h.newJSON(e, l.deliveries, shownDeliveries)
			if err != nil {
				return nil, err
			}
			if isCustomer {
				item.HeadJSON = NewHeadJSON(h.customerEvent(e, l.deliveries), len(l.deliveries))
			}
			return item, item.addResponseCodes(reader, l, &lookups)
		},
	}
	if f.Text != "" || f.Reference != nil || isCustomer {
		list.RestAt = partitionstate.AcceptedBelow
	}
	if f.Reference != nil {
		list.Warn = f.warnUnindexed
	}
	return list.Respond(h.Request)
}
