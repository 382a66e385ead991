// Package publishing serves the requests that publish events.
package publishing

import (
	"context"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// Service has what the handlers need besides the request.
type Service struct {
	Intake    Intake
	Judge     *attention.Judge
	Publishes PublishMetrics // nil: publishes are not measured
	Tracer    Tracer         // nil: publishes have no spans
}

// Handler serves requests that publish events.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type receiptJSON struct {
	ID        string          `json:"id,omitempty"`
	Event     string          `json:"event,omitempty"`
	CreatedAt string          `json:"created_at,omitempty"`
	Matched   *int            `json:"matched,omitempty"`
	Duplicate *bool           `json:"duplicate,omitempty"`
	Warnings  []relay.Warning `json:"warnings,omitempty"` // in a batch only
	Error     *web.ErrorJSON  `json:"error,omitempty"`
}

func newReceiptJSON(c *relay.PublishResult) receiptJSON {
	if c.Err != nil {
		return receiptJSON{ID: c.ID, Error: web.NewErrorJSON(c.Err)}
	}
	return receiptJSON{
		ID:        c.ID,
		Event:     c.Event,
		CreatedAt: relay.FormatTime(c.CreatedAt),
		Matched:   &c.Matched,
		Duplicate: &c.Duplicate,
	}
}

// Publish serves POST /api/events.
func (h Handler) Publish() error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	_, key, err := h.IdempotencyKey()
	if err != nil {
		return err
	}
	c, err := h.Intake.Publish(h.traceContext(), h.Tenant, body, key)
	if err != nil {
		return err
	}
	h.countPublished(&c)
	h.hideStored(&c)
	if len(c.Warnings) > 0 {
		return h.Succeed(202, newReceiptJSON(&c), c.Warnings...)
	}
	h.Respond(202, appendReceipt(make([]byte, 0, 256), &c))
	return nil
}

// hideStored keeps the time of a stored event from a key that may only send. The key could learn it by guessing an
// event whose data is only an order number.
func (h Handler) hideStored(c *relay.PublishResult) {
	if c.Duplicate && h.Principal.Role == relay.RoleSend {
		c.CreatedAt = h.Node.Now().Unix()
	}
}

// appendReceipt appends the response to a publish without warnings. The JSON encoder writes the same text for an
// envelope with newReceiptJSON, but takes longer. relay.ValidID and relay.ValidTypeName allow no characters that JSON
// would have to escape.
func appendReceipt(b []byte, c *relay.PublishResult) []byte {
	b = append(append(b, `{"success":true,"data":{"id":"`...), c.ID...)
	b = append(append(b, `","event":"`...), c.Event...)
	b = time.Unix(c.CreatedAt, 0).UTC().AppendFormat(append(b, `","created_at":"`...), relay.TimeFormat)
	b = strconv.AppendInt(append(b, `","matched":`...), int64(c.Matched), 10)
	b = strconv.AppendBool(append(b, `,"duplicate":`...), c.Duplicate)
	return append(b, "}}"...)
}

// PublishBatch serves POST /api/events/batch.
func (h Handler) PublishBatch() error {
	body, mediaType, err := h.Body()
	if err != nil {
		return err
	}
	// The ids derive from the header with its quotes. Other ids than those of older releases would make a batch that is
	// repeated during an upgrade count as new.
	header, _, err := h.IdempotencyKey()
	if err != nil {
		return err
	}
	receipts, err := h.Intake.PublishBatch(h.traceContext(), h.Tenant, body, mediaType == "application/x-ndjson",
		header)
	if err != nil {
		return err
	}
	items := make([]receiptJSON, len(receipts))
	for i := range receipts {
		h.hideStored(&receipts[i])
		items[i] = newReceiptJSON(&receipts[i])
		items[i].Warnings = receipts[i].Warnings
		h.countPublished(&receipts[i])
		if err := receipts[i].Err; err != nil {
			h.Judge.CountRefused(h.Tenant, h.Node.KeyStore.KeyIn(h.Access().Authorization), err)
		}
	}

	if refusal := refusalOf(receipts); refusal != nil && !readsOnlySuccess(h.UserAgent()) {
		h.FailWithData(refusal, items)
		h.ErrorCode = "" // the error of each event is already counted
		return nil
	}
	return h.Succeed(202, items)
}

// countPublished counts an event for measure.
func (h Handler) countPublished(c *relay.PublishResult) {
	switch {
	case c.Err != nil && h.Publishes != nil:
		h.Publishes.PublishFailed(c.Err.Code)
	case c.Err == nil && !c.Duplicate:
		h.Published++
	}
}

// Measure passes the result of a publish request to the metrics and ends its span.
// countPublished has already reported the errors of single events in a batch.
func (h Handler) Measure() {
	switch {
	case h.Publishes == nil:
	case h.ErrorCode != "":
		h.Publishes.PublishFailed(h.ErrorCode)
	case h.Response.StatusCode() == fasthttp.StatusAccepted:
		h.Publishes.Published(h.Published, time.Since(h.Began))
	}
	if h.EndSpan != nil {
		h.EndSpan(h.Response.StatusCode(), h.ErrorCode, h.Published)
	}
}

// Intake publishes events. intake.Intake implements it.
type Intake interface {
	Publish(ctx context.Context, tenant uint32, body []byte, idempotencyKey string) (relay.PublishResult, error)
	PublishBatch(ctx context.Context, tenant uint32, body []byte, ndjson bool, idempotencyKey string) ([]relay.PublishResult, error)
}

// PublishMetrics observes publish requests. cmd/edgerelay implements it.
type PublishMetrics interface {
	// Published is called after a request with accepted events. events is their number without duplicates.
	Published(events int, took time.Duration)
	// PublishFailed gets the error code of a rejected event, or of a whole request.
	PublishFailed(code string)
}
