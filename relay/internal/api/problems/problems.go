// Package problems decides what needs attention, and the state of a webhook that explains it.
package problems

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// Service has what the handlers need besides the request.
type Service struct {
	Partitions Counters
	Receivers  Receivers
	Cluster    Cluster
	Refused    RefusedStore
	Registry   *registry.Registry
	KeyStore   *access.KeyStore
	Now        func() time.Time
}

// Cluster tells whether all deliveries are paused. reconcile.Cluster implements it.
type Cluster interface {
	Pauses() *relay.Pauses
}

// Counters has the numbers that the partitions keep in memory. partition.Events implements it.
type Counters interface {
	// DeliveryCounts counts the unfinished and the failed deliveries of some webhooks, without reading the state.
	DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts
	// Streaks returns what has gone wrong for some webhooks since their last success. Those in also have an entry even
	// if nothing has.
	Streaks(webhooks relay.WebhookSet, also []uint32) map[uint32]relay.Streaks
}

// Handler serves the lists of webhooks that need attention or had an outage.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// problemJSON is the JSON of a webhook that needs attention.
type problemJSON struct {
	Webhook          string     `json:"webhook_id"`
	Name             string     `json:"webhook_name"`
	URL              string     `json:"url"`
	Problem          string     `json:"problem"`
	State            *StateJSON `json:"state"`
	Message          string     `json:"message"`
	Since            any        `json:"since"`
	NextAttemptAt    any        `json:"next_attempt_at"`
	Pending          int64      `json:"pending"`
	OldestPendingAt  any        `json:"oldest_pending_at"`
	FailedDeliveries int        `json:"failed_deliveries"`
	UnsentEvents     int        `json:"unsent_events"`
	Late             bool       `json:"late"`
	// EventID and OrderingKey name the event that blocks its key.
	EventID     string `json:"event_id,omitempty"`
	OrderingKey string `json:"ordering_key,omitempty"`
	// Limit is what the deliveries of a limited webhook wait for.
	Limit relay.Limit `json:"limit,omitempty"`
}

// problemOrder has the values of problemJSON.Problem, the worst first.
var problemOrder = []string{
	"on_hold", "disabled", "plugin_stopped", "failing", "key_blocked", problemFailures, problemUnsent, problemLate,
	"limited",
}

// The kinds of problems of webhooks whose state is not a problem.
const (
	problemFailures = "failed_deliveries"
	problemUnsent   = "unsent_events"
	problemLate     = "late"
)

// Problem is a webhook that needs attention, as far as that is known without reading the state.
type Problem struct {
	Condition // the webhook's state, or the limit that it waits for
	relay.Attention
	kind   string // of problemOrder
	counts relay.DeliveryCounts
}

// place returns the position in the list. Among problems of a kind, the oldest is the worst, or the webhook with the
// most failed deliveries.
func (p *Problem) place() []uint64 {
	order := uint64(p.Since)
	switch p.kind {
	case problemUnsent:
		order = uint64(p.counts.Unsent.Since)
	case problemLate:
		order = uint64(cmp.Or(p.LateSince, math.MaxInt64))
	case problemFailures:
		order = math.MaxInt64 - uint64(p.Failed)
	}
	return []uint64{uint64(slices.Index(problemOrder, p.kind)), order, uint64(p.Webhook.Ordinal)}
}

// Find returns the tenant's webhooks that need attention, the worst first. If only names webhooks of the tenant, it
// skips the others. The tenant may be partitionstate.AllTenants.
func (s *Service) Find(tenant uint32, only ...uint32) []*Problem {
	return s.findAmongTroubled(tenant, only, func(f *Facts, p *Problem) bool {
		// Programs know a webhook whose few attempts have all failed by its failed deliveries.
		few := p.kind == "failing" && f.health[p.Webhook.Ordinal].Status == "" && p.attempts.Dead && p.Failed > 0
		switch {
		case p.severity == severityProblem && !few:
		case p.Failed > 0:
			p.kind = problemFailures
		case p.Unsent > 0:
			p.kind = problemUnsent
		default:
			p.kind = problemLate
		}
		return p.Webhooks > 0
	})
}

// findLimited returns the tenant's webhooks that wait for a limit, the longest wait first. Find has them only if
// they are late, because a limit may have been set on purpose.
func (s *Service) findLimited(tenant uint32, only ...uint32) []*Problem {
	return s.findAmongTroubled(tenant, only, func(f *Facts, p *Problem) bool {
		all := f.ConditionsOf(p.Webhook)
		i := slices.IndexFunc(all, func(c Condition) bool { return c.Wait == relay.WaitLimit })
		if i < 0 || all[0].Waiting != WaitsQueued && all[0].Waiting != "" { // something else stops the deliveries
			return false
		}
		p.Condition, p.kind = all[i], all[i].problem
		return true
	})
}

// findAmongTroubled returns the problems that selects accepts, the worst first.
func (s *Service) findAmongTroubled(tenant uint32, only []uint32, selects func(*Facts, *Problem) bool) []*Problem {
	var all []*Problem
	s.eachTroubled(tenant, only, func(f *Facts, p Problem) {
		if selects(f, &p) {
			all = append(all, &p)
		}
	})

	slices.SortFunc(all, worstFirst)
	return all
}

// eachTroubled judges the webhooks of which anything is known, and calls fn for each. Not all of them need attention.
func (s *Service) eachTroubled(tenant uint32, only []uint32, fn func(*Facts, Problem)) {
	webhooks := SetOf(only...)
	troubled := slices.Clone(only)
	if tenant == partitionstate.AllTenants {
		webhooks = relay.AllWebhooks
		for _, t := range s.KeyStore.Tenants("", math.MaxInt32) {
			troubled = append(troubled, s.Registry.Stopped(t.Ordinal)...)
		}
	} else if len(only) == 0 {
		webhooks = s.Registry.OfTenant(tenant)
		troubled = s.Registry.Stopped(tenant)
	}

	f := s.GatherFacts(webhooks)
	troubled = slices.AppendSeq(troubled, maps.Keys(f.Counts))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.health))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.streaks)) // includes those with obstacles

	for _, ordinal := range slices.Compact(SetOf(troubled...).Ordinals) {
		if w := s.Registry.Webhook(ordinal); w != nil && (w.Store == tenant || tenant == partitionstate.AllTenants) {
			c := f.StateOf(w)
			n := f.Counts[ordinal]
			fn(f, Problem{c, judge(c, n), c.problem, n})
		}
	}
}

func worstFirst(a, b *Problem) int { return slices.Compare(a.place(), b.place()) }

// ListWebhooks returns a function like Registry.List for the webhooks that need attention.
func ListWebhooks(problems []*Problem) func(tenant, before uint32, limit int) []*relay.Webhook {
	var webhooks []*relay.Webhook
	for _, p := range problems {
		webhooks = append(webhooks, p.Webhook)
	}
	slices.SortFunc(webhooks, func(a, b *relay.Webhook) int { return cmp.Compare(b.Ordinal, a.Ordinal) })
	return func(_, before uint32, limit int) []*relay.Webhook {
		return web.PageOf(webhooks, limit, func(w *relay.Webhook) bool { return before == 0 || w.Ordinal < before })
	}
}

// List lists the webhooks that need attention, the worst first.
func (h Handler) List() error {
	limit, cursor, err := h.Page()
	if err != nil {
		return err
	}
	only, err := h.WebhookArg()
	if err != nil {
		return err
	}
	find := h.Find
	p := web.Params{Request: h.Request}
	if p.Choice("limited", "true", "false") == "true" {
		find = h.findLimited
	}
	if p.Err != nil {
		return p.Err
	}
	var all []*Problem
	if only != 0 {
		all = find(h.Tenant, only)
	} else {
		all = find(h.Tenant)
	}
	total, rest := len(all), all
	if len(cursor) > 0 {
		i, _ := slices.BinarySearchFunc(all, cursor, func(p *Problem, at []uint64) int {
			return slices.Compare(p.place(), at)
		})
		rest = all[i:]
	}
	page, next := rest[:min(limit, len(rest))], ""
	if len(page) < len(rest) {
		next = h.CursorOf(rest[len(page)].place()...)
	}
	items := make([]*problemJSON, len(page))
	var warnings []relay.Warning
	if len(page) > 0 {
		var readers []state.Reader
		if readers, warnings, err = h.Readers(); err != nil {
			return err
		}
		for i := range page {
			if items[i], err = h.newJSON(readers, page[i]); err != nil {
				return err
			}
		}
	}
	return h.WriteEnvelope(200, web.Envelope{Success: true, Data: items, Next: web.OrNull(next), Total: &total, Warnings: warnings})
}

func (h Handler) newJSON(readers []state.Reader, p *Problem) (*problemJSON, error) {
	w := p.Webhook
	s := &problemJSON{
		Webhook: w.ID, Name: w.Name, URL: h.ShownURL(w), Problem: p.kind, State: NewStateJSON(h.Request, p.Condition),
		Since: web.TimeOfMS(p.Since), FailedDeliveries: p.Failed, UnsentEvents: p.Unsent, Late: p.Late > 0,
	}
	wait, err := PendingOf(readers, w.Ordinal)
	if err != nil {
		return nil, err
	}
	s.Pending, s.OldestPendingAt = wait.Pending, web.TimeOfMS(wait.Since)
	if s.State.Reason != nil {
		s.Message = *s.State.Reason
	}

	switch p.kind {
	case problemUnsent:
		s.Message = describeUnsent(p.counts.Unsent)
		s.Since = web.TimeOfMS(p.counts.Unsent.Since)
		return s, nil
	case problemLate:
		s.Message = strings.TrimSpace(s.Message + " " + p.describeLate())
		s.Since = s.OldestPendingAt
		return s, nil
	case problemFailures:
		return s, s.describeFailures(h.Request, readers, p)
	}

	s.NextAttemptAt = web.TimeOfMS(p.Until)
	switch p.Wait {
	case relay.WaitDisabled:
		s.Message = sentence(w.DisabledReason)
	case relay.WaitKeyBlocked:
		s.EventID, s.OrderingKey = p.EventID, p.OrderingKey
	case relay.WaitLimit:
		s.Limit = shownLimit(h.Request, p.Limit)
	case relay.WaitOnHold, relay.WaitFailing, relay.WaitPluginFailing:
		if p.OnError == "" || p.OnError == relay.OnErrorRetry { // otherwise no attempt has failed
			err = s.describeLastFailure(h.Request, readers, p)
		}
	}
	return s, err
}

// describeLastFailure adds how the last attempt failed, with the start of the response.
func (j *problemJSON) describeLastFailure(r *web.Request, readers []state.Reader, p *Problem) error {
	last, reader, err := lastFailure(readers, p.Webhook.Ordinal)
	if last == nil || err != nil {
		return err
	}
	details, err := attempts.LoadDetails(reader, last)
	j.Message = causeOf(last.StatusCode, last.Error, attempts.ResponseExcerpt(r, p.Webhook.Ordinal, details))
	return err
}

// describeFailures adds since when deliveries have failed, and why the last one did.
func (j *problemJSON) describeFailures(r *web.Request, readers []state.Reader, p *Problem) error {
	var since int64
	var newest *relay.Failure
	var excerpt *string
	for _, reader := range readers {
		first, last, err := partitionstate.FirstAndLastFailure(reader, p.Webhook.Ordinal)
		if err != nil {
			return err
		}
		if first != nil && (since == 0 || first.FailedAt < since) {
			since = first.FailedAt
		}
		if last != nil && (newest == nil || last.FailedAt > newest.FailedAt) {
			newest = last
			if excerpt, err = attempts.FailureExcerpt(r, reader, last); err != nil {
				return err
			}
		}
	}
	j.Message, j.Since = fmt.Sprintf("%d deliveries have failed.", p.Failed), web.TimeOfMS(since)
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

// PendingOf summarizes a webhook's pending deliveries over all partitions.
func PendingOf(readers []state.Reader, webhook uint32) (all partitionstate.PendingSummary, err error) {
	for _, reader := range readers {
		part, err := partitionstate.SummarizePending(reader, webhook)
		if err != nil {
			return all, err
		}

		all.Pending += part.Pending
		if all.Since == 0 || part.Since > 0 && part.Since < all.Since {
			all.Since = part.Since
		}
	}
	return all, nil
}

// WithProblem is the value of the parameter status that selects the webhooks of GET /api/problems.
const WithProblem = "problem"
