package dryrun

import (
	"context"
	"encoding/hex"
	"errors"
	"io"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// SampleEvent selects the event of a dry run: an accepted event, or made-up data.
type SampleEvent struct {
	events.Ref
	event  string
	byType bool
	data   []byte
}

// Read reads one of the fields that select the event. own is false for other fields.
func (s *SampleEvent) Read(key string, raw []byte) (own bool, err error) {
	switch key {
	case "event_id", "ordering_key":
		return true, s.Ref.Read(key, raw)
	case "event":
		s.byType = true
		return true, decode.String(raw, key, &s.event, 128)
	case "data":
		s.data, _, err = decode.Object(raw, key, web.BatchBody)
		return true, err
	}
	return false, nil
}

func (s *SampleEvent) check() error {
	switch {
	case s.Single && (s.byType || s.data != nil):
		return relay.InvalidBecause("event_id", "send either event_id or event, not both")
	case s.data != nil && !s.byType:
		return relay.Invalid("event", "is required with data; set it to an event type such as order.created")
	}
	return s.Ref.Check()
}

// Load returns the event of a dry run. If the request names no event and has no data, the event is the sample of
// the type that sample returns. The newest event takes the place of a missing sample, and for a named type, also of its
// provider's sample. So the caller must be allowed to read all of the tenant's events.
func (s *SampleEvent) Load(h Runner, sample func(event string) (*catalogue.Type, error)) (*relay.Event, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	switch {
	case s.Single:
		f, err := s.Find(h.Events, h.Tenant)
		if err != nil {
			return nil, err
		}
		return f.Event, events.CheckHasData(f.Event)
	case s.data != nil:
		if _, err := eventtypes.Of(h.Request).Find(s.event); err != nil {
			return nil, err
		}
		e := newUnpublishedEvent(h.Request, s.event, s.data)
		if err := relay.CheckEventSize(len(e.AppendBody(nil)), h.MaxEventBytes); err != nil {
			return nil, err
		}
		return e, nil
	}

	name := s.event
	chosen, sampleErr := sample(name)
	if sampleErr == nil && chosen.Sample == nil {
		name = chosen.Name
	}

	if t, err := eventtypes.Of(h.Request).Find(name); err == nil && t.Sample == nil {
		e, err := h.findRecent(context.Background(), []string{t.Name}, func(*relay.Event) bool { return true })
		if e != nil || err != nil {
			return e, err
		}
	}

	if sampleErr != nil {
		return nil, sampleErr
	}
	return newUnpublishedEvent(h.Request, chosen.Name, eventtypes.TestData(chosen)), nil
}

var errFound = errors.New("the event was found")

// findRecent returns the newest event of the given types that has data and fits, or nil if it finds none in time.
func (h Runner) findRecent(ctx context.Context, types []string, fits func(*relay.Event) bool) (*relay.Event, error) {
	leave, err := h.EnterPreview()
	if err != nil {
		return nil, err
	}
	defer leave()

	ctx, cancel := context.WithTimeout(ctx, previewTime)
	defer cancel()

	var found *relay.Event
	recent := eventtypes.Recent{Tenant: h.Tenant, Types: types}
	_, err = recent.Each(ctx, h.Node.Partitions, func(e *relay.Event) error {
		if e.Data == nil || !fits(e) {
			return nil
		}
		found = e
		return errFound
	})
	if found != nil || errors.Is(err, context.DeadlineExceeded) {
		return found, nil
	}
	return nil, err
}

// newUnpublishedEvent returns an event that was never published.
func newUnpublishedEvent(r *web.Request, eventType string, data []byte) *relay.Event {
	return &relay.Event{ID: TestID(r.Random()), Type: eventType, CreatedAt: r.Node.Now().Unix(), Data: data}
}

// TestID returns the id for an event that was never published.
func TestID(from io.Reader) string {
	return relay.TestEventPrefix + hex.EncodeToString(web.RandomBytes(from, 16))
}
