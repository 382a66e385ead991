package deliver

import (
	"cmp"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
)

// window has the events of new deliveries that are in memory. Engine.mu guards it, except for bytes.
type window struct {
	events map[uint64]*windowEvent // by sequence
	// bytes is the size of the bodies in the window, and of results that package pluginchain shares between deliveries.
	bytes atomic.Int64
}

// windowEvent is an event in memory. Engine.mu guards the fields from erased on; the others never change.
type windowEvent struct {
	sequence        uint64
	id, orderingKey string
	orderingGroup   uint64 // 0: it has no ordering key
	eventType       string
	customer        string
	channels        []string
	createdAt       int64
	acceptedAt      int64
	stateTime       int64               // see relay.Event.StateTime
	trace           *relay.TraceContext // nil: the event belongs to no trace
	failedFilters   *failedFilters      // nil: there are none
	steps           int                 // see relay.Event.Steps
	tenant          uint32
	shared          bool   // it was read for several lanes
	erased          bool   // its data is gone and its deliveries are cancelled
	body            []byte // what is sent; nil when no longer needed
	remaining       int    // lanes in which its delivery is open
	sharedResult    pluginchain.SharedResult
}

// newWindowEvent copies what is sent, because the bytes of e belong to a whole log entry.
func newWindowEvent(e *relay.Event) *windowEvent {
	ev := &windowEvent{
		sequence:      e.Sequence,
		tenant:        e.Tenant,
		id:            e.ID,
		orderingKey:   e.OrderingKey,
		orderingGroup: relay.OrderingGroup(e.OrderingKey),
		eventType:     e.Type,
		customer:      e.Customer,
		channels:      e.Channels,
		createdAt:     e.CreatedAt,
		stateTime:     e.StateTime(),
		acceptedAt:    e.AcceptedAt,
		trace:         e.Trace,
		steps:         e.Steps(),
		shared:        len(e.Targets) > 1,
		erased:        e.ErasedAt != 0,
	}
	if len(e.FilterErrors) > 0 {
		ev.failedFilters = &failedFilters{webhooks: e.FilterErrors}
	}
	if !ev.erased {
		ev.body = e.AppendBody(make([]byte, 0, len(e.Data)+len(e.ID)+len(e.Type)+64))
	}
	return ev
}

// shared returns the copy of an event that the window has, or else the event itself.
func (w *window) shared(ev *windowEvent) *windowEvent {
	return cmp.Or(w.events[ev.sequence], ev)
}

// open counts a new delivery of an event.
func (w *window) open(ev *windowEvent) {
	ev.remaining++
	if ev.remaining > 1 {
		return
	}

	w.events[ev.sequence] = ev
	w.bytes.Add(int64(len(ev.body)))
	if ev.shared {
		ev.sharedResult.Size = &w.bytes
	}
}

// settle counts the committed outcome of a new delivery.
func (w *window) settle(ev *windowEvent) {
	ev.remaining--
	if ev.remaining == 0 {
		w.release(ev)
		delete(w.events, ev.sequence)
	}
}

// release frees the memory of an event's body.
func (w *window) release(ev *windowEvent) {
	w.bytes.Add(-int64(len(ev.body)))
	ev.body = nil
	ev.sharedResult.Release()
}

// crowded reports whether half of the window is used. The other half is for lanes with short queues.
func (d *Dispatcher) crowded() bool { return d.filled(2) }

func (d *Dispatcher) full() bool { return d.filled(1) }

// filled reports whether 1/part of the window is used.
func (d *Dispatcher) filled(part int) bool {
	b := &d.engine.bounds
	return len(d.window.events)*part >= b.events || d.window.bytes.Load()*int64(part) >= b.bytes ||
		(d.queuedNew+d.spilling)*part >= b.deliveries
}

// waiting counts the lane's deliveries that use the window until they start or get a row. It leaves out those that
// have passed unread events, or these could stay unread permanently.
func (l *lane) waiting() int { return l.queuedNew - l.queuedPassing + len(l.spills) }

// hasRoom reports whether the lane may take another delivery from the log. A lane always has room for the deliveries
// that it is about to attempt, so a full window stops none.
func (l *lane) hasRoom() bool { return l.hasRoomBeside(l.waiting()) }

func (l *lane) hasRoomBeside(waiting int) bool {
	switch {
	case !l.d.crowded():
		return true
	case !l.d.full() && waiting < l.longQueue():
		return true
	default:
		return waiting < 2*l.supply()
	}
}

// supply returns how many new deliveries a lane needs in memory to keep its throughput. Large events leave room for
// fewer.
func (l *lane) supply() int {
	if l.d.window.bytes.Load() >= 2*l.d.engine.bounds.bytes {
		return 1
	}
	return l.readAhead()
}
