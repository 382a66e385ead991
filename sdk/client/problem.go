package client

import (
	"context"
	"iter"
	"time"
)

// WebhookState says whether the events of a webhook arrive, and if not, why.
type WebhookState struct {
	Name     string    `json:"name"`     // such as active, on_hold or retry_after
	Summary  string    `json:"summary"`  // active delayed failing paused off
	Severity string    `json:"severity"` // ok notice problem
	Reason   string    `json:"reason"`   // a sentence for people
	Advice   string    `json:"advice"`   // what happens next, or what helps
	Since    time.Time `json:"since"`
	Until    time.Time `json:"until"` // of the next attempt, if it is known
	// With key_blocked and filter_failing, EventID is an event that shows the cause.
	EventID     string `json:"event_id"`
	OrderingKey string `json:"ordering_key"`
}

// Problem is a webhook that needs attention.
type Problem struct {
	Answer `json:"-"`

	WebhookID   string       `json:"webhook_id"`
	WebhookName string       `json:"webhook_name"`
	URL         string       `json:"url"`
	Problem     string       `json:"problem"` // such as on_hold, failed_deliveries, unsent_events or late
	State       WebhookState `json:"state"`
	Message     string       `json:"message"` // the cause, such as "HTTP 401: Invalid signature"
	Since       time.Time    `json:"since"`
	// NextAttemptAt is zero unless the endpoint is on hold.
	NextAttemptAt    time.Time `json:"next_attempt_at"`
	Pending          int64     `json:"pending"`
	OldestPendingAt  time.Time `json:"oldest_pending_at"`
	FailedDeliveries int       `json:"failed_deliveries"` // that were not replayed
	UnsentEvents     int       `json:"unsent_events"`
	Late             bool      `json:"late"` // deliveries have waited too long, or will
	// With key_blocked, EventID is the event that holds up OrderingKey.
	EventID     string `json:"event_id"`
	OrderingKey string `json:"ordering_key"`
	// With limited, Limit is what deliveries wait for: max_in_flight, rate_limit, host, node or share.
	Limit string `json:"limit"`
}

// ListProblems lists the webhooks that need attention, the worst first.
func (c *Client) ListProblems(ctx context.Context) iter.Seq2[*Problem, error] {
	return list[Problem](ctx, c, "/api/problems", nil, 0)
}

// ListLimited lists the webhooks whose deliveries wait for a limit. ListProblems has only the late ones.
func (c *Client) ListLimited(ctx context.Context) iter.Seq2[*Problem, error] {
	return list[Problem](ctx, c, "/api/problems", filters("limited", "true"), 0)
}
