package partitionstate

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// EraseEvents is Erase for the events that were found by a reference. They can't be found again afterwards, so the
// command stores their spans in a row, until ConfirmPurge.
type EraseEvents struct {
	Stamp  int64
	Events []EventToErase
	// PurgeReplayed adds all replayed failures to the spans, not only those that an attempt leads to.
	PurgeReplayed      bool `since:"10,gateway"`
	KeepRequestVersion bool `since:"10,gateway"` // see Erase
}

// EventToErase names an event, and the parts of its header that are erased too because they contain a reference.
type EventToErase struct {
	Sequence                        uint64
	OrderingKey, Customer, Channels bool
}

// Encode writes the command.
func (e *EraseEvents) Encode() []byte {
	b := binary.AppendUvarint(state.StampedCommand(kindEraseEvents, e.Stamp, 8*len(e.Events)), uint64(len(e.Events)))
	for _, event := range e.Events {
		b = binary.AppendUvarint(b, event.Sequence)
		b = append(b, codec.Flags(event.OrderingKey, event.Customer, event.Channels))
	}

	if flags := codec.Flags(e.PurgeReplayed, e.KeepRequestVersion); flags != 0 {
		b = append(b, flags)
	}
	return b
}

func readEraseEvents(d *codec.Reader) *EraseEvents {
	c := &EraseEvents{Stamp: d.Sint()}
	c.Events = make([]EventToErase, d.Count())
	for i := range c.Events {
		event := &c.Events[i]
		event.Sequence = d.Uint()
		d.Flags(&event.OrderingKey, &event.Customer, &event.Channels)
	}

	if len(d.Rest()) > 0 {
		d.Flags(&c.PurgeReplayed, &c.KeepRequestVersion)
	}
	return c
}

func (a *applier) eraseEvents(c *EraseEvents) {
	quotes := quoteErasure{mailReplies: true, keepRequestVersion: c.KeepRequestVersion}
	var spans [][2][]byte
	for _, event := range c.Events {
		e := a.header(event.Sequence)
		if e == nil || e.ErasedAt != 0 {
			continue
		}

		for _, e := range a.withResponses(e) {
			erased := a.eraseEvent(a.advance(c.Stamp), e, quotes)
			// This must come first, because the ids of failures depend on the ordering key.
			replayed := a.deleteReplayedFailures(e.Sequence, e.Sequence, []*relay.Event{e})
			if c.PurgeReplayed {
				erased.addFailures(replayed...)
			}

			a.eraseLabels(erased, event)
			spans = append(spans, erased.Spans...)
		}
	}

	// An event is erased only once, so no other row ever gets this number.
	if erased := a.result.ErasedEvents; len(erased) > 0 {
		a.set(state.KeyByNumber(tablePurge, erased[0].Sequence), encodeSpans(spans))
	}
}

// eraseLabels erases the chosen parts of an event's header.
func (a *applier) eraseLabels(erased *Erased, chosen EventToErase) {
	if !chosen.OrderingKey && !chosen.Customer && !chosen.Channels {
		return
	}

	e := erased.Event
	if chosen.OrderingKey || chosen.Customer { // nothing could find the rows afterwards
		a.forgetNewestStates([]*relay.Event{e})
	}
	if chosen.OrderingKey {
		erased.Spans = append(erased.Spans, a.moveID(e))
		e.OrderingKey = erasedOrderingKey(e.Sequence)
	}
	if chosen.Customer {
		e.Customer = ""
	}
	if chosen.Channels {
		e.Channels = nil
	}

	key := state.KeyByNumber(tableEvent, e.Sequence)
	a.set(key, appendHeader(nil, e))
	erased.addRow(key)
}

// encodeSpans encodes a row of tablePurge. It changes spans.
func encodeSpans(spans [][2][]byte) []byte {
	compare := func(a, b [2][]byte) int { return slices.CompareFunc(a[:], b[:], bytes.Compare) }
	slices.SortFunc(spans, compare)

	b := []byte{0}
	for _, span := range slices.CompactFunc(spans, func(a, b [2][]byte) bool { return compare(a, b) == 0 }) {
		b = codec.AppendBytes(codec.AppendBytes(b, span[0]), span[1])
	}
	return b
}

func decodeSpans(v []byte) (spans [][2][]byte, err error) {
	d := codec.NewRow(bytes.Clone(v))
	for len(d.Rest()) > 0 && !d.Malformed() {
		spans = append(spans, [2][]byte{d.Bytes(), d.Bytes()})
	}
	return spans, d.End()
}

// PendingPurges returns the numbers of up to limit rows whose spans may still be on a disk.
func PendingPurges(r state.Reader, limit int) (numbers []uint64, err error) {
	err = r.Scan([]byte{tablePurge}, []byte{tablePurge + 1}, false, func(key, _ []byte) bool {
		numbers = append(numbers, be64(key[1:]))
		return len(numbers) < limit
	})
	return numbers, err
}

// SpansToPurge returns the spans of some PendingPurges. Those that were confirmed in the meantime have none.
func SpansToPurge(r state.Reader, numbers []uint64) (spans [][2][]byte, err error) {
	for _, number := range numbers {
		row, _, err := state.Load(r, state.KeyByNumber(tablePurge, number), decodeSpans)
		if err != nil {
			return nil, err
		}
		spans = append(spans, row...)
	}
	return spans, nil
}

// ConfirmPurge records that all replicas have removed the spans of some PendingPurges from their disks.
type ConfirmPurge struct {
	Stamp   int64
	Numbers []uint64
}

// Encode writes the command.
func (c *ConfirmPurge) Encode() []byte {
	b := binary.AppendUvarint(state.StampedCommand(kindConfirmPurge, c.Stamp, 5*len(c.Numbers)), uint64(len(c.Numbers)))
	return codec.AppendUints(b, c.Numbers...)
}

func readConfirmPurge(d *codec.Reader) *ConfirmPurge {
	c := &ConfirmPurge{Stamp: d.Sint()}
	c.Numbers = make([]uint64, d.Count())
	for i := range c.Numbers {
		c.Numbers[i] = d.Uint()
	}
	return c
}

func (a *applier) confirmPurge(c *ConfirmPurge) {
	a.advance(c.Stamp)
	for _, number := range c.Numbers {
		a.delete(state.KeyByNumber(tablePurge, number))
	}
}
