package partitionstate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/events/response"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Reference selects the events that have a value in one of the fields that their type names as references.
type Reference struct {
	Value  string
	Fields map[string][]string // by event type: catalogue.Types.References
	Field  string              // only the fields with this name count (reference.Named); "": all do
	Pass   ReferencePass
}

// ReferencePass says which events a search by reference reads.
type ReferencePass uint8

// An erasure makes the passes EraseKept, EraseIndexed and EraseUnindexed, which find different events, or else
// EraseKeptAnywhere and EraseAnywhere.
const (
	ListIndexed       ReferencePass = iota // the events that the index finds, if they still have their data
	EraseIndexed                           // the events that the index finds
	EraseUnindexed                         // the events from before their type had its present fields
	EraseAnywhere                          // all events; the value may be in any field
	EraseKept                              // the kept requests of inbound endpoints; since state.Format11
	EraseKeptAnywhere                      // the same; the value may be in any field
)

// UsesIndex reports whether a pass reads only the few events that the index finds.
func (p ReferencePass) UsesIndex() bool { return p == ListIndexed || p == EraseIndexed }

// ReferenceMatch is an event that an erasure has found.
type ReferenceMatch struct {
	EventToErase
	Type    string
	Field   string // that has the value; "" if the data is gone or the field is not a reference
	Targets int

	Unfinished []DeliveryToCancel `json:",omitempty"`
}

// DeliveryToCancel is a waiting or failed delivery of a ReferenceMatch.
type DeliveryToCancel struct {
	Webhook uint32
	Failed  bool `json:",omitempty"`
}

// candidatesPerRead is how many events of the index are compared with their data at a time.
const candidatesPerRead = 64

// referenceCursor is a search by reference in progress.
type referenceCursor struct {
	searchCursor
	value          reference.Value
	hash, overflow uint32
	found          Matches
	toErase        []*relay.Event // the headers of found.ToErase

	// otherSpellings is empty in an erasure, because the order #727 and the customer 727 belong to different people.
	otherSpellings []reference.Value
}

// findReference is Find for a search with a Reference.
func (s *Search) findReference(r state.Reader, before uint64) (*Matches, error) {
	value := reference.NewValue(s.Reference.Value)
	c := referenceCursor{
		searchCursor: searchCursor{Search: new(*s), r: r},
		value:        value,
		hash:         value.Hash(s.Tenant),
		overflow:     reference.Overflow(s.Tenant),
		found:        Matches{OtherFields: map[string]int{}},
	}
	if s.Reference.Pass == ListIndexed {
		c.otherSpellings = reference.OtherSpellings(s.Reference.Value)
	}

	var err error
	switch s.Reference.Pass {
	case EraseAnywhere:
		c.found.Rest, err = c.readAll(before)
	case EraseKept, EraseKeptAnywhere:
		c.found.Rest, err = c.readKept(before)
	case EraseUnindexed:
		c.found.Rest, err = c.readUnindexed(before)
	default:
		c.found.Rest, err = c.readIndex(before)
	}
	if err == nil {
		err = c.addUnfinished()
	}

	slices.Sort(c.found.Sequences)
	c.found.Cost = c.cost
	return &c.found, err
}

func (c *referenceCursor) hasEnough() bool {
	return c.cost >= c.Budget || len(c.found.Sequences) >= candidatesPerRead
}

// readIndex reads one generation after the other, and returns where to continue.
func (c *referenceCursor) readIndex(before uint64) (rest uint64, err error) {
	if err := c.bounds(before); err != nil {
		return 0, err
	}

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
		hashes = append(hashes, spelling.Hash(c.Tenant))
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
func (c *referenceCursor) readUnindexed(before uint64) (rest uint64, err error) {
	if err := c.bounds(before); err != nil {
		return 0, err
	}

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

// readAll reads the data of all events, and returns where to continue.
func (c *referenceCursor) readAll(before uint64) (rest uint64, err error) {
	return c.eachBlock(before, func(events []*relay.Event) (rest uint64, err error) {
		events = slices.DeleteFunc(events, func(e *relay.Event) bool { return e.ErasedAt != 0 })
		if len(events) == 0 {
			return 0, nil
		}

		err = c.compare(events)
		if c.hasEnough() {
			rest = events[0].Sequence
		}
		return rest, err
	})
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

		field, ok := c.fieldWithValue(events[i], data)
		switch {
		case ok && c.hasText(events[i], data):
			c.add(events[i], field, data)
		case !ok && field != "":
			c.found.OtherFields[field]++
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
	if wanted.Field != "" && len(c.selectedFields(e)) == 0 {
		return false
	}
	hasHash := slices.Contains(e.References, c.hash)
	if hasHash && wanted.Field == "" {
		return true
	}

	partIsEnough := hasHash || strings.Contains(wanted.Value, "@") // the 7 in store-7 may mean anything
	return slices.ContainsFunc(labelsOf(e), func(label string) bool {
		isValue := strings.TrimSpace(label) == strings.TrimSpace(wanted.Value)
		return isValue || partIsEnough && c.value.ShownBy(label, nil, nil)
	})
}

func labelsOf(e *relay.Event) []string {
	return append([]string{e.OrderingKey, e.Customer}, e.Channels...)
}

// fieldWithValue returns the name of a reference that has the value, or "", and whether the search selects the event.
// A response also has the references of the events that have led to it.
func (c *referenceCursor) fieldWithValue(e *relay.Event, data []byte) (field string, selected bool) {
	step := e
	for eventType, data := range response.Chain(e, data) {
		if eventType != step.Type { // the hashes in the header may be from the fields of any step
			step = &relay.Event{Type: eventType}
		}

		found, ok := c.ownFieldWithValue(step, data)
		field = cmp.Or(field, found)
		if ok {
			return found, true
		}
	}
	return field, false
}

func (c *referenceCursor) ownFieldWithValue(e *relay.Event, data []byte) (field string, selected bool) {
	only := c.Reference.Field
	if only != "" && c.value.FieldIn(c.selectedFields(e), data) != "" {
		return only, true
	}

	fields := c.Reference.Fields[e.Type]
	field = reference.NameOf(e.Type, fields, c.value.FieldIn(fields, data))
	switch {
	case only != "":
		return field, false
	case field != "":
		return field, true
	case c.Reference.Pass == EraseAnywhere:
		return "", c.isMentioned(data, labelsOf(e))
	}
	for _, spelling := range c.otherSpellings {
		if spelling.FieldIn(fields, data) != "" {
			return "", true
		}
	}
	return "", c.wasIndexedByOtherFields(e) && c.value.AnywhereIn(data)
}

func (c *referenceCursor) isMentioned(data []byte, labels []string) bool {
	return c.value.MentionedIn(data, labels) || c.value.MentionedIn(c.unpack(data), nil)
}

// selectedFields returns the fields of an event that Reference.Field selects.
func (c *referenceCursor) selectedFields(e *relay.Event) []string {
	only := c.Reference.Field
	selected := reference.Named(e.Type, c.Reference.Fields[e.Type], only)
	if c.wasIndexedByOtherFields(e) {
		return append(reference.WithOwnID(e.Type, []string{only}), selected...)
	}
	return selected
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
	return text.Is(e.ID) || text.Is(e.OrderingKey) || text.In(data) || text.In(c.unpack(data))
}

func (c *referenceCursor) add(e *relay.Event, field string, data []byte) {
	c.found.Sequences = append(c.found.Sequences, e.Sequence)
	if c.Reference.Pass == ListIndexed {
		return
	}

	shows := func(label string) bool {
		return c.value.ShownBy(label, c.Reference.Fields[e.Type], data) ||
			reference.HashShownBy(label, e.Tenant, e.References)
	}
	erase := EventToErase{
		Sequence:    e.Sequence,
		OrderingKey: shows(e.OrderingKey),
		Customer:    shows(e.Customer),
		Channels:    slices.ContainsFunc(e.Channels, shows),
	}
	match := ReferenceMatch{EventToErase: erase, Type: e.Type, Field: field, Targets: len(e.Targets)}
	c.found.ToErase = append(c.found.ToErase, match)
	c.toErase = append(c.toErase, e)
}

// addUnfinished adds the waiting and failed deliveries to the events that an erasure has found.
func (c *referenceCursor) addUnfinished() error {
	for i, e := range c.toErase {
		deliveries, err := Deliveries(c.r, e)
		if err != nil {
			return err
		}

		match := &c.found.ToErase[i]
		for _, d := range deliveries {
			if failed := d.State == relay.Dead; failed || !d.State.Terminal() {
				match.Unfinished = append(match.Unfinished, DeliveryToCancel{d.Webhook, failed})
			}
		}
	}
	return nil
}
