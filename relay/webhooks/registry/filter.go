package registry

import (
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/filter"
)

// lazyFilter is a webhook's filter, compiled when the first event reaches it. So a node with 100,000 filters starts as
// fast as one without.
type lazyFilter struct {
	source  string
	compile sync.Once
	filter  *filter.Filter
	err     error
}

func (l *lazyFilter) passes(e *filter.Event) (bool, error) {
	l.compile.Do(func() { l.filter, l.err = filter.Load(l.source) })
	if l.err != nil {
		return false, l.err
	}
	return l.filter.Match(e)
}

// filterPair has the filter of the rules for customers that apply to a webhook, and its own. Either may be nil.
type filterPair struct{ rules, own *lazyFilter }

func (p filterPair) isEmpty() bool { return p == filterPair{} }

func (p filterPair) passes(e *filter.Event) (passes bool, err error) {
	passes = true
	if p.rules != nil {
		passes, err = p.rules.passes(e)
	}
	if p.own != nil && passes && err == nil {
		return p.own.passes(e)
	}
	return passes, err
}

// ApplyFilters returns the targets whose filters the event passes. failed has the webhooks whose filter has an
// error. cost is that of filter.Event. targets is not changed, because the events of a batch share it.
func (r *Registry) ApplyFilters(targets []relay.Target, eventType string, data []byte) (left []relay.Target, failed []uint32, cost uint64) {
	return r.ApplyFiltersTo(targets, eventType, canonical.Text{Bytes: data})
}

// ApplyFiltersTo is ApplyFilters for data that may have an outline.
func (r *Registry) ApplyFiltersTo(
	targets []relay.Target, eventType string, data canonical.Text,
) (left []relay.Target, failed []uint32, cost uint64) {
	filters := r.filtersOf(targets)
	if filters == nil {
		return targets, nil, 0
	}
	e, err := filter.NewOutlinedEvent(eventType, data)
	left = make([]relay.Target, 0, len(targets))
	for i, t := range targets {
		passes, filterErr := true, err
		if !filters[i].isEmpty() && err == nil {
			passes, filterErr = filters[i].passes(e)
		}
		switch {
		case filters[i].isEmpty() || passes && filterErr == nil:
			left = append(left, t)
		case filterErr != nil:
			failed = append(failed, t.Webhook)
		}
	}
	if err == nil {
		cost = e.Cost()
	}
	return left, failed, cost
}

// FiltersOut reports whether the current filter of a webhook returns false for an event, and not true or an error.
func (r *Registry) FiltersOut(webhook uint32, eventType string, data []byte) bool {
	passed, failed, _ := r.ApplyFilters([]relay.Target{{Webhook: webhook}}, eventType, data)
	return len(passed)+len(failed) == 0
}

// PassesFilter runs the current filter of one webhook. Without a filter, every event passes.
func (r *Registry) PassesFilter(webhook uint32, e *filter.Event) (bool, error) {
	filters := r.filtersOf([]relay.Target{{Webhook: webhook}})
	if filters == nil {
		return true, nil
	}
	return filters[0].passes(e)
}

// HasFilter reports whether one of the targets has a filter.
func (r *Registry) HasFilter(targets []relay.Target) bool { return r.filtersOf(targets) != nil }

// filtersOf returns the filters of each target. The result is nil if no target has a filter.
func (r *Registry) filtersOf(targets []relay.Target) (filters []filterPair) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if len(r.filters) == 0 {
		return nil
	}

	for i, t := range targets {
		pair := filterPair{own: r.filters[t.Webhook]}
		if rules := r.rulesOf(r.all[t.Webhook]); rules != 0 {
			pair.rules = r.filters[rules]
		}
		if pair.isEmpty() {
			continue
		}

		if filters == nil {
			filters = make([]filterPair, len(targets))
		}
		filters[i] = pair
	}
	return filters
}
