package deliver

import (
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// failedFilters has the webhooks whose filter failed when an event was accepted. Each attempt of their deliveries runs
// the current filter, so a corrected one decides about a resent event.
type failedFilters struct {
	webhooks []uint32 // ascending

	mu    sync.Mutex
	input *filter.Event // is shared, so that all filters together keep to the event's cost limit
	runs  int           // with input
}

func (f *failedFilters) contains(webhook uint32) bool {
	if f == nil {
		return false
	}

	_, found := slices.BinarySearch(f.webhooks, webhook)
	return found
}

func (f *failedFilters) passes(webhooks Registry, dl *delivery) (_ bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.input == nil {
		f.input, err = filter.NewEvent(dl.eventType, relay.DataOfBody(dl.payload))
		if err != nil {
			return false, err
		}
	}

	input := f.input
	f.runs++
	if f.runs == len(f.webhooks) { // the decoded data is large, and the window doesn't count it
		f.input = nil
		f.runs = 0
	}
	return webhooks.PassesFilter(dl.lane.webhook, input)
}

func (dl *delivery) passesFilter(webhooks Registry) (bool, error) {
	input, err := filter.NewEvent(dl.eventType, relay.DataOfBody(dl.payload))
	if err != nil {
		return false, err
	}
	return webhooks.PassesFilter(dl.lane.webhook, input)
}

// stoppedByFilter runs the webhook's filter if it has failed on the event before, or if the tenant has set a filter for
// all customers since. It reports whether that ends the attempt, and completes the outcome if so.
func (w *worker) stoppedByFilter(a attempt, webhook *sender.Webhook) bool {
	e := w.engine
	dl := a.dl
	o := a.o

	var passes bool
	var err error
	switch chainHasRun := dl.chain.ChainResult != nil; {
	case chainHasRun:
		return false
	case dl.failedFilters.contains(dl.lane.webhook):
		passes, err = dl.failedFilters.passes(e.opt.Registry, dl)
	case webhook.Customer != "" && !dl.resentByID() && e.opt.Registry.HasNewerRulesFilter(webhook.Webhook, dl.acceptedAt):
		passes, err = dl.passesFilter(e.opt.Registry)
	default:
		return false
	}
	if passes && err == nil {
		return false
	}

	o.Attempt = dl.attempts + 1
	o.StartedAt = e.opt.Now().UnixMilli()
	o.RequestVersion = webhook.Requests.Version
	o.Details = encodeDetails(&relay.AttemptDetails{Masked: true}) // lookups and erasures find attempts by their details

	if err == nil {
		o.State = relay.Filtered
		e.stats.filtered.Add(1)
		return true
	}

	o.Error = relay.AttemptError{Code: relay.AttemptFilter, Quote: new(webhook.Masker.PluginText(err.Error()))}.String()
	w.failAtSender(a, webhook.Webhook, "the filter failed")
	return true
}
