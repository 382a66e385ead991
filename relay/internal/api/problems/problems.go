// Package problems decides what needs attention, and the state of a webhook that explains it.
package problems

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// Service has what the handlers need besides the request.
type Service struct {
	Partitions Counters
	Queries    query.Cluster
	Receivers  Receivers
	Cluster    Cluster
	Refused    RefusedStore
	Flows      Flows
	Inbound    Inbound
	Registry   *registry.Registry
	KeyStore   *access.KeyStore
	Now        func() time.Time

	pacedAt sync.Map // when a webhook was last seen at its rate limit: unix ms by ordinal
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
	return s.survey(tenant, only...).problems()
}

func (s survey) problems() []*Problem {
	return s.where(func(p *Problem) bool {
		// Programs know a webhook whose few attempts have all failed by its failed deliveries.
		few := p.kind == "failing" && s.health[p.Webhook.Ordinal].Status == "" && p.attempts.Dead && p.Failed > 0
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

// limited returns the webhooks that wait for a limit, the longest wait first. Find has them only if
// they are late, because a limit may have been set on purpose.
func (s survey) limited() []*Problem {
	return s.where(func(p *Problem) bool {
		all := s.ConditionsOf(p.Webhook)
		i := slices.IndexFunc(all, func(c Condition) bool { return c.Wait == relay.WaitLimit })
		if i < 0 || all[0].Waiting != WaitsQueued && all[0].Waiting != "" { // something else stops the deliveries
			return false
		}
		p.Condition, p.kind = all[i], all[i].problem
		return true
	})
}

// survey has the judged webhooks of which anything is known. Not all of them need attention.
type survey struct {
	*Facts
	judged []Problem
}

// where returns the problems that selects accepts, the worst first.
func (s survey) where(selects func(*Problem) bool) (all []*Problem) {
	for _, p := range s.judged {
		if selects(&p) {
			all = append(all, &p)
		}
	}

	slices.SortFunc(all, worstFirst)
	return all
}

// survey asks other nodes. Its arguments are those of Find.
func (s *Service) survey(tenant uint32, only ...uint32) survey {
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
	s.forgetPaced(f.now)

	troubled = slices.AppendSeq(troubled, maps.Keys(f.Counts))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.health))
	troubled = slices.AppendSeq(troubled, maps.Keys(f.streaks)) // includes those with obstacles

	var judged []Problem
	for _, ordinal := range slices.Compact(SetOf(troubled...).Ordinals) {
		if w := s.Registry.Webhook(ordinal); w != nil && (w.Store == tenant || tenant == partitionstate.AllTenants) {
			judged = append(judged, s.judge(f, w))
		}
	}
	return survey{f, judged}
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
	find := survey.problems
	p := web.Params{Request: h.Request}
	if p.Choice("limited", "true", "false") == "true" {
		find = survey.limited
	}
	onlyOwn := p.Choice("own", "true", "false") == "true"
	if p.Err != nil {
		return p.Err
	}
	var all []*Problem
	if only != 0 {
		all = find(h.survey(h.Tenant, only))
	} else {
		all = find(h.survey(h.Tenant))
	}
	if onlyOwn {
		all = slices.DeleteFunc(all, func(p *Problem) bool { return !p.isOwn() })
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
	items, warnings, err := h.describe(page)
	if err != nil {
		return err
	}
	return h.WriteEnvelope(200, web.Envelope{Success: true, Data: items, Next: web.OrNull(next), Total: &total, Warnings: warnings})
}

// describe returns the JSON of problems. If an error explains one, its message is that error with the response.
func (h Handler) describe(page []*Problem) ([]*problemJSON, []relay.Warning, error) {
	items := make([]*problemJSON, len(page))
	if len(page) == 0 {
		return items, nil, nil
	}

	args := make([]historyArgs, len(page))
	for i, p := range page {
		args[i] = historyArgs{p.Webhook.Ordinal, p.kind == problemFailures, p.hasFailedAttempts()}
	}
	results, err := historyQuery.All(context.Background(), h.Node.Partitions, args)
	if err != nil {
		return nil, nil, err
	}

	histories := make([]history, len(page))
	var keys []query.Key[attempts.DetailsKey]
	for i := range histories {
		for part := range results.Values {
			histories[i].add(part[i])
		}
		if last := histories[i].Last; last != nil {
			keys = append(keys, last.Details)
		}
	}
	excerpts, err := attempts.LoadExcerpts(h.Request, keys)
	if err != nil {
		return nil, nil, err
	}

	for i, p := range page {
		items[i] = h.newJSON(p, histories[i])
		if last := histories[i].Last; last != nil {
			items[i].Message = causeOf(last.StatusCode, last.Error, excerpts[0])
			excerpts = excerpts[1:]
		}
	}
	return items, results.Warnings, nil
}

// hasFailedAttempts reports whether the problem is a state that failed attempts have caused.
func (p *Problem) hasFailedAttempts() bool {
	failing := p.Wait == relay.WaitOnHold || p.Wait == relay.WaitFailing || p.Wait == relay.WaitPluginFailing
	return failing && p.kind == p.problem && (p.OnError == "" || p.OnError == relay.OnErrorRetry)
}

func (h Handler) newJSON(p *Problem, stored history) *problemJSON {
	w := p.Webhook
	s := &problemJSON{
		Webhook: w.ID, Name: w.Name, URL: h.ShownURL(w), Problem: p.kind, State: NewStateJSON(h.Request, p.Condition),
		Since: web.TimeOfMS(p.Since), FailedDeliveries: p.Failed, UnsentEvents: p.Unsent, Late: p.Late > 0,
		Pending: stored.Pending.Pending, OldestPendingAt: web.TimeOfMS(stored.Pending.Since),
	}
	if s.State.Reason != nil {
		s.Message = *s.State.Reason
	}

	switch p.kind {
	case problemUnsent:
		s.Message = describeUnsent(p.counts.Unsent)
		s.Since = web.TimeOfMS(p.counts.Unsent.Since)
		return s
	case problemLate:
		s.Message = strings.TrimSpace(s.Message + " " + p.describeLate())
		s.Since = s.OldestPendingAt
		return s
	case problemFailures:
		s.Message = fmt.Sprintf("%d deliveries have failed.", p.Failed)
		s.Since = web.TimeOfMS(stored.FirstFailedAt)
		return s
	}

	s.NextAttemptAt = web.TimeOfMS(p.Until)
	switch p.Wait {
	case relay.WaitDisabled:
		s.Message = sentence(w.DisabledReason)
	case relay.WaitKeyBlocked:
		s.EventID, s.OrderingKey = p.EventID, p.OrderingKey
	case relay.WaitLimit:
		s.Limit = shownLimit(h.Request, p.Limit)
	}
	return s
}

// sentence returns a text that begins with a capital letter and ends with a full stop.
func sentence(text string) string {
	text = capitalized(strings.TrimSpace(text))
	if strings.HasSuffix(text, ".") || strings.HasSuffix(text, "!") || strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// WithProblem is the value of the parameter status that selects the webhooks of GET /api/problems.
const WithProblem = "problem"
