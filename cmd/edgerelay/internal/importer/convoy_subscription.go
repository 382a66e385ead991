package importer

import (
	"context"
	"net/url"
	"slices"
	"strings"
)

type convoySubscription struct {
	UID          string `json:"uid"`
	Type         string `json:"type" values:"api,cli"` // cli is for a developer's machine
	Function     string `json:"function"`
	DeliveryMode string `json:"delivery_mode" values:"at_least_once,at_most_once"`
	EndpointID   string `json:"endpoint_id"`
	Endpoint     struct {
		UID string   `json:"uid"`
		_   struct{} `harmless:"*"`
	} `json:"endpoint_metadata"`
	Config struct {
		EventTypes []string     `json:"event_types"`
		Filter     convoyFilter `json:"filter"`
	} `json:"filter_config"`
	RateLimit struct {
		Count int      `json:"count"`
		_     struct{} `harmless:"duration"`
	} `json:"rate_limit_config"`
	_ struct{} `harmless:"name,project_id,source_id,source_metadata,device_metadata"`
	_ struct{} `harmless:"alert_config,retry_config,created_at,updated_at"` // --retry replaces retry_config

	// rows has a row for each event type. If the server has such rows, they decide what is sent, and Config does not.
	rows optional[[]convoyFilter]
}

type convoyFilter struct {
	EventType string           `json:"event_type,omitempty"`
	EnabledAt optional[string] `json:"enabled_at,omitzero"` // null: off; absent in versions whose rows are always on
	Body      map[string]any   `json:"body,omitempty"`
	Headers   map[string]any   `json:"headers,omitempty"`
	Query     map[string]any   `json:"query,omitempty"`
	Path      map[string]any   `json:"path,omitempty"`
	_         struct{}         `harmless:"uid,subscription_id,raw_body,raw_headers,raw_query,raw_path,is_flattened,created_at,updated_at"`
}

func (f convoyFilter) empty() bool { return len(f.Body)+len(f.Headers)+len(f.Query)+len(f.Path) == 0 }

// convoyRows reads the rows of a subscription. path is that of the project.
func (s *Source) convoyRows(ctx context.Context, path string, b *checked[convoySubscription]) error {
	var answer convoyAnswer[checked[[]convoyFilter]]
	found, err := s.getPart(ctx, path+"/subscriptions/"+url.PathEscape(b.value.UID)+"/filters", "filters", &answer, &b.gaps)
	b.value.rows = optional[[]convoyFilter]{answer.Data.value, found}
	b.gaps = append(b.gaps, within("filters", answer.Data.gaps)...)
	return err
}

// subscribe adds the subscription's event types to a webhook. alone says whether it is the endpoint's only one.
func (b *convoySubscription) subscribe(w *Webhook, alone bool) {
	rows := b.enabledRows(w)
	switch {
	case len(b.rows.value) > 0 && len(rows) == 0:
		return
	case len(rows) > 0:
		for _, row := range rows {
			if row.EventType == "" {
				w.eventsUnknown("subscription.filters.event_type")
			} else {
				w.addEvents(row.EventType)
			}
		}
	case len(b.Config.EventTypes) == 0:
		w.eventsUnknown("subscription.filter_config.event_types")
	default:
		w.addEvents(b.Config.EventTypes...)
		if b.rows.present {
			w.gaps = append(w.gaps, gap{"subscription.filters", "is empty, so Convoy sends no events to the subscription"})
		}
	}
	filters := slices.DeleteFunc(slices.Clone(rows), convoyFilter.empty)
	if len(filters) == 0 && !b.Config.Filter.empty() {
		filters = append(filters, b.Config.Filter)
	}
	if len(filters) > 0 {
		proposal := ""
		if alone && (len(rows) < 2 || !slices.ContainsFunc(filters, func(f convoyFilter) bool { return f.EventType == "*" })) {
			proposal = convoyCEL(filters) // otherwise it would apply to events that it is not about
		}
		w.leaveOutFilter(filters, proposal)
	}
	if b.Function != "" {
		w.block(doPlugin, "function")
	}
	if b.DeliveryMode == "at_most_once" {
		w.Fields.GiveUp = new("status >= 300") // Convoy repeats only attempts that got no answer
	}
	if b.RateLimit.Count > 0 {
		w.leaveOut("if the receiver needs it, "+doUpdate+"--rate-limit N", "rate limit of the subscription, which only old versions of Convoy obey")
	}
}

// enabledRows returns the rows that are on.
func (b *convoySubscription) enabledRows(w *Webhook) (rows []convoyFilter) {
	canBeOff := slices.ContainsFunc(b.rows.value, func(f convoyFilter) bool { return f.EnabledAt.present })
	for _, row := range b.rows.value {
		if canBeOff && !row.EnabledAt.present {
			w.gaps = append(w.gaps, gap{"subscription.filters.enabled_at", "is missing"})
		}
		if !row.EnabledAt.present || row.EnabledAt.value != "" {
			row.EnabledAt = optional[string]{} // notes don't show it
			rows = append(rows, row)
		}
	}
	if len(rows) < len(b.rows.value) && slices.ContainsFunc(rows, func(f convoyFilter) bool { return f.EventType == "*" }) {
		w.block(doEvents, "event types that are switched off beside *, which covers them too")
	}
	return rows
}

// convoyCEL translates the filters of a subscription. Each is about one event type, or about all.
func convoyCEL(filters []convoyFilter) string {
	all := make([]string, len(filters))
	for i, f := range filters {
		cel := celOf("data", f.Body)
		if cel == "" || len(f.Headers)+len(f.Query)+len(f.Path) > 0 {
			return ""
		}
		if f.EventType != "" && f.EventType != "*" {
			cel = compare("(%s != %s", "event", typeName(f.EventType)) + " || " + cel + ")"
		}
		all[i] = cel
	}
	return strings.Join(all, " && ")
}
