package stream

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Parts of a stream that are not messages.
const (
	streamStart = "retry: 1000\n"
	keepAlive   = ": keep-alive\n"
	dropped     = "event: dropped\ndata: {\"reason\":\"too slow: more came than was read. " +
		"Connect again with the last id as Last-Event-ID: nothing is lost\"}\n\n"
)

// filterKey has the properties of a message that stream filters compare.
type filterKey struct {
	kind      Kind
	eventType string
	webhook   uint32         // of an attempt
	targets   []relay.Target // of an event, sorted by webhook
}

func filterKeyOf(s *partitionstate.FeedRecord) filterKey {
	if s.Attempt != nil {
		return filterKey{kind: KindAttempt, eventType: s.Attempt.EventType, webhook: s.Attempt.Webhook}
	}
	return filterKey{kind: KindEvent, eventType: s.Event.Type, targets: s.Event.Targets}
}

func filtered(q *Request) bool { return q.Kind != 0 || q.Type != nil || q.Webhook != 0 }

func passes(q *Request, l *filterKey) bool {
	if q.Kind != 0 && q.Kind != l.kind || q.Type != nil && !q.Type(l.eventType) {
		return false
	}
	return q.Webhook == 0 || q.Webhook == l.webhook || slices.ContainsFunc(l.targets, func(t relay.Target) bool { return t.Webhook == q.Webhook })
}

// appendMessage writes the message of a record. Its id is the position after the record. The JSON has no line breaks,
// so it needs no escaping.
func (h *Hub) appendMessage(dst []byte, ids idCodec, at cursor, s *record) ([]byte, error) {
	start := len(dst)
	kind := KindEvent
	if s.Attempt != nil {
		kind = KindAttempt
	}
	dst = ids.append(append(dst, "id: "...), at)
	dst = append(append(dst, "\nevent: "...), kind.String()...)
	dst = append(dst, "\ndata: "...)
	var err error
	if s.Attempt != nil {
		dst, err = h.opt.Encoder.Attempt(dst, s.Attempt, s.Details, s.Event)
	} else {
		dst, err = h.opt.Encoder.Event(dst, s.Event)
	}
	if err != nil {
		return dst[:start], err
	}
	return append(dst, "\n\n"...), nil
}

// tenantOf returns the tenant of a record. It is unknown for the test delivery of a webhook that has been deleted.
func (h *Hub) tenantOf(s *record) (tenant uint32, known bool) {
	if s.Event != nil {
		return s.Event.Tenant, true
	}
	if w := h.opt.Registry.Webhook(s.Attempt.Webhook); w != nil {
		return w.Tenant, true
	}
	return 0, false
}
