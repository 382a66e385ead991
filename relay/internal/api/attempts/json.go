package attempts

import (
	"encoding/base64"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Exchange is the JSON of a request to a receiver, or of its response.
type Exchange struct {
	Method       string            `json:"method,omitempty"` // of a request, if it is known
	URL          string            `json:"url,omitempty"`    // the same
	Headers      map[string]string `json:"headers"`
	Body         *string           `json:"body"`
	BodyEncoding string            `json:"body_encoding,omitempty"` // base64 if the body is not text
	BodyBase64   []byte            `json:"body_base64,omitempty"`   // the exact bytes of a request's body that is not UTF-8
	Truncated    bool              `json:"truncated,omitempty"`
	URLMissing   string            `json:"url_missing,omitempty"`  // the reason, if the past settings are unknown
	BodyMissing  string            `json:"body_missing,omitempty"` // the reason, if a request has no body

	URLIncomplete  bool   `json:"url_incomplete,omitempty"`  // URL lacks any path and query that plugins added
	HeadersMissing string `json:"headers_missing,omitempty"` // the reason, if some of a request's are left out

	webhook   *relay.Webhook // with the settings of the request: see relay.Webhook.AtAttempt
	batch     *relay.Batch   // of which the body is an item; nil: none
	batchPath string         // with its placeholders filled in
	hash      uint64         // relay.Proof.RequestHash
}

type phases struct {
	DNS       float64 `json:"dns_ms"`
	Connect   float64 `json:"connect_ms"`
	TLS       float64 `json:"tls_ms"`
	FirstByte float64 `json:"first_byte_ms"`
}

// JSON is the JSON of an attempt.
type JSON struct {
	ID                  string            `json:"id"`
	DeliveryID          string            `json:"delivery_id"`
	EventID             string            `json:"event_id"`
	OrderingKey         string            `json:"ordering_key,omitempty"`
	Event               string            `json:"event"`
	References          []reference.Shown `json:"references,omitempty"`
	Webhook             string            `json:"webhook_id"`
	Attempt             int               `json:"attempt"`
	Status              string            `json:"status"`
	ResponseCode        *int              `json:"response_code"`
	Error               *string           `json:"error"`
	Rule                *string           `json:"rule"`
	Batch               *relay.SentBatch  `json:"batch"`
	DurationMS          float64           `json:"duration_ms"`
	Phases              *phases           `json:"phases"`
	Request             *Exchange         `json:"request"`
	Response            *Exchange         `json:"response"`
	Plugins             []PluginRunJSON   `json:"plugins"`
	PluginBodiesMissing string            `json:"plugin_bodies_missing,omitempty"` // the reason
	Evidence            string            `json:"evidence"`
	Node                string            `json:"node"`
	Address             string            `json:"address,omitempty"`
	Test                bool              `json:"test"`
	Replay              bool              `json:"replay"`
	ResponseBytes       int               `json:"response_bytes"`
	CreatedAt           any               `json:"created_at"`
	NextAttemptAt       any               `json:"next_attempt_at"`
	WillResend          bool              `json:"will_resend,omitempty"`
	Erased              bool              `json:"erased,omitempty"`

	isBodyDelayed bool // a later request may get the body
}

func attemptStatus(s relay.State) string {
	switch s {
	case relay.Succeeded, relay.Filtered:
		return s.String()
	}
	return "failed"
}

// NewJSON returns the JSON of an attempt. The request body is set only for tests, whose details contain it. For
// other attempts the caller rebuilds it from the event.
func NewJSON(settings *relay.Settings, w *relay.Webhook, a *relay.Attempt, v *relay.AttemptDetails) *JSON {
	s := &JSON{
		ID:         relay.AttemptID(w.Tenant, a.OrderingKey, a.EventID, w.Ordinal, a.LogIndex),
		DeliveryID: relay.DeliveryID(w.Tenant, a.OrderingKey, a.EventID, w.Ordinal), EventID: a.EventID,
		OrderingKey: a.OrderingKey, Event: a.EventType, Webhook: w.ID, Attempt: a.Attempt,
		Status: attemptStatus(a.State), ResponseCode: web.OrNull(a.StatusCode), Error: web.OrNull(a.Error),
		Rule: web.OrNull(a.Rule()), Batch: a.Batch,
		DurationMS:    web.Milliseconds(a.DurationUS),
		Plugins:       []PluginRunJSON{},
		Evidence:      "reduced",
		Node:          a.Node,
		Test:          a.Test,
		Replay:        a.Replay,
		ResponseBytes: a.ResponseBytes,
		CreatedAt:     web.TimeOfMS(a.StartedAt),
		NextAttemptAt: web.TimeOfMS(a.NextAt),
	}
	if a.AwaitedResend() { // the time depends on the receiver
		s.NextAttemptAt = nil
		s.WillResend = true
	}
	if a.Test { // a test gets its log index only when it is committed, but its event id is unique
		s.ID = relay.AttemptID(w.Tenant, a.OrderingKey, a.EventID, w.Ordinal, 0)
	}
	if !unsent(a) {
		s.Request = pastRequest(settings, w, a, v)
	}
	if v != nil {
		s.Plugins = NewPluginRunsJSON(v.Plugins)
	}
	if v != nil && !a.Batch.Shared() {
		s.Evidence, s.Address = "full", v.Remote
		s.Phases = &phases{web.Milliseconds(v.DNSUS), web.Milliseconds(v.ConnectUS), web.Milliseconds(v.TLSUS), web.Milliseconds(v.FirstByteUS)}
	}

	switch {
	case a.StatusCode == 0:
	case a.Proof.Response != nil:
		s.Response = responseOf(DetailsOfResponse(a.Proof.Response))
	case v != nil && len(v.ResponseBody)+len(v.ResponseHeaders) > 0:
		s.Response = responseOf(v)
	case a.ResponseBytes == 0:
		s.Response = responseOf(&relay.AttemptDetails{})
	}
	return s
}

// Shown returns the result of NewJSON as the request's key may see it, except for HideInternals.
func Shown(r *web.Request, w *relay.Webhook, a *relay.Attempt, v *relay.AttemptDetails) *JSON {
	s := NewJSON(r.Node.KeyStore.SettingsOf(w.Tenant), w, a, v)
	if s.Request != nil && s.Request.URLMissing == "" {
		s.Request.SetURL(r.ShownURL(s.Request.webhook))
		if a.Test && v != nil {
			showPluginParts(r, s.Request, w, v.Revision, v.TestPath, v.RequestHeaders)
		}
	}
	return s
}

// unsent reports whether no request was made because a plugin or the filter dropped the event or failed.
func unsent(a *relay.Attempt) bool {
	return a.State == relay.Filtered || relay.ParseAttemptError(a.Error).AtSender()
}

func responseOf(v *relay.AttemptDetails) *Exchange {
	x := &Exchange{Headers: map[string]string{}, Truncated: v.Truncated}
	for _, h := range v.ResponseHeaders {
		if old, ok := x.Headers[h[0]]; ok {
			h[1] = old + ", " + h[1]
		}
		x.Headers[h[0]] = strings.ToValidUTF8(h[1], "\ufffd")
	}
	x.setBody(v.ResponseBody)
	return x
}

func (e *Exchange) setBody(b []byte) {
	text, ok := web.TextOf(b, e.Headers["Content-Type"])
	if !ok {
		text, e.BodyEncoding = base64.StdEncoding.EncodeToString(b), "base64"
	}
	e.Body = &text
}

// HideInternals leaves out of an attempt what concerns only the tenant and not its customer.
func (a *JSON) HideInternals(r *web.Request) *JSON {
	if r.Principal.Customer == "" {
		return a
	}

	a.Node = ""
	a.Plugins = []PluginRunJSON{}
	switch {
	case a.Request == nil || a.PluginBodiesMissing == "" || a.Request.BodyMissing != a.PluginBodiesMissing:
	case a.isBodyDelayed:
		a.Request.BodyMissing = "too many bodies were requested; wait a moment, then try again"
	default:
		a.Request.BodyMissing = "the body is not stored, and could not be rebuilt as it was sent"
	}
	a.PluginBodiesMissing = ""
	if a.Request == nil { // a filter or plugin may be meant to keep the event from the customer
		a.OrderingKey = ""
	}
	if a.Error != nil {
		a.Error = new(r.ShownError(*a.Error))
	}
	return a
}
