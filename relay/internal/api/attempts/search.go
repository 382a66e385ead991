package attempts

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// The cost of a search, in rows: dataRows per event, and 1 per bytesOfRow of its data.
	dataRows         = 16
	bytesOfRow       = 1024
	maxCachedResults = 1024
)

// textSearch searches the data of attempts' events. It caches its results, because attempts of the same event are close
// together in the log.
type textSearch struct {
	text   *partitionstate.TextMatcher // nil: everything matches
	reader state.Reader
	// visible reports whether the sender may search the data of an event. nil: that of all events.
	visible func(*relay.Event) bool
	// passesHidden lets the attempts of other events pass, because Handler.List searches their request bodies.
	passesHidden bool

	events map[uint64]bool // by sequence
	rows   int             // cost of the search so far
}

func newTextSearch(source query.Source, f *logFilter) *textSearch {
	s := &textSearch{reader: source, passesHidden: f.SearchesBodies}
	if f.Text != "" {
		s.text = partitionstate.NewTextMatcher(f.Text)
	}
	if f.ForCustomer {
		s.visible = func(e *relay.Event) bool { return !f.hidesData(source.Registry(), e) }
	}
	return s
}

func (s *textSearch) in(a *relay.Attempt) (found bool, err error) {
	found, known := s.events[a.Sequence]
	if s.text == nil || known && !a.Test {
		return found || !known, nil
	}
	if s.visible != nil && !a.Test {
		s.rows += eventHeaderRows
		if e, err := partitionstate.LoadHeader(s.reader, a.Sequence); e == nil || !s.visible(e) {
			return e != nil && s.passesHidden, err
		}
	}

	data, err := s.data(a)
	if err != nil {
		return false, err
	}
	s.rows += dataRows + len(data)/bytesOfRow
	found = s.text.In(data)
	if s.events == nil || len(s.events) == maxCachedResults {
		s.events = map[uint64]bool{}
	}
	s.events[a.Sequence] = found
	return found, nil
}

// data returns the data of an attempt's event, or nil if it was deleted. Events of tests are not stored, so
// for a test it returns the request body.
func (s *textSearch) data(a *relay.Attempt) ([]byte, error) {
	if !a.Test {
		return partitionstate.LoadData(s.reader, a.Sequence)
	}

	stored, err := DetailsOfAttempt(a).Load(s.reader)
	if err != nil {
		return nil, err
	}
	v, err := stored.Decode()
	if v == nil || err != nil {
		return nil, err
	}
	return v.TestBody, nil
}
