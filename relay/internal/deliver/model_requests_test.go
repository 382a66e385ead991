package deliver

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// received is what a receiver sees of an event in a request.
type received struct {
	deliveryKey
	id            string
	attempt       int // of a batch: the highest
	test          bool
	shared, later bool // the request has other events; one of them comes before
}

func readHead(head []byte) http.Header {
	header := http.Header{}
	for line := range strings.Lines(string(head)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		header.Add(name, value)
	}
	return header
}

// eventsOf returns the ids of the events in a request.
func eventsOf(header http.Header, body []byte) (ids []string) {
	if header.Get("X-Webhook-Batch-Size") == "" {
		return []string{header.Get("webhook-id")}
	}
	var events []struct{ ID string }
	if err := json.Unmarshal(body, &events); err != nil || fmt.Sprint(len(events)) != header.Get("X-Webhook-Batch-Size") {
		panic(fmt.Sprintf("a batch has the headers %v and the body %s", header, body))
	}
	for _, e := range events {
		if slices.Contains(ids, e.ID) {
			panic(fmt.Sprintf("a batch has %s twice", e.ID))
		}
		ids = append(ids, e.ID)
	}
	return ids
}

// read returns one item for each event of a request.
func (m *model) read(head, body []byte) (all []received) {
	header, r := readHead(head), received{}
	r.test = header.Get("X-Webhook-Test") != ""
	r.attempt, _ = strconv.Atoi(header.Get("X-Webhook-Attempt"))
	for ordinal, h := range m.webhooks {
		if h.ID == header.Get("X-Webhook-ID") {
			r.webhook = ordinal
		}
	}
	ids := eventsOf(header, body)
	for i, id := range ids {
		r.id = id
		r.sequence = m.ids[id]
		r.later = i > 0
		r.shared = len(ids) > 1
		all = append(all, r)
	}
	return all
}

// starts checks that a request may be sent now.
func (m *model) starts(r received) {
	f := m.deliveries[r.deliveryKey]
	h := m.webhooks[r.webhook]
	now := time.Now()

	if f == nil {
		m.fail("delivery %v is sent, but was never committed", r.deliveryKey)
		f = &modelDelivery{}
		m.deliveries[r.deliveryKey] = f
	}
	switch {
	case f.state.Terminal():
		m.fail("delivery %v is sent again in state %d", r.deliveryKey, f.state)
	case f.inFlight:
		m.fail("delivery %v is sent twice at once", r.deliveryKey)
	case f.respond != 0:
		m.fail("delivery %v is sent again before the outcome of its response %d is committed", r.deliveryKey, f.respond)
	case r.attempt < f.attempts+1 || r.attempt > f.attempts+1 && !r.shared:
		m.fail("delivery %v is sent as attempt %d after attempt %d", r.deliveryKey, r.attempt, f.attempts)
	case now.UnixMilli() < f.due:
		m.fail("delivery %v is sent %d ms before it is due", r.deliveryKey, f.due-now.UnixMilli())
	case !h.changing && !f.resent && f.state != relay.Retrying && f.attempts == 0 &&
		now.UnixMilli() < h.DueAt(m.events[r.sequence].AcceptedAt):
		m.fail("delivery %v is sent before the end of its delay: %v", r.deliveryKey, f.notes)
	case m.erased[r.sequence]:
		m.fail("delivery %v is sent, but its event was erased", r.deliveryKey)
	}
	f.startedUnordered = false
	if !r.later {
		h.checkLimits(m, r, now)
		h.inFlight++
	}
	h.checkOrder(m, r, f)
	f.note("attempt %d starts", r.attempt)
	f.inFlight = true
}

// checkLimits checks a request against the limits of its webhook.
func (s *subscription) checkLimits(m *model, r received, now time.Time) {
	s.started = append(s.started, now)
	if s.changing {
		return
	}
	switch {
	case s.deleted || s.DeliveriesPaused():
		m.fail("delivery %v is sent, but its webhook is paused or deleted", r.deliveryKey)
	case s.inFlight >= s.MaxInFlight:
		m.fail(
			"delivery %v is sent while %d others of its webhook are in flight, limit %d",
			r.deliveryKey,
			s.inFlight,
			s.MaxInFlight,
		)
	}
	if s.RateLimit != nil {
		most := s.RateLimit.Burst + int(s.RateLimit.PerSecond)
		if n := len(s.started) - most - 1; n >= 0 && now.Sub(s.started[n]) < time.Second {
			m.fail(
				"delivery %v is request number %d of its webhook within %s",
				r.deliveryKey,
				most+1,
				now.Sub(s.started[n]),
			)
		}
	}
}

// checkOrder checks that a delivery is the next one of its ordering key.
func (s *subscription) checkOrder(m *model, r received, f *modelDelivery) {
	key := m.events[r.sequence].OrderingKey
	if s.changing || !s.Ordered || key == "" {
		return
	}
	for p, other := range m.deliveries {
		if p.webhook != r.webhook || p == r.deliveryKey || other.resent != f.resent || other.startedUnordered ||
			m.events[p.sequence].OrderingKey != key {
			continue
		}
		if other.inFlight || !f.resent && !m.erased[p.sequence] && p.sequence < r.sequence && !other.state.Terminal() {
			m.fail(
				"delivery %v is sent while %v of its ordering key is in state %d, in flight: %v",
				r.deliveryKey,
				p,
				other.state,
				other.inFlight,
			)
			m.t.Logf("of %v: %v, of %v: %v", r.deliveryKey, f.notes, p, other.notes)
		}
	}
}

// ends records the answer of the receiver.
func (m *model) ends(r received, respond int) {
	f := m.deliveries[r.deliveryKey]
	f.note("answer %d", respond)
	f.inFlight = false
	f.respond = respond
	f.answered = time.Now()
	if !r.later {
		m.webhooks[r.webhook].inFlight--
	}
}
