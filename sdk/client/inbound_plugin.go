package client

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

// InboundPlugin is the plugin that turns the verified requests of an inbound endpoint into events and responses. The
// zero value removes the plugin.
type InboundPlugin struct {
	Name   string          `json:"name"` // split: the newest version; split@3: version 3
	Config json.RawMessage `json:"config,omitempty"`
	// OnError says what happens to a request on which the plugin fails. With keep, the default, it gets 200 and waits
	// for RetryInbound. With refuse, it gets 503. In an update, "" keeps the stored value.
	OnError string `json:"on_error,omitempty"`
}

// MarshalJSON encodes the zero value as null.
func (p InboundPlugin) MarshalJSON() ([]byte, error) {
	if p.Name == "" && p.Config == nil && p.OnError == "" {
		return []byte("null"), nil
	}
	type plain InboundPlugin
	return json.Marshal(plain(p))
}

// InboundTest is the input of TestInbound. The zero value runs the endpoint's plugin on the provider's sample.
type InboundTest struct {
	Request *SampleRequest `json:"request,omitzero"`
	Kept    bool           `json:"kept,omitzero"` // the oldest kept request takes the place of Request

	// One of these may take the place of the endpoint's plugin.
	Plugin string `json:"plugin,omitzero"` // a stored one, such as split@3
	Source string `json:"source,omitzero"` // a script in JavaScript
	Module []byte `json:"module,omitzero"` // a .wasm file

	Config json.RawMessage `json:"config,omitzero"` // default: that of the endpoint's plugin
}

// SampleRequest is a made-up request to an inbound endpoint. It needs no signature or token.
type SampleRequest struct {
	Method  string            `json:"method,omitzero"` // default: POST
	Headers map[string]string `json:"headers,omitempty"`
	Query   map[string]string `json:"query,omitempty"`
	Body    any               `json:"body,omitzero"` // a string is the text of the body; any other value becomes JSON
}

// InboundTestResult is what an inbound endpoint would do with a request.
type InboundTestResult struct {
	Answer `json:"-"`

	Result   string           `json:"result"` // as in InboundRequest
	Error    string           `json:"error"`  // why the plugin has failed
	Input    json.RawMessage  `json:"input"`  // the request as the plugin sees it
	Events   []InboundEvent   `json:"events"`
	Response *InboundResponse `json:"response"` // nil: the usual one
	Warnings []string         `json:"warnings"`

	ResponseHeaders map[string]string `json:"response_headers"` // those that the plugin has set

	Logs        []PluginLog `json:"logs"`
	DurationUS  int64       `json:"duration_us"`
	Fuel        int64       `json:"fuel"`
	MemoryBytes int64       `json:"memory_bytes"`
}

// InboundEvent is an event that an inbound endpoint would publish.
type InboundEvent struct {
	Event       string          `json:"event"`
	ID          string          `json:"id"` // "": each request makes a new event
	OrderingKey string          `json:"ordering_key"`
	CreatedAt   time.Time       `json:"created_at"` // zero: the event would get the node's time
	Data        json.RawMessage `json:"data"`
}

// InboundResponse is a plugin's response to the sender.
type InboundResponse struct {
	Status      int    `json:"status"`
	ContentType string `json:"content_type"`
	Body        string `json:"body"`
}

// TestInbound returns what the inbound endpoint with an id or name would do with a request. Nothing is stored.
func (c *Client) TestInbound(ctx context.Context, id string, t InboundTest) (*InboundTestResult, error) {
	k := call{method: http.MethodPost, path: inboundPath(id) + "/test", timeout: pushTimeout, idempotent: true}
	return one[InboundTestResult](ctx, c, k, t)
}

// InboundRetry is the result of RetryInbound.
type InboundRetry struct {
	Retried  int                   `json:"retried"`  // requests that have passed and are no longer kept
	Events   int                   `json:"events"`   // their new events
	Failed   int                   `json:"failed"`   // requests that have failed again
	Waiting  int                   `json:"waiting"`  // requests behind a failed one with their ordering key
	Failures []InboundRetryFailure `json:"failures"` // the first ones
}

// InboundRetryFailure is a kept request that has failed again.
type InboundRetryFailure struct {
	EventID string `json:"event_id"` // of its delivery.inbound_failed; erasing that deletes the request
	Reason  string `json:"reason"`
}

// RetryInbound runs the requests that the inbound endpoint with an id or name keeps through its current plugin, oldest
// first. After an error, it returns what it has done so far. Calling it again stores no event twice.
func (c *Client) RetryInbound(ctx context.Context, id string) (InboundRetry, error) {
	type step struct {
		Answer `json:"-"`
		InboundRetry
		NextCursor *string `json:"next_cursor"`
	}

	total := InboundRetry{Failures: []InboundRetryFailure{}}
	k := call{method: http.MethodPost, path: inboundPath(id) + "/retry", idempotent: true}
	for cursor := (*string)(nil); ; {
		s, err := one[step](ctx, c, k, map[string]*string{"cursor": cursor})
		if err != nil {
			return total, err
		}

		total.Retried += s.Retried
		total.Events += s.Events
		total.Failed += s.Failed
		total.Waiting += s.Waiting
		if len(total.Failures) == 0 {
			total.Failures = s.Failures
		}

		cursor = s.NextCursor
		if cursor == nil {
			return total, nil
		}
	}
}
