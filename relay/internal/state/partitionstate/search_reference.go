package partitionstate

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/reference"
)

// Reference selects the events that have a value in one of the fields that their type names as references.
type Reference struct {
	Value  string
	Fields map[string][]string // by event type: catalogue.Types.References
	Field  string              // only this field counts; "": all do
	Pass   ReferencePass
}

// ReferencePass says which events a search by reference reads.
type ReferencePass uint8

// An erasure makes the last two passes. No event is found by both.
const (
	ListIndexed    ReferencePass = iota // the events that the index finds, if they still have their data
	EraseIndexed                        // the events that the index finds
	EraseUnindexed                      // the events from before their type had its present fields
)

// ReferenceMatch is an event that an erasure has found.
type ReferenceMatch struct {
	EventToErase
	Type    string
	Field   string // that has the value; "" if the data is gone or the type no longer names the field
	Targets int
}

// candidatesPerRead is how many events of the index are compared with their data at a time.
const candidatesPerRead = 64

// referenceCursor is a search by reference in progress.
type referenceCursor struct {
	searchCursor
	value          reference.Value
	hash, overflow uint32
	found          Matches

	// otherSpellings is empty in an erasure, because the order #727 and the customer 727 belong to different people.
	otherSpellings []reference.Value
}

// findReference is Find for a search with a Reference.
func (s *Search) findReference(r state.Reader, before uint64) (*Matches, error) {
	value := reference.NewValue(s.Reference.Value)
	c := referenceCursor{
		searchCursor: searchCursor{Search: s, r: r},
		value:        value,
		hash:         value.Hash(s.Store),
		overflow:     reference.Overflow(s.Store),
	}
	if s.Reference.Pass == ListIndexed {
		c.otherSpellings = reference.OtherSpellings(s.Reference.Value)
	}

	err := c.bounds(before)
	if err != nil {
		return &c.found, err
	}

	if s.Reference.Pass == EraseUnindexed {
		c.found.Rest, err = c.readUnindexed()
	} else {
		c.found.Rest, err = c.readIndex()
	}
	slices.Sort(c.found.Sequences)
	c.found.Cost = c.cost
	return &c.found, err
}

func (c *referenceCursor) hasEnough() bool {
	return c.cost >= c.Budget || len(c.found.Sequences) >= candidatesPerRead
}

// readIndex reads one generation after the other, and returns where to continue.
func (c *referenceCursor) readIndex() (rest uint64, err error) {
	oldest, _, err := state.FirstRow(c.r, state.KeyByNumber(tableEvent, c.floor), []byte{tableEvent + 1}, false)
	if err != nil || oldest == nil {
		return 0, err
	}
	floor := be64(oldest[1:])

	for last := c.top; last >= floor; {
		first := max(last&^generationMask, floor)
		sequences, err := c.candidates(first, last)
		if err != nil {
			return 0, err
		}
		if len(sequences) == candidatesPerRead {
			first = sequences[0]
		}

		events, err := LoadHeaders(c.r, sequences, 0)
		if err != nil {
			return 0, err
		}
		if err := c.compare(slices.DeleteFunc(events, func(e *relay.Event) bool { return !c.matches(e) })); err != nil {
			return 0, err
		}

		c.cost += 2 * seekCost * (1 + len(sequences))
		if first > floor && c.hasEnough() {
			return first, nil
		}
		last = first - 1
	}
	return 0, nil
}

// candidates returns the newest events in a part of one generation that may have the value, ascending.
func (c *referenceCursor) candidates(first, last uint64) (sequences []uint64, err error) {
	hashes := []uint32{c.hash, c.overflow}
	for _, spelling := range c.otherSpellings {
		hashes = append(hashes, spelling.Hash(c.Store))
	}

	for _, hash := range hashes {
		limit := len(sequences) + candidatesPerRead
		for key := range state.Scan(c.r, keyReference(hash, first), nextKey(keyReference(hash, last)), true, &err) {
			sequences = append(sequences, sequenceOfReference(key))
			if len(sequences) == limit {
				break
			}
		}
	}

	slices.Sort(sequences)
	sequences = slices.Compact(sequences)
	return sequences[max(0, len(sequences)-candidatesPerRead):], err
}

// readUnindexed reads the data of the events that the index may lack, and returns where to continue.
func (c *referenceCursor) readUnindexed() (rest uint64, err error) {
	isCandidate := func(e *relay.Event) bool {
		return slices.Contains(e.References, c.hash) || slices.Contains(e.References, c.overflow)
	}

	err = c.eachUnindexedBlock(func(first uint64, events []*relay.Event) (bool, error) {
		err := c.compare(slices.DeleteFunc(events, isCandidate))
		if c.hasEnough() {
			rest = first
		}
		return !c.hasEnough(), err
	})
	return rest, err
}

// compare adds those events to the result whose data has the value. events must be ascending.
func (c *referenceCursor) compare(events []*relay.Event) error {
	sequences := make([]uint64, len(events))
	for i, e := range events {
		sequences[i] = e.Sequence
	}

	hasData := make([]bool, len(events))
	err := eachData(c.r, sequences, func(sequence uint64, data []byte) {
		i, _ := slices.BinarySearch(sequences, sequence)
		hasData[i] = true
		c.cost += 1 + len(data)/bytesPerRow
		if field, ok := c.fieldWithValue(events[i], data); ok && c.hasText(events[i], data) {
			c.add(events[i], field, data)
		}
	})
	if err != nil || c.Reference.Pass == ListIndexed {
		return err
	}

	for i, e := range events {
		if !hasData[i] && c.matchesWithoutData(e) {
			c.add(e, "", nil)
		}
	}
	return nil
}

// matchesWithoutData reports whether to erase an event whose data was deleted for space. Its hashes and labels decide.
// They may mislead, but such an event has no data and no delivery to lose.
func (c *referenceCursor) matchesWithoutData(e *relay.Event) bool {
	wanted := c.Reference
	if wanted.Field != "" && !slices.Contains(wanted.Fields[e.Type], wanted.Field) && !c.wasIndexedByOtherFields(e) {
		return false
	}
	hasHash := slices.Contains(e.References, c.hash)
	if hasHash && wanted.Field == "" {
		return true
	}

	partIsEnough := hasHash || strings.Contains(wanted.Value, "@") // the 7 in store-7 may mean anything
	return slices.ContainsFunc(append([]string{e.OrderingKey, e.Customer}, e.Channels...), func(label string) bool {
		isValue := strings.TrimSpace(label) == strings.TrimSpace(wanted.Value)
		return isValue || partIsEnough && c.value.ShownBy(label, nil, nil)
	})
}

// fieldWithValue reports whether the value is a reference of an event, and returns ReferenceMatch.Field.
func (c *referenceCursor) fieldWithValue(e *relay.Event, data []byte) (field string, ok bool) {
	fields := c.Reference.Fields[e.Type]
	if only := c.Reference.Field; only != "" {
		mayBeReference := slices.Contains(fields, only) || c.wasIndexedByOtherFields(e)
		spellings := reference.WithOwnID(e.Type, []string{only})
		return only, mayBeReference && c.value.FieldIn(spellings, data) != ""
	}
	if field = c.value.FieldIn(fields, data); field != "" {
		return reference.NameOf(e.Type, fields, field), true
	}
	for _, spelling := range c.otherSpellings {
		if spelling.FieldIn(fields, data) != "" {
			return "", true
		}
	}
	return "", c.wasIndexedByOtherFields(e) && c.value.AnywhereIn(data)
}

// wasIndexedByOtherFields reports whether the value was a reference of an event before its type was changed or deleted.
// The former fields are not kept, so the hash decides.
func (c *referenceCursor) wasIndexedByOtherFields(e *relay.Event) bool {
	return slices.Contains(e.References, c.hash) && e.IndexedFields != reference.Fingerprint(c.Reference.Fields[e.Type])
}

func (c *referenceCursor) hasText(e *relay.Event, data []byte) bool {
	if c.Text == "" {
		return true
	}
	text := NewTextMatcher(c.Text)
	return text.Is(e.ID) || text.Is(e.OrderingKey) || text.In(data)
}

func (c *referenceCursor) add(e *relay.Event, field string, data []byte) {
	c.found.Sequences = append(c.found.Sequences, e.Sequence)
	if c.Reference.Pass == ListIndexed {
		return
	}

	shows := func(label string) bool {
		return c.value.ShownBy(label, c.Reference.Fields[e.Type], data) ||
			reference.HashShownBy(label, e.Store, e.References)
	}
	erase := EventToErase{
		Sequence:    e.Sequence,
		OrderingKey: shows(e.OrderingKey),
		Customer:    shows(e.Customer),
		Channels:    slices.ContainsFunc(e.Channels, shows),
	}
	c.found.ToErase = append(c.found.ToErase, ReferenceMatch{erase, e.Type, field, len(e.Targets)})
}
