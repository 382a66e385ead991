package api

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/filter"
)

// filter reads the filter expression. With null or "", every event passes.
func (in *webhookInput) filter(raw []byte) (err error) {
	in.webhook.Filter = ""
	if string(raw) != "null" {
		in.webhook.Filter, err = readFilter(raw)
	}
	return err
}

func readFilter(raw []byte) (expression string, err error) {
	if err := readString(raw, "filter", &expression, filter.MaxBytes); err != nil || expression == "" {
		return "", err
	}
	if _, err := filter.Compile(expression); err != nil {
		return "", relay.Invalid("filter", err.Error())
	}
	return expression, nil
}

// warnFilter tries the filter with the samples of the webhook's event types, and warns if it fails. An event for
// which the filter fails does not match. All samples together may cost as much as one event.
func (in *webhookInput) warnFilter() {
	f, err := filter.Load(in.webhook.Filter)
	if in.webhook.Filter == "" || err != nil || in.principal.Customer != "" { // the error quotes the filter
		return
	}
	spent := uint64(0)
	in.eventTypes().of(in.webhook).types.FindFirst(in.webhook.Store, func(t *catalogue.Type) bool {
		covers := func(pattern string) bool { return catalogue.PatternMatches(pattern, t.Name) }
		if t.Sample == nil || !slices.ContainsFunc(in.webhook.Events, covers) {
			return false
		}
		e, err := filter.NewEvent(t.Name, t.Sample)
		if err == nil {
			_, err = f.Match(e)
			spent += e.Cost() + uint64(len(t.Sample))
		}
		if err != nil {
			in.warn("filter_fails", "filter", fmt.Sprintf("filter fails on the sample of %s, so events like it never match: %s", t.Name, err))
		}
		return err != nil || spent > filter.MaxEventCost
	})
}

func matches(f *filter.Filter, eventType string, data []byte) (bool, error) {
	e, err := filter.NewEvent(eventType, data)
	if err != nil {
		return false, err
	}
	return f.Match(e)
}

// filterTrialJSON is the JSON of a filter's result for an event.
type filterTrialJSON struct {
	Filter  string          `json:"filter"`
	Matches bool            `json:"matches"`
	Error   *string         `json:"error"`
	Event   string          `json:"event"`
	Data    json.RawMessage `json:"data"`
}

// testFilter tries the webhook's filter, or the given one, with an event. Nothing is delivered or stored.
func (h webhookHandler) testFilter(w *relay.Webhook) error {
	expression, sample := w.Filter, sampleEvent{}
	if err := h.readOptionalFields(func(key string, raw []byte) (err error) {
		if own, err := sample.read(key, raw); own {
			return err
		}
		if key != "filter" {
			return unknownField(key)
		}
		expression, err = readFilter(raw)
		return err
	}); err != nil {
		return err
	}
	e, err := sample.load(h.request, func(event string) (*catalogue.Type, error) {
		return h.eventTypes().sampleFor(w, event)
	})
	if err != nil {
		return err
	}
	s := filterTrialJSON{Filter: expression, Matches: true, Event: e.Type, Data: e.Data}
	if s.Filter != "" {
		s.Matches, s.Error, err = tryFilter(s.Filter, e)
	}
	return h.result(s, err)
}

func tryFilter(expression string, e *relay.Event) (passes bool, message *string, err error) {
	f, err := filter.Load(expression)
	if err != nil {
		return false, nil, fmt.Errorf("compile a filter that was accepted: %w", err)
	}
	if passes, err = matches(f, e.Type, e.Data); err != nil {
		text := err.Error()
		return false, &text, nil
	}
	return passes, nil, nil
}

// filterErrorJSON is the JSON of a webhook whose filter failed for an event.
type filterErrorJSON struct {
	WebhookID string `json:"webhook_id"`
	// Error is the error of the webhook's current filter; null if it does not fail.
	Error *string `json:"error"`
}

func (j *eventJSON) addFilterErrors(r *request, e *relay.Event) error {
	for _, ordinal := range e.FilterErrors[:min(shownDeliveries, len(e.FilterErrors))] {
		w := r.opt.Registry.Webhook(ordinal)
		if w == nil {
			continue // it was deleted
		}
		item := filterErrorJSON{WebhookID: w.ID}
		if w.Filter != "" && e.Data != nil {
			var err error
			if _, item.Error, err = tryFilter(w.Filter, e); err != nil {
				return err
			}
		}
		j.FilterErrors = append(j.FilterErrors, item)
	}
	return nil
}
