// Package stats serves the statistics of webhooks and of tenants.
package stats

import (
	"context"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Judge    *attention.Judge
	Backlogs Backlogs
}

// Handler serves the statistics of webhooks and of tenants.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type statsJSON struct {
	Window      *string `json:"window"` // null if the request has since or until
	Since       any     `json:"since"`
	Until       any     `json:"until"`
	StepSeconds int64   `json:"step_seconds"` // of the series
	countsJSON
	Cancelled    int64                 `json:"cancelled"`
	FilterErrors int64                 `json:"filter_errors"` // events for which the filter failed
	SuccessRate  *float64              `json:"success_rate"`  // of the finished deliveries; null if there are none
	Backlog      backlogJSON           `json:"backlog"`
	Groups       []groupJSON           `json:"groups"`
	ByEvent      map[string]*typeStats `json:"by_event"`
	ByStatusCode map[string]int64      `json:"by_status_code"`
	Series       []point               `json:"series"`
	Status       string                `json:"status"` // current status of the webhook
	Next         any                   `json:"next_attempt_at"`
}

type typeStats struct {
	Deliveries int64 `json:"deliveries"`
	Succeeded  int64 `json:"succeeded"`
	Failed     int64 `json:"failed"`
	Filtered   int64 `json:"filtered"`
	Superseded int64 `json:"superseded"`
}

// countsJSON has the numbers of a webhook in some time.
type countsJSON struct {
	Deliveries int64 `json:"deliveries"`
	Succeeded  int64 `json:"succeeded"`
	Failed     int64 `json:"failed"`
	Pending    int64 `json:"pending"`
	Filtered   int64 `json:"filtered"`
	Superseded int64 `json:"superseded"`
	Attempts   int64 `json:"attempts"`
	// FailedAttempts counts attempts when they ended, so a later replay does not change it.
	FailedAttempts int64 `json:"failed_attempts"`
	latency
}

// successRate returns the share of the finished deliveries that succeeded, or nil if there are none.
func (c *countsJSON) successRate() *float64 {
	if c.Succeeded+c.Failed <= 0 {
		return nil
	}
	return new(float64(c.Succeeded) / float64(c.Succeeded+c.Failed))
}

type point struct {
	At any `json:"at"`
	countsJSON
}

// latency has the durations of attempts; null if there were none.
type latency struct {
	Average *float64 `json:"average_response_time_ms"`
	P50     *float64 `json:"p50"`
	P95     *float64 `json:"p95"`
	P99     *float64 `json:"p99"`
}

// backlogJSON describes all unfinished deliveries, also those from before the window.
type backlogJSON struct {
	Pending int64 `json:"pending"`
	Since   any   `json:"since"`
}

// Get serves GET /api/webhooks/{id}/stats.
func (h Handler) Get(webhook *relay.Webhook) error {
	w, err := readStatsRange(h.Request)
	if err != nil {
		return err
	}
	results, err := webhookQuery.All(context.Background(), h.Node.Partitions, w.of(webhook.Ordinal))
	if err != nil {
		return err
	}

	total := partitionstate.Counters{}
	points := series{}
	var wait partitionstate.PendingSummary
	for part := range results.Values {
		wait.Add(part.Pending)
		for step, counters := range part.Steps {
			total.Add(counters)
			points.add(step, counters)
		}
	}

	s := summary(total)
	s.Window, s.Series = web.OrNull(w.name), []point{}
	s.Since = web.TimeOfMS(w.since)
	s.Until = web.TimeOfMS(w.until)
	s.StepSeconds = w.step / 1000
	s.Backlog = backlogJSON{wait.Pending, web.TimeOfMS(wait.DueSince(webhook, h.Node.Now().UnixMilli()))}
	s.Groups = h.longestBacklogs(webhook, s)
	trouble := attention.WebhookHealth(h.Judge.Receivers, webhook)
	s.Status, s.Next = trouble.Status, web.TimeOfMS(trouble.NextAt)
	for step := w.since - w.since%w.step; step <= w.last; step += w.step {
		s.Series = append(s.Series, point{web.TimeOfMS(step), countsOf(points[step])})
	}
	return h.Succeed(200, s, results.Warnings...)
}

func summary(c partitionstate.Counters) *statsJSON {
	s := &statsJSON{
		countsJSON:   countsOf(c),
		Cancelled:    c.Count(relay.Cancelled),
		FilterErrors: c[partitionstate.Counter{Kind: partitionstate.CountFilterErrors}],
		ByEvent:      map[string]*typeStats{},
		ByStatusCode: map[string]int64{},
	}
	s.SuccessRate = s.successRate()
	for k, n := range c {
		switch {
		case k.Kind == partitionstate.CountCode && k.Arg > 0:
			s.ByStatusCode[strconv.Itoa(int(k.Arg))] = n
		case k.Kind == partitionstate.CountType:
			s.ofType(k.Type).Deliveries = n
		case k.Kind == partitionstate.CountTypeState:
			switch relay.State(k.Arg) {
			case relay.Succeeded:
				s.ofType(k.Type).Succeeded = n
			case relay.Dead:
				s.ofType(k.Type).Failed = n
			case relay.Filtered:
				s.ofType(k.Type).Filtered = n
			case relay.Superseded:
				s.ofType(k.Type).Superseded = n
			}
		}
	}
	return s
}

func (s *statsJSON) ofType(name string) *typeStats {
	if s.ByEvent[name] == nil {
		s.ByEvent[name] = &typeStats{}
	}
	return s.ByEvent[name]
}

func latencyOf(c partitionstate.Counters) latency {
	n := c[partitionstate.Counter{Kind: partitionstate.CountAttempts}]
	if n == 0 {
		return latency{}
	}

	total := web.Milliseconds(c[partitionstate.Counter{Kind: partitionstate.CountDuration}])
	return latency{new(total / float64(n)), new(c.Quantile(0.50)), new(c.Quantile(0.95)), new(c.Quantile(0.99))}
}

func countsOf(c partitionstate.Counters) countsJSON {
	n := countsJSON{
		Deliveries: c[partitionstate.Counter{Kind: partitionstate.CountCreated}], Succeeded: c.Count(relay.Succeeded),
		Failed: c.Count(relay.Dead), Filtered: c.Count(relay.Filtered), Superseded: c.Count(relay.Superseded),
		Attempts: c[partitionstate.Counter{Kind: partitionstate.CountAttempts}], latency: latencyOf(c),
	}
	n.FailedAttempts = n.Attempts - c.SucceededAttempts()
	n.Pending = max(0, n.Deliveries-n.Succeeded-n.Failed-n.Filtered-n.Superseded-c.Count(relay.Cancelled))
	return n
}
