package deliver

import (
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// window has the events above the cursor, in commit order and without gaps. When it is full, the dispatcher is behind:
// later events are read from the state once there is room.
//
// Engine.mu guards it, except for bytes. Dispatcher.Applied and Dispatcher.run change it.
type window struct {
	events   queue.Ring[*windowEvent] // the first one follows the cursor
	cursor   uint64                   // up to this event, every delivery is final or has a row
	loaded   uint64                   // last event that is or was in the window
	newest   uint64                   // last event applied; the state may be read ahead, so loaded can be later
	closedAt uint64                   // last event of a closed partition; 0: it is open
	behind   bool                     // the events after loaded must be read from the state
	// bytes is the size of the bodies in the window, and of results that package pluginchain shares between deliveries.
	bytes atomic.Int64
}

// windowEvent is an event in memory. Engine.mu guards the fields from body on; the others never change.
type windowEvent struct {
	sequence        uint64
	tenant          uint32
	id, orderingKey string
	orderingGroup   uint64 // of its original delivery; resends have another one
	eventType       string
	createdAt       int64
	acceptedAt      int64
	trace           *relay.TraceContext // nil: the event belongs to no trace
	body            []byte              // what is sent; nil when no longer needed
	remaining       int                 // new deliveries without a committed outcome
	erased          bool                // its data is gone and its deliveries are cancelled
	sharedResult    pluginchain.SharedResult
}

// newWindowEvent copies what is sent, because the bytes of e belong to a whole log entry.
func newWindowEvent(e *relay.Event, left int) *windowEvent {
	ev := &windowEvent{
		sequence:      e.Sequence,
		tenant:        e.Store,
		id:            e.ID,
		orderingKey:   e.OrderingKey,
		orderingGroup: relay.OrderingGroup(e.OrderingKey, false),
		eventType:     e.Type,
		createdAt:     e.CreatedAt,
		acceptedAt:    e.AcceptedAt,
		trace:         e.Trace,
		remaining:     left,
		erased:        e.ErasedAt != 0,
	}
	if left > 0 && !ev.erased {
		ev.body = e.AppendBody(make([]byte, 0, len(e.Data)+len(e.ID)+len(e.Type)+64))
	}
	return ev
}

// at returns the event with a sequence, or nil if it is not in the window.
func (w *window) at(sequence uint64) *windowEvent {
	if sequence <= w.cursor || sequence > w.cursor+uint64(w.events.Len()) {
		return nil
	}
	return w.events.At(int(sequence - w.cursor - 1))
}

func (w *window) add(ev *windowEvent) {
	w.events.Push(ev)
	w.loaded = ev.sequence
	w.bytes.Add(int64(len(ev.body)))
	if ev.remaining > 1 {
		ev.sharedResult.Size = &w.bytes
	}
}

// settle counts the outcome of a new delivery.
func (w *window) settle(sequence uint64) {
	if ev := w.at(sequence); ev != nil {
		if ev.remaining--; ev.remaining == 0 {
			w.release(ev)
		}
	}
}

// release frees the memory of an event's body.
func (w *window) release(ev *windowEvent) {
	w.bytes.Add(-int64(len(ev.body)))
	ev.body = nil
	ev.sharedResult.Release()
}

// advance moves the cursor past events whose deliveries are all final or have rows. It reports whether it has moved.
func (w *window) advance() (moved bool) {
	for w.events.Len() > 0 && w.events.At(0).remaining == 0 {
		w.cursor, moved = w.events.Pop().sequence, true
	}
	return moved
}

// closing reports whether the partition is closed and its cursor has not passed the last event. Then slow deliveries
// get rows, because later partition sets wait until the cursor has passed.
func (w *window) closing() bool { return w.cursor < w.closedAt }
