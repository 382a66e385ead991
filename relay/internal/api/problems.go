package api

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// problemHandler serves the lists of webhooks that need attention or had an outage.
type problemHandler struct{ *request }

// problemJSON is the JSON of a webhook that needs attention.
type problemJSON struct {
	Webhook          string `json:"webhook_id"`
	Name             string `json:"webhook_name"`
	URL              string `json:"url"`
	Problem          string `json:"problem"`
	Message          string `json:"message"`
	Since            any    `json:"since"`
	NextAttemptAt    any    `json:"next_attempt_at"`
	Pending          int64  `json:"pending"`
	OldestPendingAt  any    `json:"oldest_pending_at"`
	FailedDeliveries int    `json:"failed_deliveries"`
	// EventID and OrderingKey name the event that blocks its key.
	EventID     string `json:"event_id,omitempty"`
	OrderingKey string `json:"ordering_key,omitempty"`
	// Limit is what the deliveries of a limited webhook wait for.
	Limit relay.Limit `json:"limit,omitempty"`
}

// Kinds of problems, the worst first.
const (
	problemOnHold = iota
	problemDisabled
	problemPlugin
	problemFailing
	problemKeyBlocked
	problemFailures
	problemLimited // listed only on request
)

var problemNames = [...]string{"on_hold", "disabled", "plugin_stopped", "failing", "key_blocked", "failed_deliveries", "limited"}

// problem is a webhook that needs attention, as far as that is known without reading the state.
type problem struct {
	webhook *relay.Webhook
	kind    int
	health  relay.DeliveryHealth
	blocked relay.BlockedKey
	limited relay.Limited
	failed  int // failed deliveries that were not replayed
}

// place returns the position in the list. Among problems of a kind, the oldest is the worst, or the webhook with the
// most failed deliveries.
func (p *problem) place() []uint64 {
	order := uint64(p.health.Since)
	if p.kind == problemFailures {
		order = math.MaxInt64 - uint64(p.failed)
	}
	return []uint64{uint64(p.kind), order, uint64(p.webhook.Ordinal)}
}

// findProblems returns the tenant's webhooks that need attention, the worst first. It skips idle webhooks and
// those of other tenants. A webhook that a person paused or switched off is a problem only if it has
// failed deliveries.
func findProblems(opt *Options, tenant uint32) []problem {
	own := opt.Registry.OfTenant(tenant)
	counts, unhealthy := opt.Partitions.DeliveryCounts(own), opt.Receivers.Unhealthy(own)
	found, blocked := map[uint32]problem{}, opt.Receivers.BlockedKeys(own)
	add := func(ordinal uint32) {
		w := opt.Registry.Webhook(ordinal)
		if _, known := found[ordinal]; known || w == nil {
			return
		}
		p := problem{webhook: w, kind: problemFailures, failed: counts[ordinal].Failed}
		switch status, _ := w.Status(); {
		case w.DisabledReason != "":
			p.kind, p.health.Since = problemDisabled, w.DisabledAt*1000
		case w.Active && len(w.Quarantined) > 0:
			p.kind = problemPlugin
		case status == "active" && unhealthy[ordinal].Status != "":
			p.kind, p.health = problemFailing, unhealthy[ordinal]
			if p.health.Status == "breaker_open" {
				p.kind = problemOnHold
			}
		case status == "active" && blocked[ordinal].EventID != "":
			p.kind, p.blocked, p.health.Since = problemKeyBlocked, blocked[ordinal], blocked[ordinal].Since
		case p.failed == 0:
			return
		}
		found[ordinal] = p
	}
	for _, ordinal := range opt.Registry.Stopped(tenant) {
		add(ordinal)
	}
	for ordinal := range unhealthy {
		add(ordinal)
	}
	for ordinal := range counts { // includes those with a blocked key
		add(ordinal)
	}
	all := make([]problem, 0, len(found))
	for _, p := range found {
		all = append(all, p)
	}
	slices.SortFunc(all, worstFirst)
	return all
}

func worstFirst(a, b problem) int { return slices.Compare(a.place(), b.place()) }

// problemWebhooks returns a function like Registry.List for the webhooks that need attention.
func problemWebhooks(problems []problem) func(tenant, before uint32, limit int) []*relay.Webhook {
	var webhooks []*relay.Webhook
	for _, p := range problems {
		webhooks = append(webhooks, p.webhook)
	}
	slices.SortFunc(webhooks, func(a, b *relay.Webhook) int { return cmp.Compare(b.Ordinal, a.Ordinal) })
	return func(_, before uint32, limit int) []*relay.Webhook {
		return pageOf(webhooks, limit, func(w *relay.Webhook) bool { return before == 0 || w.Ordinal < before })
	}
}

// list lists the webhooks that need attention, the worst first.
func (h problemHandler) list() error {
	limit, cursor, err := h.page()
	if err != nil {
		return err
	}
	only, err := h.webhookArg()
	if err != nil {
		return err
	}
	find, p := findProblems, params{request: h.request}
	if p.choice("limited", "true", "false") == "true" {
		find = findLimited
	}
	if p.err != nil {
		return p.err
	}
	all := find(&h.opt, h.tenant)
	if only != 0 {
		all = slices.DeleteFunc(all, func(p problem) bool { return p.webhook.Ordinal != only })
	}
	total, rest := len(all), all
	if len(cursor) > 0 {
		i, _ := slices.BinarySearchFunc(all, cursor, func(p problem, at []uint64) int { return slices.Compare(p.place(), at) })
		rest = all[i:]
	}
	page, next := rest[:min(limit, len(rest))], ""
	if len(page) < len(rest) {
		next = h.cursorOf(rest[len(page)].place()...)
	}
	items := make([]*problemJSON, len(page))
	var warnings []relay.Warning
	if len(page) > 0 {
		var readers []state.Reader
		if readers, warnings, err = h.readers(); err != nil {
			return err
		}
		for i := range page {
			if items[i], err = h.newJSON(readers, &page[i]); err != nil {
				return err
			}
		}
	}
	return h.write(200, envelope{Success: true, Data: items, Next: orNull(next), Total: &total, Warnings: warnings})
}

func (h problemHandler) newJSON(readers []state.Reader, p *problem) (*problemJSON, error) {
	w := p.webhook
	s := &problemJSON{Webhook: w.ID, Name: w.Name, URL: h.shownURL(w), Problem: problemNames[p.kind], Since: at(p.health.Since),
		NextAttemptAt: at(p.health.NextAt), FailedDeliveries: p.failed}
	wait, err := pendingOf(readers, w.Ordinal)
	if err != nil {
		return nil, err
	}
	s.Pending, s.OldestPendingAt = wait.Pending, at(wait.Since)
	switch p.kind {
	case problemDisabled:
		s.Message = sentence(w.DisabledReason)
	case problemPlugin:
		held := heldBack(w)
		s.Message, s.Since = held.Message, held.Since
	case problemKeyBlocked:
		s.EventID, s.OrderingKey = p.blocked.EventID, p.blocked.OrderingKey
		s.Message = fmt.Sprintf("Event %s keeps failing, and holds up the ordering key %s.", s.EventID, s.OrderingKey)
	case problemLimited:
		s.describeLimit(p, h.principal.Role == relay.RoleAdmin)
	case problemFailures:
		return s, s.describeFailures(h.request, readers, p)
	default:
		err = s.describeHealth(h.request, readers, p)
	}
	return s, err
}

// describeHealth adds how the last attempt to an unhealthy receiver failed.
func (j *problemJSON) describeHealth(r *request, readers []state.Reader, p *problem) error {
	j.Message = sentence(p.health.Reason)
	last, reader, err := lastFailure(readers, p.webhook.Ordinal)
	if last == nil || err != nil {
		return err
	}
	details, err := loadDetails(reader, last)
	j.Message = causeOf(last.StatusCode, last.Error, r.responseExcerpt(p.webhook.Ordinal, details))
	return err
}

// describeFailures adds since when deliveries have failed, and why the last one did.
func (j *problemJSON) describeFailures(r *request, readers []state.Reader, p *problem) error {
	var since int64
	var newest *relay.Failure
	var excerpt *string
	for _, reader := range readers {
		first, last, err := state.FirstAndLastFailure(reader, p.webhook.Ordinal)
		if err != nil {
			return err
		}
		if first != nil && (since == 0 || first.FailedAt < since) {
			since = first.FailedAt
		}
		if last != nil && (newest == nil || last.FailedAt > newest.FailedAt) {
			newest = last
			if excerpt, err = r.failureExcerpt(reader, last); err != nil {
				return err
			}
		}
	}
	j.Message, j.Since = fmt.Sprintf("%d deliveries have failed.", p.failed), at(since)
	if newest != nil {
		j.Message = causeOf(newest.StatusCode, newest.Error, excerpt)
	}
	return nil
}

// sentence returns a text that begins with a capital letter and ends with a full stop.
func sentence(text string) string {
	text = capitalized(strings.TrimSpace(text))
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "!") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}
