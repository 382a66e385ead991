// Package attempts serves the log of a webhook's attempts, and shows an attempt with its request and response.
package attempts

import (
	"encoding/json"
	"errors"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Chains Chains
}

// Handler serves the log of a webhook's attempts.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// eventHeaderRows is the cost of loading an attempt's event, in rows.
const eventHeaderRows = 8

type logFilter struct {
	status, event, eventID string
	code                   int
	since, until           int64
	text                   *partitionstate.TextMatcher // searches the event's data; nil: all pass
	// ownEventsOnly treats the ids of events that were not published to the webhook like unknown ids. Otherwise the
	// early end of a search would tell a customer that another one's event exists.
	ownEventsOnly bool
	visible       func(*relay.Event) bool // see textSearch
}

func readLogFilter(r *web.Request) (f logFilter, err error) {
	p := web.Params{Request: r}
	f.eventID, f.status = p.Get("event_id"), p.Choice("status", "succeeded", "failed", "filtered")
	f.code, f.event = p.ResponseCode(), eventtypes.Param(&p)
	f.since, f.until = p.TimeRange()
	f.ownEventsOnly = r.Principal.Customer != ""
	if text := p.Text(); text != "" {
		f.text = partitionstate.NewTextMatcher(text)
	}
	return f, p.Err
}

// passes compares the fields of the attempt's row, and passesNamed those of its event.
func (f *logFilter) passes(a *relay.Attempt) bool {
	return (f.status == "" || attemptStatus(a.State) == f.status) && (f.code == 0 || a.StatusCode == f.code) && a.StartedAt >= f.since && a.StartedAt <= f.until
}

func (f *logFilter) passesNamed(a *relay.Attempt) bool {
	return (f.event == "" || a.EventType == f.event) && (f.eventID == "" || a.EventID == f.eventID)
}

// List serves GET /api/webhooks/{id}/logs.
func (h Handler) List(w *relay.Webhook) error {
	f, err := readLogFilter(h.Request)
	if err != nil {
		return err
	}
	if h.Principal.Customer != "" { // otherwise it could confirm a guess of data that a plugin has removed
		f.visible = func(e *relay.Event) bool { return SeesPayload(h.Request, w, e) }
	}
	bodies, err := newBodies(h, w)
	if err != nil {
		return err
	}
	defer bodies.stop()
	list := web.PagedList[relay.Attempt]{
		Read: func(reader state.Reader, before uint64, limit int) ([]relay.Attempt, uint64, error) {
			return f.read(reader, w, before, limit)
		},
		Position: placeOfAttempt,
		Show: func(reader state.Reader, a *relay.Attempt) (any, error) {
			s, err := bodies.load(reader, a)
			if err != nil {
				return nil, err
			}
			return s.HideInternals(h.Request), nil
		},
	}
	return list.Respond(h.Request)
}

// placeOfAttempt sorts attempts by their end, which is their order in a partition's log. If they were sorted by their
// start, a slow attempt would keep newer ones of its partition off the page.
func placeOfAttempt(a *relay.Attempt) (number uint64, at int64) {
	return a.LogIndex, a.StartedAt + a.DurationUS/1000
}

// read returns at most limit attempts that pass the filter.
func (f *logFilter) read(reader state.Reader, w *relay.Webhook, before uint64, limit int) (rows []relay.Attempt, rest uint64, err error) {
	checked, last := 0, uint64(0)
	names, text := partitionstate.NewAttemptEnricher(reader), textSearch{text: f.text, reader: reader, visible: f.visible}
	var rowErr error
	err = f.walk(reader, w, before, func(a *relay.Attempt) bool {
		if len(rows) == limit || checked+text.rows >= web.ScanLimit {
			rest = last
			return false
		}
		checked++
		last = a.LogIndex
		if f.passes(a) {
			checked += eventHeaderRows
			found := false
			if rowErr = names.Enrich(a); rowErr == nil && f.passesNamed(a) {
				found, rowErr = text.in(a)
			}
			if found {
				rows = append(rows, *a)
			}
		}
		return rowErr == nil
	})
	return rows, rest, errors.Join(err, rowErr)
}

// walk calls fn for the attempts that may pass the filter. Events of tests are not stored, so for an unknown event id
// it visits all attempts.
func (f *logFilter) walk(reader state.Reader, w *relay.Webhook, before uint64, fn func(*relay.Attempt) bool) error {
	if f.eventID != "" {
		sequences, err := f.findEvents(reader, w)
		if err != nil {
			return err
		}
		if len(sequences) > 0 {
			return partitionstate.AttemptsOf(reader, w.Ordinal, sequences, before, fn)
		}
	}
	from, end, err := partitionstate.AttemptRange(reader, f.since, f.until)
	if err != nil {
		return err
	}
	if end != 0 && (before == 0 || before > end) {
		before = end
	}
	return partitionstate.Attempts(reader, w.Ordinal, from, before, fn)
}

// findEvents returns the sequences of the events with the filter's event id.
func (f *logFilter) findEvents(reader state.Reader, w *relay.Webhook) ([]uint64, error) {
	sequences, err := partitionstate.FindEvents(reader, w.Store, f.eventID)
	if err != nil || !f.ownEventsOnly {
		return sequences, err
	}
	for _, sequence := range sequences {
		e, err := partitionstate.LoadHeader(reader, sequence)
		if err != nil {
			return nil, err
		}
		if e == nil {
			continue
		}
		if _, own := e.TargetIndex(w.Ordinal); own {
			return sequences, nil
		}
	}
	return nil, nil
}

// LoadDetails returns the details of an attempt, or nil if they are not stored.
func LoadDetails(reader state.Reader, a *relay.Attempt) (*relay.AttemptDetails, error) {
	if !a.HasDetails {
		return nil, nil
	}
	return DetailsAt(reader, a.LogIndex)
}

// DetailsAt returns nil if the details were deleted before the attempt.
func DetailsAt(reader state.Reader, number uint64) (*relay.AttemptDetails, error) {
	row, err := partitionstate.LoadDetails(reader, number)
	if err != nil || row == nil {
		return nil, err
	}
	v := &relay.AttemptDetails{}
	return v, json.Unmarshal(row, v)
}
