package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/content"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A text search reads the data of all events that pass the other conditions. DESIGN.md says why there is no index.

const (
	// bytesPerRow is how many bytes of data cost as much to search as one row.
	bytesPerRow = 1024
	// enoughMatches ends one part of a text search. A page has fewer rows.
	enoughMatches = 200
)

// Matches is the result of one part of a search by text or reference.
type Matches struct {
	Sequences []uint64 // ascending
	Rest      uint64   // as returned by Search.Run
	Cost      int      // in rows

	ToErase []ReferenceMatch `json:",omitempty"` // the same events, in the passes of an erasure
	// OtherFields counts the events that Reference.Field has left out, by the reference that has the value.
	OtherFields map[string]int `json:",omitempty"`
}

// Finder is a Reader that decides when searches run, so that they don't slow down publishing. The local reader of
// relay/internal/replica/partition implements it.
type Finder interface {
	state.Reader
	// Find returns what Search.Find returns.
	Find(q *Search, before uint64) (*Matches, error)
}

// Find searches for events with a text or a reference. It ends early when it has found enough for a page.
func (s *Search) Find(r state.Reader, before uint64) (*Matches, error) {
	if s.Reference != nil {
		return s.findReference(r, before)
	}

	w := searchCursor{Search: s, r: r}
	m, text := &Matches{}, NewTextMatcher(s.Text)
	var err error
	m.Rest, err = w.eachBlock(before, func(events []*relay.Event) (rest uint64, err error) {
		found, err := w.withText(events, text)
		m.Sequences = append(m.Sequences, found...)
		if len(m.Sequences) >= enoughMatches {
			rest = slices.Min(found)
		}
		return rest, err
	})
	slices.Sort(m.Sequences)
	m.Cost = w.cost
	return m, err
}

// withText returns the sequences of those events that the text selects. events must be ascending.
func (c *searchCursor) withText(events []*relay.Event, text *TextMatcher) (found []uint64, err error) {
	var unknown []uint64 // their data decides
	for _, e := range events {
		if text.Is(e.ID) || e.ErasedAt == 0 && text.Is(e.OrderingKey) {
			found = append(found, e.Sequence)
		} else {
			unknown = append(unknown, e.Sequence)
		}
	}
	err = eachData(c.r, unknown, func(sequence uint64, data []byte) {
		c.cost += len(data) / bytesPerRow
		if text.In(data) || text.In(c.unpack(data)) {
			found = append(found, sequence)
		}
	})
	c.cost += len(unknown)
	return found, err
}

// unpack returns what data has in an encoded form, or nil. See content.Unpack.
func (c *searchCursor) unpack(data []byte) []byte {
	const slower = 8 // than searching
	unpacked := content.Unpack(data)
	c.cost += slower * len(unpacked) / bytesPerRow
	return unpacked
}

// visitMatches is Run for a search with a text or a reference.
func (c *searchCursor) visitMatches(before uint64, fn func(*relay.Event, []Delivery) bool) (rest uint64, err error) {
	for {
		part := *c.Search
		part.Budget -= c.cost
		m, err := part.FindPart(c.r, before)
		if err != nil {
			return 0, err
		}
		events, err := LoadHeaders(c.r, m.Sequences, 0)
		if err != nil {
			return 0, err
		}

		if rest, err = c.visit(events, fn); err != nil || rest != 0 {
			return rest, err
		}
		if c.cost += m.Cost; m.Rest == 0 || c.cost >= c.Budget {
			return m.Rest, nil
		}
		before = m.Rest
	}
}

// FindPart is Find, but lets a reader that is a Finder run the search.
func (s *Search) FindPart(reader state.Reader, before uint64) (*Matches, error) {
	part := *s
	if finder, ok := reader.(Finder); ok {
		return finder.Find(&part, before)
	}
	return part.Find(reader, before)
}

// eachData calls fn for the data of events that still have it. sequences must be ascending. If they are close together,
// it uses one scan. data is valid only during the call.
func eachData(r state.Reader, sequences []uint64, fn func(sequence uint64, data []byte)) error {
	if !dense(sequences) {
		for _, s := range sequences {
			data, err := LoadData(r, s)
			if err != nil {
				return err
			}
			if data != nil {
				fn(s, data)
			}
		}
		return nil
	}

	all := sequenceRange{sequences[0] - 1, sequences[len(sequences)-1]}
	return eachBody(r, all, func(sequence uint64, data []byte) {
		if _, wanted := slices.BinarySearch(sequences, sequence); wanted {
			fn(sequence, data)
		}
	})
}

// AcceptedBelow returns when the newest event below a sequence was accepted, in unix ms, or 0 if there is none.
func AcceptedBelow(r state.Reader, sequence uint64) (at int64, err error) {
	k, v, err := state.FirstRow(r, []byte{tableEvent}, state.KeyByNumber(tableEvent, sequence), true)
	if err != nil || k == nil {
		return 0, err
	}
	e, err := decodeEvent(be64(k[1:]), v)
	if err != nil {
		return 0, err
	}
	return e.AcceptedAt, nil
}
