package api

import (
	"cmp"
	"fmt"
	"maps"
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
	Webhook          string     `json:"webhook_id"`
	Name             string     `json:"webhook_name"`
	URL              string     `json:"url"`
	Problem          string     `json:"problem"`
	State            *stateJSON `json:"state"`
	Message          string     `json:"message"`
	Since            any        `json:"since"`
	NextAttemptAt    any        `json:"next_attempt_at"`
	Pending          int64      `json:"pending"`
	OldestPendingAt  any        `json:"oldest_pending_at"`
	FailedDeliveries int        `json:"failed_deliveries"`
	// EventID and OrderingKey name the event that blocks its key.
	EventID     string `json:"event_id,omitempty"`
	OrderingKey string `json:"ordering_key,omitempty"`
	// Limit is what the deliveries of a limited webhook wait for.
	Limit relay.Limit `json:"limit,omitempty"`
}

// problemOrder has the values of problemJSON.Problem, the worst first.
var problemOrder = []string{"on_hold", "disabled", "plugin_stopped", "failing", "key_blocked", problemFailures, "limited"}

const problemFailures = "failed_deliveries"

// problem is a webhook that needs attention, as far as that is known without reading the state.
type problem struct {
	condition        // the webhook's state, or the limit that it waits for
	kind      string // of problemOrder
	failed    int    // failed deliveries that were not replayed
}

// place returns the position in the list. Among problems of a kind, the oldest is the worst, or the webhook with the
// most failed deliveries.
func (p *problem) place() []uint64 {
	order := uint64(p.Since)
	if p.kind == problemFailures {
		order = math.MaxInt64 - uint64(p.failed)
	}
	return []uint64{uint64(slices.Index(problemOrder, p.kind)), order, uint64(p.webhook.Ordinal)}
}

// findProblems returns the tenant's webhooks that need attention, the worst first: those whose state is a problem, and
// those with failed deliveries. If only names webhooks of the tenant, it skips the others. The tenant may be
// state.AllTenants.
func findProblems(opt *Options, tenant uint32, only ...uint32) []problem {
	return findAmongTroubled(opt, tenant, only, func(f *stateFacts, p *problem) bool {
		// Programs know a webhook whose few attempts have all failed by its failed deliveries.
		few := p.kind == "failing" && f.health[p.webhook.Ordinal].Status == "" && p.attempts.Dead && p.failed > 0
		if few || p.severity != severityProblem {
			p.kind = problemFailures
		}
		return p.severity == severityProblem || p.failed > 0
	})
}

// findLimited returns the tenant's webhooks that wait for a limit, the longest wait first. findProblems leaves them out,
// because operators alert on its result, and a limit may have been set on purpose.
func findLimited(opt *Options, tenant uint32, only ...uint32) []problem {
	return findAmongTroubled(opt, tenant, only, func(f *stateFacts, p *problem) bool {
		all := f.conditionsOf(p.webhook)
		i := slices.IndexFunc(all, func(c condition) bool { return c.Wait == relay.WaitLimit })
		if i < 0 || all[0].waiting != waitsQueued && all[0].waiting != "" { // something else stops the deliveries
			return false
		}
		p.condition, p.kind = all[i], all[i].problem
		return true
	})
}

// findAmongTroubled returns the problems that selects accepts, the worst first. It asks only about webhooks of which
// anything is known.
func findAmongTroubled(opt *Options, tenant uint32, only []uint32, selects func(*stateFacts, *problem) bool) (all []problem) {
	webhooks, troubled := setOf(only...), slices.Clone(only)
	if tenant == state.AllTenants {
		webhooks = relay.AllWebhooks
		for _, t := range opt.KeyStore.Tenants("", math.MaxInt32) {
			troubled = append(troubled, opt.Registry.Stopped(t.Ordinal)...)
		}
	} else if len(only) == 0 {
		webhooks, troubled = opt.Registry.OfTenant(tenant), opt.Registry.Stopped(tenant)
	}
	f := gatherFacts(opt, webhooks)
	troubled = slices.AppendSeq(troubled, maps.Keys(f.counts))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.health))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.streaks)) // includes those with obstacles
	for _, ordinal := range slices.Compact(setOf(troubled...).Ordinals) {
		if w := opt.Registry.Webhook(ordinal); w != nil && (w.Store == tenant || tenant == state.AllTenants) {
			c := f.stateOf(w)
			if p := (problem{c, c.problem, f.counts[ordinal].Failed}); selects(f, &p) {
				all = append(all, p)
			}
		}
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
	var all []problem
	if only != 0 {
		all = find(&h.opt, h.tenant, only)
	} else {
		all = find(&h.opt, h.tenant)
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
	s := &problemJSON{
		Webhook: w.ID, Name: w.Name, URL: h.shownURL(w), Problem: p.kind, State: h.newStateJSON(p.condition),
		Since: at(p.Since), FailedDeliveries: p.failed,
	}
	wait, err := pendingOf(readers, w.Ordinal)
	if err != nil {
		return nil, err
	}
	s.Pending, s.OldestPendingAt = wait.Pending, at(wait.Since)
	if s.State.Reason != nil {
		s.Message = *s.State.Reason
	}
	if p.kind == problemFailures {
		return s, s.describeFailures(h.request, readers, p)
	}
	switch s.NextAttemptAt = at(p.Until); p.Wait {
	case relay.WaitDisabled:
		s.Message = sentence(w.DisabledReason)
	case relay.WaitKeyBlocked:
		s.EventID, s.OrderingKey = p.EventID, p.OrderingKey
	case relay.WaitLimit:
		s.Limit = h.shownLimit(p.Limit)
	case relay.WaitOnHold, relay.WaitFailing, relay.WaitPluginFailing:
		if p.OnError == "" || p.OnError == relay.OnErrorRetry { // otherwise no attempt has failed
			err = s.describeLastFailure(h.request, readers, p)
		}
	}
	return s, err
}

// describeLastFailure adds how the last attempt failed, with the start of the response.
func (j *problemJSON) describeLastFailure(r *request, readers []state.Reader, p *problem) error {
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
