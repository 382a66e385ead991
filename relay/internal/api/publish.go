package api

import (
	"strconv"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
)

// publishHandler serves requests that publish events.
type publishHandler struct{ *request }

type receiptJSON struct {
	ID        string          `json:"id,omitempty"`
	Event     string          `json:"event,omitempty"`
	CreatedAt string          `json:"created_at,omitempty"`
	Matched   *int            `json:"matched,omitempty"`
	Duplicate *bool           `json:"duplicate,omitempty"`
	Warnings  []relay.Warning `json:"warnings,omitempty"` // in a batch only
	Error     *errorJSON      `json:"error,omitempty"`
}

func newReceiptJSON(c *relay.PublishResult) receiptJSON {
	if c.Err != nil {
		return receiptJSON{ID: c.ID, Error: newErrorJSON(c.Err)}
	}
	return receiptJSON{ID: c.ID, Event: c.Event, CreatedAt: relay.FormatTime(c.CreatedAt), Matched: &c.Matched, Duplicate: &c.Duplicate}
}

func (h publishHandler) publish() error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	_, key, err := h.idempotencyKey()
	if err != nil {
		return err
	}
	c, err := h.opt.Intake.Publish(h.traceContext(), h.tenant, body, key)
	if err != nil {
		return err
	}
	h.countPublished(&c)
	if len(c.Warnings) > 0 {
		return h.succeed(202, newReceiptJSON(&c), c.Warnings...)
	}
	h.respond(202, appendReceipt(make([]byte, 0, 256), &c))
	return nil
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

func (h publishHandler) publishBatch() error {
	body, mediaType, err := h.body()
	if err != nil {
		return err
	}
	// The ids derive from the header with its quotes. Other ids than those of older releases would make a batch that is
	// repeated during an upgrade count as new.
	header, _, err := h.idempotencyKey()
	if err != nil {
		return err
	}
	receipts, err := h.opt.Intake.PublishBatch(h.traceContext(), h.tenant, body, mediaType == "application/x-ndjson",
		header)
	if err != nil {
		return err
	}
	items := make([]receiptJSON, len(receipts))
	for i := range receipts {
		items[i] = newReceiptJSON(&receipts[i])
		items[i].Warnings = receipts[i].Warnings
		h.countPublished(&receipts[i])
	}
	return h.succeed(202, items)
}

// countPublished counts an event for measure.
func (h publishHandler) countPublished(c *relay.PublishResult) {
	switch {
	case c.Err != nil && h.opt.Publishes != nil:
		h.opt.Publishes.PublishFailed(c.Err.Code)
	case c.Err == nil && !c.Duplicate:
		h.published++
	}
}

// measure passes the result of a publish request to the metrics and ends its span. It ignores other requests.
// countPublished has already reported the errors of single events in a batch.
func (h publishHandler) measure() {
	switch {
	case h.opt.Publishes == nil || h.route == nil || h.route.role != publish:
	case h.code != "":
		h.opt.Publishes.PublishFailed(h.code)
	case h.Response.StatusCode() == fasthttp.StatusAccepted:
		h.opt.Publishes.Published(h.published, time.Since(h.Time()))
	}
	if h.endSpan != nil {
		h.endSpan(h.Response.StatusCode(), h.code, h.published)
	}
}
