package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// chunkBytesPerEvent limits the headers of a chunk. A header grows with its targets and references, and so does the
// work of deleting the event.
const chunkBytesPerEvent = 128

// ChunkEnd returns how far one command may go that deletes events with after < sequence <= through. The chunk has at
// most limit stored events, and fewer if they have many targets.
func ChunkEnd(r state.Reader, after, through uint64, limit int) (end uint64, stored int, err error) {
	size := 0
	span := spanOf(tableEvent, after, through)
	for k, v := range state.Scan(r, span.Lower, span.Upper, false, &err) {
		stored++
		size += len(v)
		if stored >= limit || size >= limit*chunkBytesPerEvent {
			return be64(k[1:]), stored, nil
		}
	}
	return through, stored, err
}

// RowsEnd is ChunkEnd for a command whose work depends only on the pending and failed deliveries in its range.
func RowsEnd(r state.Reader, after, through uint64, limit int) (end uint64, found int, err error) {
	span := spanOf(tableDelivery, after, through)
	for k := range state.Scan(r, span.Lower, span.Upper, false, &err) {
		found++
		if found >= limit {
			return be64(k[1:]), found, nil
		}
	}
	return through, found, err
}

// HeldEvent is an event with a pending or failed delivery.
type HeldEvent struct {
	Sequence        uint64
	Pending, Failed bool
}

// HeldEvents returns the held events with after < sequence <= through, ascending. through must not pass the cursor.
func HeldEvents(r state.Reader, after, through uint64) (held []HeldEvent, err error) {
	span := spanOf(tableDelivery, after, through)
	for k, row := range state.Rows(r, span.Lower, span.Upper, false, decodeDeliveryRow, &err) {
		if sequence := be64(k[1:]); len(held) == 0 || held[len(held)-1].Sequence != sequence {
			held = append(held, HeldEvent{Sequence: sequence})
		}

		e := &held[len(held)-1]
		e.Failed = e.Failed || row.State == relay.Dead
		e.Pending = e.Pending || row.State != relay.Dead
	}
	return held, err
}
