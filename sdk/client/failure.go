package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// Failure is a delivery in the dead-letter queue.
type Failure struct {
	Answer `json:"-"`

	ID               string `json:"id"`
	EventID          string `json:"event_id"`
	OrderingKey      string `json:"ordering_key"` // of the event, or empty
	Event            string `json:"event"`
	WebhookID        string `json:"webhook_id"`
	WebhookName      string `json:"webhook_name"`
	Attempts         int    `json:"attempts"`
	LastResponseCode int    `json:"last_response_code"`
	LastError        string `json:"last_error"`
	Status           string `json:"status"`      // dead replaying replayed dismissed
	WillResend       bool   `json:"will_resend"` // edgerelay will resend it by itself
	// DeliveryStatus says how a replayed delivery has ended, such as succeeded or filtered. It may be empty.
	DeliveryStatus string `json:"delivery_status"`
	// References has up to three references of the event, unless its data is gone or hidden.
	References []Reference `json:"references"`
	// Payload is the request body that was not delivered.
	Payload   json.RawMessage `json:"payload"`
	CreatedAt time.Time       `json:"created_at"`
	FailedAt  time.Time       `json:"failed_at"`
}

// Outage summarizes the deliveries that a webhook lost because its receiver was unavailable.
type Outage struct {
	Answer `json:"-"`

	WebhookID   string    `json:"webhook_id"`
	WebhookName string    `json:"webhook_name"`
	Deliveries  int       `json:"deliveries"` // failures in the dead-letter queue because of the outage
	AtLeast     bool      `json:"at_least"`   // there are more than Deliveries
	Since       time.Time `json:"since"`      // when the first of them failed permanently
	Until       time.Time `json:"until"`
	Schedule    string    `json:"schedule"`    // the webhook's retry schedule, such as "3 attempts over about 3 seconds"
	AutoReplay  bool      `json:"auto_replay"` // the webhook's setting
	Automatic   int       `json:"automatic"`   // how many of Deliveries are sent again by themselves
}

// ListOutages lists the webhooks that lost deliveries because their receivers were unavailable. Replayed failures do
// not count.
func (c *Client) ListOutages(ctx context.Context) iter.Seq2[*Outage, error] {
	return list[Outage](ctx, c, "/api/outages", nil, 0)
}

// ListFailures lists a webhook's dead-letter queue, newest first.
func (c *Client) ListFailures(ctx context.Context, webhookID string) iter.Seq2[*Failure, error] {
	return list[Failure](ctx, c, webhookPath(webhookID, "/replay"), nil, 0)
}

// FailureFilter selects failures. The zero value selects all.
type FailureFilter struct {
	Status       string // failed replaying replayed dismissed
	Event        string // only this type, or order.*
	ResponseCode int
	Error        string    // a code such as timeout, or a whole error, whose numbers may differ
	Since, Until time.Time // when they failed
	Limit        int       // maximum number of results; 0: no limit
}

func (f *FailureFilter) query() url.Values {
	return filters("status", f.Status, "event", f.Event, "response_code", code(f.ResponseCode),
		"error", f.Error, "since", stamp(f.Since), "until", stamp(f.Until))
}

// FindFailures lists the selected failures of a webhook's dead-letter queue, newest first.
func (c *Client) FindFailures(ctx context.Context, webhookID string, f FailureFilter) iter.Seq2[*Failure, error] {
	return list[Failure](ctx, c, webhookPath(webhookID, "/replay"), f.query(), f.Limit)
}

// FindAllFailures is FindFailures for all webhooks of the tenant.
func (c *Client) FindAllFailures(ctx context.Context, f FailureFilter) iter.Seq2[*Failure, error] {
	return list[Failure](ctx, c, "/api/failures", f.query(), f.Limit)
}

// FailureCause has the failures with the same response code and error.
type FailureCause struct {
	ResponseCode int    `json:"response_code"` // 0: there was no response
	Error        string `json:"error"`         // of the newest failure; the numbers in other errors may differ
	// ResponseExcerpt is the start of the newest failure's response; "" if it is not stored.
	ResponseExcerpt string    `json:"response_excerpt"`
	Count           int       `json:"count"`
	WillResend      int       `json:"will_resend_count"` // how many of them edgerelay will resend by itself
	WebhookCount    int       `json:"webhook_count"`     // how many webhooks have such failures
	WebhookName     string    `json:"webhook_name"`      // if there is only one
	FirstFailedAt   time.Time `json:"first_failed_at"`
	LastFailedAt    time.Time `json:"last_failed_at"`
}

// FailureCauses groups failures by cause, the largest group first.
type FailureCauses struct {
	Answer

	Causes  []FailureCause
	AtLeast bool // there are more failures than these, which are the newest
}

// GetFailureCauses groups the selected failures by cause. Without a status it selects those that can be replayed. Limit
// has no effect.
func (c *Client) GetFailureCauses(ctx context.Context, webhookID string, f FailureFilter) (*FailureCauses, error) {
	return c.failureCauses(ctx, webhookPath(webhookID, "/replay/causes"), f)
}

// GetAllFailureCauses is GetFailureCauses for all webhooks of the tenant.
func (c *Client) GetAllFailureCauses(ctx context.Context, f FailureFilter) (*FailureCauses, error) {
	return c.failureCauses(ctx, "/api/failures/causes", f)
}

func (c *Client) failureCauses(ctx context.Context, path string, f FailureFilter) (*FailureCauses, error) {
	p, err := c.do(ctx, call{method: http.MethodGet, path: path, query: f.query(), fits: isList})
	if err != nil {
		return nil, err
	}
	causes := &FailureCauses{Answer: p.Answer, AtLeast: p.atLeast}
	return causes, decode(p.Raw, &causes.Causes)
}

// ReplayRequest selects the failures to replay: by id, by the time of the failure, or all. Event, ResponseCode and Error
// limit the last two to some of them.
type ReplayRequest struct {
	FailureIDs   []string  `json:"failure_ids,omitzero"`
	Since, Until time.Time `json:"-"`
	All          bool      `json:"all,omitzero"`
	Event        string    `json:"event,omitzero"` // only this type, or order.*; not with ids
	ResponseCode int       `json:"response_code,omitzero"`
	Error        string    `json:"error,omitzero"` // as in FailureFilter
	// AsAccepted uses the webhook's plugins at the time when the event was accepted, not the current ones.
	AsAccepted bool `json:"as_accepted,omitzero"`
	PerSecond  int  `json:"per_second,omitzero"` // maximum rate; 0: no limit
	DryRun     bool `json:"dry_run,omitzero"`    // only count the failures
	Dismissed  bool `json:"dismissed,omitzero"`  // the dismissed failures instead of the others
}

// Replayed is the result of a replay or resend.
type Replayed struct {
	Answer `json:"-"`

	Replayed int    `json:"replayed"`
	JobID    string `json:"job_id"` // set if the rest continues in the background; see GetJob
	Count    int    `json:"count"`  // with DryRun: the number of failures or events
	AtLeast  bool   `json:"at_least"`
	// ByStatus divides the Count of a resend. It is nil for a replay.
	ByStatus *ResendCounts `json:"by_status"`
	// Repeated is the part of Count that the receiver has, and gets again so that each key ends with its newest event.
	Repeated int `json:"repeated"`
	// NewestStates are the other delivered events that can arrive again without harm: see LatestOnly.
	NewestStates int `json:"newest_states"`
	// Replaced is the part of Count that is not sent, because latest_only has a newer event.
	Replaced int `json:"replaced"`

	Job     *Job      `json:"job"` // also if it has ended; nil if none was started
	LeftOut []LeftOut `json:"left_out"`
}

// ResendCounts counts the events of a resend by what has become of them so far.
type ResendCounts struct {
	Failed    int `json:"failed"`
	Waiting   int `json:"waiting"`
	Skipped   int `json:"skipped"`
	Delivered int `json:"delivered"`
}

// Replay sends failures from the dead-letter queue again. If the only id is not in the queue, it returns an error. If
// there are several ids, those that are not in the queue are ignored.
func (c *Client) Replay(ctx context.Context, webhookID string, r ReplayRequest) (*Replayed, error) {
	return c.replay(ctx, webhookPath(webhookID, "/replay"), r)
}

// ReplayAllWebhooks is Replay for all webhooks of the tenant, in one job. It does not take FailureIDs. The result says
// which webhooks were left out.
func (c *Client) ReplayAllWebhooks(ctx context.Context, r ReplayRequest) (*Replayed, error) {
	return c.replay(ctx, "/api/failures/replay", r)
}

func (c *Client) replay(ctx context.Context, path string, r ReplayRequest) (*Replayed, error) {
	return one[Replayed](ctx, c, call{method: http.MethodPost, path: path}, r.body())
}

func (r ReplayRequest) body() any {
	type plain ReplayRequest
	in := struct {
		plain
		ID string `json:"failure_id,omitzero"`
		span
	}{plain: plain(r), span: spanOf(r.Since, r.Until)}
	if len(r.FailureIDs) == 1 {
		in.ID, in.FailureIDs = r.FailureIDs[0], nil
	}
	return in
}

// Dismissed is the result of Dismiss.
type Dismissed struct {
	Answer `json:"-"`
	Count  int `json:"count"` // with DryRun: how many would be dismissed
}

// Dismiss removes failures from the counts, and from bulk and automatic replays. They can still be listed and replayed.
// r must not have AsAccepted, PerSecond or Dismissed.
func (c *Client) Dismiss(ctx context.Context, webhookID string, r ReplayRequest) (*Dismissed, error) {
	return one[Dismissed](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/dismiss")}, r.body())
}

// DismissAllWebhooks is Dismiss for all webhooks of the tenant. It does not take FailureIDs.
func (c *Client) DismissAllWebhooks(ctx context.Context, r ReplayRequest) (*Dismissed, error) {
	return one[Dismissed](ctx, c, call{method: http.MethodPost, path: "/api/failures/dismiss"}, r.body())
}

// Tried is the result of TryNow.
type Tried struct {
	Answer  `json:"-"`
	Pending int `json:"pending"` // the deliveries that were waiting
}

// TryNow attempts a webhook's waiting deliveries at once, despite retry delays, Retry-After and the circuit breaker.
func (c *Client) TryNow(ctx context.Context, webhookID string) (*Tried, error) {
	return one[Tried](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/try-now")}, struct{}{})
}

// ResendRequest selects the events to send again: one event, or all events of a time range that match the webhook's
// current settings. Missing leaves out those that it has already got.
type ResendRequest struct {
	EventID string `json:"event_id,omitzero"`
	// OrderingKey selects one of several events with the same id; "" selects any.
	OrderingKey  string    `json:"ordering_key,omitzero"`
	Since, Until time.Time `json:"-"`
	Missing      bool      `json:"missing,omitzero"`
	Event        string    `json:"event,omitzero"` // with a range: only this type, or order.*
	// AsAccepted uses the webhook's plugins at the time when the event was accepted, not the current ones.
	AsAccepted bool `json:"as_accepted,omitzero"`
	PerSecond  int  `json:"per_second,omitzero"` // with a range: maximum rate; 0: no limit
	DryRun     bool `json:"dry_run,omitzero"`    // with a range: only count the events
	// WhileSwitchedOff limits Missing to the events that the webhook missed because it was switched off. Since is
	// optional then.
	WhileSwitchedOff bool `json:"while_switched_off,omitzero"`
	// Waiting, with a range, also attempts the waiting deliveries now.
	Waiting bool `json:"waiting,omitzero"`
}

// Resend delivers events again. By default the webhook's current settings decide how. If the delivery of a single event
// waits for its retry, it is attempted now.
func (c *Client) Resend(ctx context.Context, webhookID string, r ResendRequest) (*Replayed, error) {
	type plain ResendRequest
	in := struct {
		plain
		span
	}{plain(r), spanOf(r.Since, r.Until)}
	return one[Replayed](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/resend")}, in)
}

// SkipRequest selects the waiting deliveries to skip: of one event, or by when the events were published and by type.
type SkipRequest struct {
	EventID string `json:"event_id,omitzero"`
	// OrderingKey selects one of several events with the same id; "" selects any.
	OrderingKey string    `json:"ordering_key,omitzero"`
	Since       time.Time `json:"since,omitzero"`
	Until       time.Time `json:"until,omitzero"`
	Event       string    `json:"event,omitzero"`      // only this type, or order.*
	PerSecond   int       `json:"per_second,omitzero"` // maximum rate; 0: no limit
	DryRun      bool      `json:"dry_run,omitzero"`    // only count the deliveries
}

// Skipped is the result of Skip.
type Skipped struct {
	Answer `json:"-"`

	Skipped int    `json:"skipped"`
	JobID   string `json:"job_id"` // set if the rest continues in the background; see GetJob
	Job     *Job   `json:"job"`    // also if it has ended; nil with DryRun
	Count   int    `json:"count"`  // with DryRun: the number of deliveries
	AtLeast bool   `json:"at_least"`
}

// Skip ends waiting deliveries without sending them. They raise no alarm, and Resend can still send them.
func (c *Client) Skip(ctx context.Context, webhookID string, r SkipRequest) (*Skipped, error) {
	return one[Skipped](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/skip")}, r)
}

// GivenUp is a delivery that was given up.
type GivenUp struct {
	Answer `json:"-"`
	Delivery
}

// GiveUp turns a waiting delivery into a failure, which frees its ordering key and can be replayed later. orderingKey
// selects one of several events with the same id; "" selects any.
func (c *Client) GiveUp(ctx context.Context, webhookID, eventID, orderingKey string) (*GivenUp, error) {
	in := ResendRequest{EventID: eventID, OrderingKey: orderingKey}
	return one[GivenUp](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/give-up")}, in)
}

// span is a time range in a request. An open end is omitted.
type span struct {
	Since string `json:"since,omitzero"`
	Until string `json:"until,omitzero"`
}

func spanOf(since, until time.Time) span { return span{stamp(since), stamp(until)} }
