package webhooks

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
)

// readFilter reads the filter expression. With null or "", every event passes.
func readFilter(raw []byte, path string, to *string) error {
	return readRule(raw, path, to, filter.Compile)
}

func readExpression(raw []byte) (expression string, err error) {
	if err := readString(raw, "filter", &expression); err != nil || expression == "" {
		return "", err
	}
	if _, err := filter.Compile(expression); err != nil {
		return "", relay.Invalid("filter", err.Error())
	}
	return expression, nil
}

// warnFilter tries the filter with the samples of the webhook's event types, and warns if it fails.
// All samples together may cost as much as one event.
func (in *Input) warnFilter() {
	f, err := filter.Load(in.Webhook.Filter)
	if in.Webhook.Filter == "" || err != nil || in.Principal.Customer != "" { // the error quotes the filter
		return
	}
	spent := uint64(0)
	try := func(t *catalogue.Type) bool {
		covers := func(pattern string) bool { return catalogue.PatternMatches(pattern, t.Name) }
		if t.Sample == nil || !slices.ContainsFunc(in.Webhook.Events, covers) {
			return false
		}
		e, err := filter.NewEvent(t.Name, t.Sample)
		if err == nil {
			_, err = f.Match(e)
			spent += e.Cost() + uint64(len(t.Sample))
		}
		if err != nil {
			in.warn("filter_fails", "filter",
				fmt.Sprintf("filter fails on the sample of %s, so events like it will fail: %s", t.Name, err))
		}
		return err != nil || spent > filter.MaxEventCost
	}

	types := eventtypes.Of(in.Request).Of(in.Webhook)
	if _, ended := types.Types.FindFirst(in.Webhook.Tenant, try); ended {
		return
	}
	// Only one of a provider's samples counts, because a shop may never send the other types that shop.* covers.
	if t, err := types.SampleFor(in.Webhook, ""); err == nil && types.Expected(t.Name) {
		try(t)
	}
}

// filterTrialJSON is the JSON of a filter's result for an event.
type filterTrialJSON struct {
	Filter  string          `json:"filter"`
	Matches bool            `json:"matches"`
	Error   *string         `json:"error"`
	Event   string          `json:"event"`
	Data    json.RawMessage `json:"data"`
}

// TestFilter tries the webhook's filter, or the given one, with an event. Nothing is delivered or stored.
func (h Handler) TestFilter(w *relay.Webhook) error {
	expression, sample := w.Filter, dryrun.SampleEvent{}
	if err := h.ReadOptionalFields(func(key string, raw []byte) (err error) {
		if own, err := sample.Read(key, raw); own {
			return err
		}
		if key != "filter" {
			return decode.UnknownField(key)
		}
		expression, err = readExpression(raw)
		return err
	}); err != nil {
		return err
	}
	e, err := sample.Load(h.DryRuns.For(h.Request), func(event string) (*catalogue.Type, error) {
		return eventtypes.Of(h.Request).SampleFor(w, event)
	})
	if err != nil {
		return err
	}
	s := filterTrialJSON{Filter: expression, Matches: true, Event: e.Type, Data: e.Data}
	if s.Filter != "" {
		s.Matches, s.Error, err = events.TryFilter(s.Filter, e)
	}
	return h.Result(s, err)
}
