// Package problems serves what needs attention, as package attention has judged it.
package problems

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// Service has what the handlers need besides the request.
type Service struct{ *attention.Judge }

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

// ListWebhooks returns a function like Registry.List for the webhooks that need attention.
func ListWebhooks(problems []*attention.Problem) func(tenant, before uint32, limit int) []*relay.Webhook {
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
	find := attention.Survey.Problems
	p := web.Params{Request: h.Request}
	if p.Choice("limited", "true", "false") == "true" {
		find = attention.Survey.Limited
	}
	onlyOwn := p.Choice("own", "true", "false") == "true"
	if p.Err != nil {
		return p.Err
	}
	var all []*attention.Problem
	if only != 0 {
		all = find(h.Survey(h.Tenant, only))
	} else {
		all = find(h.Survey(h.Tenant))
	}
	if onlyOwn {
		all = slices.DeleteFunc(all, func(p *attention.Problem) bool { return !p.IsOwn() })
	}

	total, rest := len(all), all
	if len(cursor) > 0 {
		i, _ := slices.BinarySearchFunc(all, cursor, func(p *attention.Problem, at []uint64) int {
			return slices.Compare(p.Place(), at)
		})
		rest = all[i:]
	}
	page, next := rest[:min(limit, len(rest))], ""
	if len(page) < len(rest) {
		next = h.CursorOf(rest[len(page)].Place()...)
	}
	items, warnings, err := h.describe(page)
	if err != nil {
		return err
	}
	return h.WriteEnvelope(200, web.Envelope{Success: true, Data: items, Next: web.OrNull(next), Total: &total, Warnings: warnings})
}

// describe returns the JSON of problems. If an error explains one, its message is that error with the response.
func (h Handler) describe(page []*attention.Problem) ([]*problemJSON, []relay.Warning, error) {
	items := make([]*problemJSON, len(page))
	if len(page) == 0 {
		return items, nil, nil
	}

	args := make([]historyArgs, len(page))
	for i, p := range page {
		args[i] = historyArgs{p.Webhook.Ordinal, p.Kind == attention.ProblemFailed, p.HasFailedAttempts()}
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

func (h Handler) newJSON(p *attention.Problem, stored history) *problemJSON {
	w := p.Webhook
	dueSince := stored.Pending.DueSince(w, h.Node.Now().UnixMilli())
	s := &problemJSON{
		Webhook: w.ID, Name: w.Name, URL: h.ShownURL(w), Problem: p.Kind, State: NewStateJSON(h.Request, p.Condition),
		Since: web.TimeOfMS(p.Since), FailedDeliveries: p.Failed, UnsentEvents: p.Unsent, Late: p.Late > 0,
		Pending: stored.Pending.Pending, OldestPendingAt: web.TimeOfMS(dueSince),
	}
	if s.State.Reason != nil {
		s.Message = *s.State.Reason
	}

	switch p.Kind {
	case attention.ProblemUnsent:
		s.Message = attention.DescribeUnsent(p.Counts.Unsent)
		s.Since = web.TimeOfMS(p.Counts.Unsent.Since)
		return s
	case attention.ProblemLate:
		s.Message = strings.TrimSpace(s.Message + " " + p.DescribeLate())
		s.Since = s.OldestPendingAt
		return s
	case attention.ProblemFailed:
		s.Message = fmt.Sprintf("%d deliveries have failed.", p.Failed)
		s.Since = web.TimeOfMS(stored.FirstFailedAt)
		return s
	}

	s.NextAttemptAt = web.TimeOfMS(p.Until)
	switch p.Wait {
	case relay.WaitKeyBlocked:
		s.EventID, s.OrderingKey = p.EventID, p.OrderingKey
	case relay.WaitLimit:
		s.Limit = attention.ShownLimit(&h.Principal, p.Limit)
	}
	return s
}

// WithProblem is the value of the parameter status that selects the webhooks of GET /api/problems.
const WithProblem = "problem"
