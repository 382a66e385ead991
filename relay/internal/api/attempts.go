package api

import (
	"encoding/json"
	"errors"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// attemptHandler serves the log of a webhook's attempts.
type attemptHandler struct{ *request }

const (
	// scanLimit limits how many rows of a partition one request for a filtered log reads. The cursor continues after
	// them.
	scanLimit = 20_000
	// eventHeaderRows is the cost of loading an attempt's event, in rows.
	eventHeaderRows = 8
)

type logFilter struct {
	status, event, eventID string
	code                   int
	since, until           int64
	text                   *state.TextMatcher // searches the event's data; nil: all pass
	// ownEventsOnly treats the ids of events that were not published to the webhook like unknown ids. Otherwise the
	// early end of a search would tell a customer that another one's event exists.
	ownEventsOnly bool
	visible       func(*relay.Event) bool // see textSearch
}

func readLogFilter(r *request) (f logFilter, err error) {
	p := params{request: r}
	f.eventID, f.status = p.get("event_id"), p.choice("status", "succeeded", "failed", "filtered")
	f.code, f.event = p.responseCode(), p.eventType()
	f.since, f.until = p.timeRange()
	f.ownEventsOnly = r.principal.Customer != ""
	if text := p.text(); text != "" {
		f.text = state.NewTextMatcher(text)
	}
	return f, p.err
}

// passes compares the fields of the attempt's row, and passesNamed those of its event.
func (f *logFilter) passes(a *relay.Attempt) bool {
	return (f.status == "" || attemptStatus(a.State) == f.status) && (f.code == 0 || a.StatusCode == f.code) && a.StartedAt >= f.since && a.StartedAt <= f.until
}

func (f *logFilter) passesNamed(a *relay.Attempt) bool {
	return (f.event == "" || a.EventType == f.event) && (f.eventID == "" || a.EventID == f.eventID)
}

func (h attemptHandler) list(w *relay.Webhook) error {
	f, err := readLogFilter(h.request)
	if err != nil {
		return err
	}
	if h.principal.Customer != "" { // otherwise it could confirm a guess of data that a plugin has removed
		f.visible = func(e *relay.Event) bool { return h.seesPayload(w, e) }
	}
	bodies, err := newBodies(h.request, w)
	if err != nil {
		return err
	}
	defer bodies.stop()
	list := pagedList[relay.Attempt]{
		read: func(reader state.Reader, before uint64, limit int) ([]relay.Attempt, uint64, error) {
			return f.read(reader, w, before, limit)
		},
		position: placeOfAttempt,
		show: func(reader state.Reader, a *relay.Attempt) (any, error) {
			s, err := bodies.load(reader, a)
			if err != nil {
				return nil, err
			}
			return s.hideInternals(h.request), nil
		},
	}
	return list.respond(h.request)
}

// placeOfAttempt sorts attempts by their end, which is their order in a partition's log. If they were sorted by their
// start, a slow attempt would keep newer ones of its partition off the page.
func placeOfAttempt(a *relay.Attempt) (number uint64, at int64) {
	return a.LogIndex, a.StartedAt + a.DurationUS/1000
}

// read returns at most limit attempts that pass the filter.
func (f *logFilter) read(reader state.Reader, w *relay.Webhook, before uint64, limit int) (rows []relay.Attempt, rest uint64, err error) {
	checked, last := 0, uint64(0)
	names, text := state.NewAttemptEnricher(reader), textSearch{text: f.text, reader: reader, visible: f.visible}
	var rowErr error
	err = f.walk(reader, w, before, func(a *relay.Attempt) bool {
		if len(rows) == limit || checked+text.rows >= scanLimit {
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
			return state.AttemptsOf(reader, w.Ordinal, sequences, before, fn)
		}
	}
	from, end, err := state.AttemptRange(reader, f.since, f.until)
	if err != nil {
		return err
	}
	if end != 0 && (before == 0 || before > end) {
		before = end
	}
	return state.Attempts(reader, w.Ordinal, from, before, fn)
}

// findEvents returns the sequences of the events with the filter's event id.
func (f *logFilter) findEvents(reader state.Reader, w *relay.Webhook) ([]uint64, error) {
	sequences, err := state.FindEvents(reader, w.Store, f.eventID)
	if err != nil || !f.ownEventsOnly {
		return sequences, err
	}
	for _, sequence := range sequences {
		e, err := state.LoadHeader(reader, sequence)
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

func loadDetails(reader state.Reader, a *relay.Attempt) (*relay.AttemptDetails, error) {
	if !a.HasDetails {
		return nil, nil
	}
	return detailsAt(reader, a.LogIndex)
}

// detailsAt returns nil if the details were deleted before the attempt.
func detailsAt(reader state.Reader, number uint64) (*relay.AttemptDetails, error) {
	row, err := state.LoadDetails(reader, number)
	if err != nil || row == nil {
		return nil, err
	}
	v := &relay.AttemptDetails{}
	return v, json.Unmarshal(row, v)
}
