package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// NewEvent is an event to accept. Its Digest tells whether an id that was accepted before belongs to the same event.
type NewEvent struct {
	Event  *relay.Event // without Sequence and AcceptedAt
	Digest [DigestSize]byte
	// Kept is the encrypted request that an event of the type relay.InboundFailed is about, or nil.
	Kept []byte `since:"11"`
	// GeneratedID is true if the gateway generated the id, so nobody can have published it before. It is not encoded.
	GeneratedID bool
	// Single is true if the event was published by itself, even if it is forwarded with others. It is not encoded.
	Single bool `since:"-"`
	// Outlined is Event.Data with the outline from its first reading, or empty. It is not encoded.
	Outlined canonical.Text `since:"-"`
}

// Data returns the event's data, with an outline if there is one.
func (n *NewEvent) Data() canonical.Text {
	if n.Outlined.Bytes != nil {
		return n.Outlined
	}
	return canonical.Text{Bytes: n.Event.Data}
}

// Accept is the command that stores published events. Stamp is in unix ms.
type Accept struct {
	Stamp  int64
	Events []NewEvent
}

// Encode writes the command.
func (a *Accept) Encode() []byte { return a.appendBody(state.CommandHeader(kindAccept, a.maxSize())) }

// maxSize returns a size that the body of the command rarely exceeds.
func (a *Accept) maxSize() int {
	size := 2 * binary.MaxVarintLen64
	for i := range a.Events {
		e := a.Events[i].Event
		size += 96 + len(e.ID) + len(e.Type) + len(e.OrderingKey) + len(e.Customer) + 4*len(e.Targets) + len(e.Data) + e.Trace.Size()
		size += 4*len(e.References) + len(a.Events[i].Kept)
	}
	return size
}

func (a *Accept) appendBody(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendVarint(b, a.Stamp), uint64(len(a.Events)))
	for i := range a.Events {
		b = appendNewEvent(b, &a.Events[i])
	}
	return b
}

func appendNewEvent(b []byte, n *NewEvent) []byte {
	b = append(b, n.Digest[:]...)
	flagsAt := len(b)
	b = appendHeader(b, n.Event)
	b = codec.AppendBytes(b, n.Event.Data)

	if len(n.Kept) > 0 {
		b[flagsAt] |= newEventKept
		b = codec.AppendBytes(b, n.Kept)
	}
	return b
}

func readNewEvent(d *codec.Reader) (n NewEvent) {
	copy(n.Digest[:], d.Take(DigestSize))
	flags := d.Byte()
	n.Event = readHeaderRest(d, flags&^newEventKept, 0)
	if n.Event.ErasedAt != 0 {
		d.Fail()
	}

	n.Event.Data = d.Bytes()
	if flags&newEventKept != 0 {
		n.Kept = d.Bytes()
	}
	return n
}

func readAccept(d *codec.Reader) *Accept {
	c := &Accept{Stamp: d.Sint()}
	c.Events = make([]NewEvent, d.Count())
	for i := range c.Events {
		c.Events[i] = readNewEvent(d)
	}
	return c
}

// Flags of an encoded event: it ends with the time of its erasure, the webhooks whose filters failed, its trace, its
// customer, its references, and the fraction of its time. headerUntimed is Event.Untimed. All eight bits are in use.
// So a response, which never has a customer, is stored with an empty one that its cause follows.
const (
	headerErased = 1 << iota
	headerFilterErrors
	headerTraced     // since Format5
	headerCustomer   // since Format7
	headerReferences // since Format9
	newEventKept     // since Format11; only in commands, where the kept request follows the data
	headerMicros     // since Format11
	headerUntimed    // since Format12
)

// appendHeader appends an event without its data. Event rows have the same encoding. The first byte has the flags.
func appendHeader(b []byte, e *relay.Event) []byte {
	indexed := e.IndexedFields != 0 || len(e.References) > 0
	hasCustomer := e.Customer != "" || e.Cause != nil
	flags := codec.Flags(e.ErasedAt != 0, len(e.FilterErrors) > 0, e.Trace != nil, hasCustomer, indexed)
	if e.CreatedMicros != 0 {
		flags |= headerMicros
	}
	if e.Untimed {
		flags |= headerUntimed
	}

	b = binary.AppendUvarint(append(b, flags), uint64(e.Tenant))
	b = codec.AppendBytes(b, e.ID)
	b = codec.AppendBytes(b, e.Type)
	b = binary.AppendVarint(binary.AppendVarint(b, e.CreatedAt), e.AcceptedAt)
	b = codec.AppendBytes(b, e.OrderingKey)
	b = binary.AppendUvarint(b, uint64(len(e.Channels)))
	for _, c := range e.Channels {
		b = codec.AppendBytes(b, c)
	}
	b = binary.AppendUvarint(b, uint64(len(e.Targets)))
	previous := uint32(0)
	for _, t := range e.Targets {
		b = codec.AppendUints(b, uint64(t.Webhook-previous), uint64(t.Revision))
		previous = t.Webhook
	}
	if e.ErasedAt != 0 {
		b = binary.AppendVarint(b, e.ErasedAt)
	}
	if len(e.FilterErrors) > 0 {
		b = appendOrdinals(b, e.FilterErrors)
	}
	if t := e.Trace; t != nil {
		b = append(append(append(b, t.TraceID[:]...), t.SpanID[:]...), t.Flags)
		b = codec.AppendBytes(b, t.State)
	}
	if hasCustomer {
		b = codec.AppendBytes(b, e.Customer)
	}
	if e.Cause != nil {
		b = appendCause(b, e.Cause)
	}
	if indexed {
		b = appendReferences(b, e)
	}
	if e.CreatedMicros != 0 {
		b = binary.AppendUvarint(b, uint64(e.CreatedMicros))
	}
	return b
}

// appendOrdinals appends ascending ordinals, each as the difference from the one before.
func appendOrdinals(b []byte, ordinals []uint32) []byte {
	b = binary.AppendUvarint(b, uint64(len(ordinals)))
	previous := uint32(0)
	for _, o := range ordinals {
		b = binary.AppendUvarint(b, uint64(o-previous))
		previous = o
	}
	return b
}

// readHeaderStart reads the flags and the tenant, so that callers can skip the events of other tenants.
func readHeaderStart(d *codec.Reader) (flags byte, tenant uint32) {
	flags = d.Byte()
	return flags, readHeaderTenant(d, flags)
}

func readHeaderTenant(d *codec.Reader, flags byte) uint32 {
	if flags&newEventKept != 0 {
		d.Fail()
	}
	return d.Uint32()
}

// readHeaderRest reads a header after its flags. It keeps only the target of one webhook, or all if webhook is 0.
func readHeaderRest(d *codec.Reader, flags byte, webhook uint32) *relay.Event {
	tenant := readHeaderTenant(d, flags)
	e := &relay.Event{Tenant: tenant, ID: d.String(), Type: d.String(), CreatedAt: d.Sint(), AcceptedAt: d.Sint(), OrderingKey: d.String()}
	e.Untimed = flags&headerUntimed != 0
	if n := d.Count(); n > 0 {
		e.Channels = make([]string, n)
		for i := range e.Channels {
			e.Channels[i] = d.String()
		}
	}
	if n := d.Count(); n > 0 {
		if webhook == 0 {
			e.Targets = make([]relay.Target, 0, n)
		}
		previous := uint32(0)
		for i := range n {
			var step, revision uint32
			if b := d.Rest(); len(b) >= 2 && b[0]|b[1] < 0x80 { // the usual target, read without a call
				step, revision = uint32(b[0]), uint32(b[1])
				d.Take(2)
			} else {
				step, revision = d.Uint32(), d.Uint32()
			}
			next := previous + step
			if i > 0 && next <= previous {
				d.Fail() // binary search would miss an unsorted target, and it would be delivered again and again
			}
			previous = next
			if webhook == 0 || webhook == next {
				e.Targets = append(e.Targets, relay.Target{Webhook: next, Revision: revision})
			}
		}
	}
	if flags&headerErased != 0 {
		if e.ErasedAt = d.Sint(); e.ErasedAt == 0 {
			d.Fail()
		}
	}
	if flags&headerFilterErrors != 0 {
		e.FilterErrors = make([]uint32, d.Count())
		previous := uint32(0)
		for i := range e.FilterErrors {
			step := d.Uint32()
			if previous += step; step == 0 || previous < step {
				d.Fail()
			}
			e.FilterErrors[i] = previous
		}
		if len(e.FilterErrors) == 0 {
			d.Fail()
		}
	}
	if flags&headerTraced != 0 {
		e.Trace = &relay.TraceContext{}
		copy(e.Trace.TraceID[:], d.Take(len(e.Trace.TraceID)))
		copy(e.Trace.SpanID[:], d.Take(len(e.Trace.SpanID)))
		e.Trace.Flags, e.Trace.State = d.Byte(), d.String()
	}
	if flags&headerCustomer != 0 {
		e.Customer = d.String()
		if e.Customer == "" {
			e.Cause = readCause(d)
		}
	}
	if flags&headerReferences != 0 {
		readReferences(d, e)
	}
	if flags&headerMicros != 0 {
		e.CreatedMicros = d.Uint32()
		if e.CreatedMicros == 0 {
			d.Fail()
		}
	}
	return e
}

// Replay queues failures of one webhook for delivery again, starting at attempt 1. Revision selects the plugin chain; 0
// means the chain of the original delivery.
type Replay struct {
	Stamp    int64
	Webhook  uint32
	Failures []string
	Revision uint32
	InOrder  bool `since:"12,gateway"` // see Resend
}

// Encode writes the command.
func (r *Replay) Encode() []byte {
	b := state.StampedCommand(kindReplay, r.Stamp, 22+40*len(r.Failures))
	b = codec.AppendUints(b, uint64(r.Webhook), uint64(len(r.Failures)))
	for _, f := range r.Failures {
		b = codec.AppendBytes(b, f)
	}
	if r.Revision == 0 && !r.InOrder {
		return b // the encoding of releases without plugins
	}

	b = binary.AppendUvarint(b, uint64(r.Revision))
	if !r.InOrder {
		return b
	}
	return append(b, codec.Flags(r.InOrder))
}

func readReplay(d *codec.Reader) *Replay {
	c := &Replay{Stamp: d.Sint(), Webhook: d.Uint32()}
	c.Failures = make([]string, d.Count())
	for i := range c.Failures {
		c.Failures[i] = d.String()
	}
	if len(d.Rest()) > 0 {
		c.Revision = d.Uint32()
	}
	if len(d.Rest()) > 0 {
		d.Flags(&c.InOrder)
	}
	return c
}

// Expire deletes data that is past its retention: the events From to Floor, the attempts and statistics of days before
// Day, and the details of attempts below Details. An event stays if it has a failure that is younger than
// FailedBefore. Deliveries that are still pending become dead letters. The leader sends the command for a limited range
// of sequences at a time, so that one raft entry is cheap to apply.
type Expire struct {
	Stamp        int64
	From, Floor  uint64
	FailedBefore int64 // unix ms
	Day          uint32
	Details      uint64
	// If ReplaysBefore is set, a replay stays pending unless its delivery last failed before that time (unix ms).
	ReplaysBefore int64 `since:"9"`
}

// Encode writes the command.
func (e *Expire) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindExpire, e.Stamp, 50), e.From, e.Floor)
	b = codec.AppendUints(binary.AppendVarint(b, e.FailedBefore), uint64(e.Day), e.Details)
	if e.ReplaysBefore == 0 {
		return b
	}
	return binary.AppendVarint(b, e.ReplaysBefore)
}

func readExpire(d *codec.Reader) *Expire {
	e := &Expire{Stamp: d.Sint(), From: d.Uint(), Floor: d.Uint(), FailedBefore: d.Sint()}
	e.Day = d.Uint32()
	e.Details = d.Uint()
	if len(d.Rest()) > 0 {
		e.ReplaysBefore = d.Sint()
	}
	return e
}

// Evict frees disk space before the retention ends. It deletes the details of attempts below Details, and the data of
// finished events up to Bodies. An event is finished if it has no pending or failed delivery.
type Evict struct {
	Stamp   int64
	Details uint64 // log index
	Bodies  uint64 // sequence
	// The finished events with After < sequence <= Through are deleted whole.
	After   uint64 `since:"9"`
	Through uint64 `since:"9"`
	// The change feed and the Logs lose their attempts below the log index Attempts, at which a feed row must begin.
	Attempts uint64   `since:"9"`
	Logs     []uint64 `since:"9"` // ascending; each has a day in its high half and a webhook in its low half
}

// Encode writes the command.
func (e *Evict) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindEvict, e.Stamp, 50), e.Details, e.Bodies)
	if e.After == 0 && e.Through == 0 && e.Attempts == 0 && len(e.Logs) == 0 {
		return b
	}
	return appendSequences(codec.AppendUints(b, e.After, e.Through, e.Attempts), e.Logs)
}

func readEvict(d *codec.Reader) *Evict {
	e := &Evict{Stamp: d.Sint(), Details: d.Uint(), Bodies: d.Uint()}
	if len(d.Rest()) == 0 {
		return e
	}

	e.After = d.Uint()
	e.Through = d.Uint()
	e.Attempts = d.Uint()
	if logs := readSequences(d); len(logs) > 0 {
		e.Logs = logs
	}
	return e
}

// PurgeWebhook deletes the failures of a webhook. The leader sends it a day after the webhook was deleted.
type PurgeWebhook struct {
	Stamp   int64
	Webhook uint32
}

// Encode writes the command.
func (p *PurgeWebhook) Encode() []byte {
	return binary.AppendUvarint(state.StampedCommand(kindPurgeWebhook, p.Stamp, 5), uint64(p.Webhook))
}

func readPurgeWebhook(d *codec.Reader) *PurgeWebhook {
	return &PurgeWebhook{Stamp: d.Sint(), Webhook: d.Uint32()}
}
