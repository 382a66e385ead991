package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Attempt is one HTTP request of a delivery.
type Attempt struct {
	Answer `json:"-"`

	ID          string `json:"id"`
	DeliveryID  string `json:"delivery_id"`
	EventID     string `json:"event_id"`
	OrderingKey string `json:"ordering_key"` // of the event, or empty
	Event       string `json:"event"`
	WebhookID   string `json:"webhook_id"`
	Attempt     int    `json:"attempt"` // 1 is the first
	Status      string `json:"status"`  // succeeded failed filtered
	// References has up to three references of the event, unless its data is gone or hidden.
	References []Reference `json:"references"`
	// ResponseCode is 0 if there was no response.
	ResponseCode int `json:"response_code"`
	// Error starts with a stable code: timeout, dns, status_500, ...
	Error      string      `json:"error"`
	Batch      *SentBatch  `json:"batch"` // nil: the event was not sent in an array
	Rule       string      `json:"rule"`  // that decided the attempt, such as success or item_give_up, or ""
	DurationMS float64     `json:"duration_ms"`
	Phases     *Phases     `json:"phases"`
	Request    *Exchange   `json:"request"` // nil if no request was made
	Response   *Exchange   `json:"response"`
	Plugins    []PluginRun `json:"plugins"`
	// PluginBodiesMissing says why plugins could not rebuild the request's body, or the requested plugin bodies.
	PluginBodiesMissing string `json:"plugin_bodies_missing"`
	Evidence            string `json:"evidence"` // full reduced
	Node                string `json:"node"`
	// Address is the IP address that the node connected to. It is set if Evidence is full.
	Address string `json:"address"`
	Test    bool   `json:"test"`
	Replay  bool   `json:"replay"`
	// ResponseBytes is how much of the response body was read.
	ResponseBytes int       `json:"response_bytes"`
	CreatedAt     time.Time `json:"created_at"`
	// NextAttemptAt is zero if there is no further attempt.
	NextAttemptAt time.Time `json:"next_attempt_at"`
	WillResend    bool      `json:"will_resend"` // an automatic resend was scheduled after it
	// Erased reports whether the event was erased, so that it can't be resent.
	Erased bool `json:"erased"`
}

// Phases are the durations of an attempt's parts.
type Phases struct {
	DNSMS       float64 `json:"dns_ms"`
	ConnectMS   float64 `json:"connect_ms"`
	TLSMS       float64 `json:"tls_ms"`
	FirstByteMS float64 `json:"first_byte_ms"`
}

// Exchange is a request or a response. Secrets in it are masked.
type Exchange struct {
	// Method and URL belong to a request. Method is empty if plugins may have changed it and could not run again.
	Method  string            `json:"method"`
	URL     string            `json:"url"`
	Headers map[string]string `json:"headers"`
	Body    string            `json:"body"`
	// URLIncomplete is set if URL is only the webhook's. Plugins may have added a path or a query, which are not known.
	URLIncomplete bool `json:"url_incomplete"`
	// URLMissing says why the settings with which a request was made are not known. URL is then empty.
	URLMissing string `json:"url_missing"`
	// HeadersMissing says why some headers of a request are left out.
	HeadersMissing string `json:"headers_missing"`
	// BodyMissing says why the body of a request is not known, for example because its event was erased.
	BodyMissing string `json:"body_missing"`
	// BodyEncoding is base64 if the body is not text.
	BodyEncoding string `json:"body_encoding"`
	// BodyBase64 has the exact bytes of a request's body that is not UTF-8.
	BodyBase64 string `json:"body_base64"`
	Truncated  bool   `json:"truncated"`
}

// AttemptFilter selects attempts. The zero value selects all.
type AttemptFilter struct {
	Status       string // succeeded failed filtered
	Event        string
	EventID      string
	ResponseCode int
	Text         string // text that occurs in the event's data
	Since, Until time.Time
	Limit        int // maximum number of results; 0: no limit
	// PluginBodies requests the input and output of each plugin.
	PluginBodies bool
}

// ListAttempts lists a webhook's attempts, newest first.
func (c *Client) ListAttempts(ctx context.Context, webhookID string, f AttemptFilter) iter.Seq2[*Attempt, error] {
	q := filters("status", f.Status, "event", f.Event, "event_id", f.EventID, "response_code", code(f.ResponseCode), "text", f.Text, "since", stamp(f.Since), "until", stamp(f.Until))
	if f.PluginBodies {
		q.Set("plugin_bodies", "true")
	}
	return list[Attempt](ctx, c, webhookPath(webhookID, "/logs"), q, f.Limit)
}

// Stats are a webhook's statistics for a time window.
type Stats struct {
	Answer `json:"-"`

	Window      string    `json:"window"` // "" for GetStatsBetween
	Since       time.Time `json:"since"`
	Until       time.Time `json:"until"`
	StepSeconds int       `json:"step_seconds"` // of Series
	Deliveries  int64     `json:"deliveries"`
	Succeeded   int64     `json:"succeeded"`
	Failed      int64     `json:"failed"`
	Pending     int64     `json:"pending"`
	Filtered    int64     `json:"filtered"`
	Cancelled   int64     `json:"cancelled"`
	Superseded  int64     `json:"superseded"` // skipped for a newer event: see LatestOnly
	// FilterErrors counts the events for which the webhook's filter failed. Such events do not match.
	FilterErrors int64 `json:"filter_errors"`
	Attempts     int64 `json:"attempts"`
	// FailedAttempts stays the same when a retry or replay succeeds later.
	FailedAttempts int64 `json:"failed_attempts"`
	// The following fields are nil if no delivery has ended.
	SuccessRate           *float64              `json:"success_rate"`
	AverageResponseTimeMS *float64              `json:"average_response_time_ms"`
	P50                   *float64              `json:"p50"`
	P95                   *float64              `json:"p95"`
	P99                   *float64              `json:"p99"`
	Backlog               Backlog               `json:"backlog"`
	Groups                []GroupBacklog        `json:"groups"` // the five longest, the longest first
	ByEvent               map[string]EventStats `json:"by_event"`
	ByStatusCode          map[string]int64      `json:"by_status_code"`
	Series                []Point               `json:"series"`
	// Status is the webhook's current status. With breaker_open, NextAttemptAt is when the receiver is tried again.
	Status        string    `json:"status"`
	NextAttemptAt time.Time `json:"next_attempt_at"`
}

// EventStats are the statistics of one event type.
type EventStats struct {
	Deliveries int64 `json:"deliveries"`
	Succeeded  int64 `json:"succeeded"`
	Failed     int64 `json:"failed"`
	Filtered   int64 `json:"filtered"`
	Superseded int64 `json:"superseded"`
}

// Point is one step of the time series.
type Point struct {
	At                    time.Time `json:"at"`
	Deliveries            int64     `json:"deliveries"`
	Succeeded             int64     `json:"succeeded"`
	Failed                int64     `json:"failed"`
	Pending               int64     `json:"pending"`
	Filtered              int64     `json:"filtered"`
	Superseded            int64     `json:"superseded"`
	Attempts              int64     `json:"attempts"`
	FailedAttempts        int64     `json:"failed_attempts"`
	AverageResponseTimeMS *float64  `json:"average_response_time_ms"` // nil if there was no attempt
	P50                   *float64  `json:"p50"`
	P95                   *float64  `json:"p95"`
	P99                   *float64  `json:"p99"`
}

// Backlog describes all of a webhook's unfinished deliveries.
type Backlog struct {
	Pending int64      `json:"pending"`
	Since   *time.Time `json:"since"` // when the oldest one's event was accepted; nil if there is none
}

// GroupBacklog counts the deliveries of one group that wait for their first attempt: see Webhook.FairBy.
type GroupBacklog struct {
	Name    string `json:"name"` // "" for events without a group of their own
	Waiting int64  `json:"waiting"`
}

// GetStats returns a webhook's statistics. window is 1h, 24h or 7d; "" means 24h.
func (c *Client) GetStats(ctx context.Context, webhookID, window string) (*Stats, error) {
	return one[Stats](ctx, c, call{method: http.MethodGet, path: webhookPath(webhookID, "/stats"), query: filters("window", window)}, nil)
}

// GetStatsBetween returns a webhook's statistics for a time range, which is at most as long as the gateway's retention.
// The default of until is the current time, that of since 24 hours earlier.
func (c *Client) GetStatsBetween(ctx context.Context, webhookID string, since, until time.Time) (*Stats, error) {
	return one[Stats](ctx, c, call{method: http.MethodGet, path: webhookPath(webhookID, "/stats"), query: filters("since", stamp(since), "until", stamp(until))}, nil)
}

// SentBatch is a request whose body is an array of events.
type SentBatch struct {
	ID   string `json:"id"`   // its header webhook-id
	Size int    `json:"size"` // number of events
}
