package resend

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Key identifies an ordering key of a webhook.
type Key uint64

func keyOf(webhook uint32, group uint64) Key { return Key(group ^ uint64(webhook)<<32) }

// Order is what a Reader learns about ordering keys. The partitions of newer sets need that of the older ones.
type Order struct {
	// Resent has the keys of which the job sends an event, with the log index at which the last of them arrived.
	Resent map[Key]uint64
	// Newest has the newest event that the webhook has got or will get, for each subject that the job selects.
	Newest map[Subject]Version
}

// notArrived is the log index of an event that has not arrived yet, or that belongs to another partition.
const notArrived = math.MaxUint64

// Subject is a webhook's ordinal and a partitionstate.Subject.
type Subject [4 + len(partitionstate.Subject{})]byte

// Version is one of the events of a subject.
type Version struct {
	EventID string
	relay.StateOrder
}

// Clone returns a copy that can be changed.
func (o Order) Clone() Order {
	clone := Order{map[Key]uint64{}, map[Subject]Version{}}
	maps.Copy(clone.Resent, o.Resent)
	maps.Copy(clone.Newest, o.Newest)
	return clone
}

// AddResent adds the keys that the job sends in a partition of an older set.
func (o Order) AddResent(older Order) {
	for key := range older.Resent {
		o.Resent[key] = notArrived
	}
}

// AddNewest adds the newest events that another partition knows.
func (o Order) AddNewest(other Order, webhooks *registry.Registry) {
	for subject, version := range other.Newest {
		w := webhooks.Webhook(binary.BigEndian.Uint32(subject[:]))
		known, ok := o.Newest[subject]
		if w != nil && w.LatestOnly != nil && (!ok || w.LatestOnly.Replaces(version.StateOrder, known.StateOrder)) {
			o.Newest[subject] = version
		}
	}
}

// Hold says which deliveries wait for a job in a partition. A value that is in use is immutable.
type Hold struct {
	Last     map[Key]uint64    // the last event of each key that the job may queue
	Passed   uint64            // the job has queued all that it sends up to this event
	Deferred map[uint32]uint64 // replaces Passed for the webhooks that the job will return to
	Webhooks []uint32          // those that the job has returned to, ascending; nil: it is still in its first pass
}

// Holds reports whether the job may still queue an event before a delivery of an ordering group.
func (h *Hold) Holds(webhook uint32, group, sequence uint64) bool {
	if _, returned := slices.BinarySearch(h.Webhooks, webhook); h.Webhooks != nil && !returned {
		return false
	}

	passed, deferred := h.Deferred[webhook]
	if !deferred {
		passed = h.Passed
	}
	return sequence > passed && h.Last[keyOf(webhook, group)] > passed
}

// HoldAllOf returns a hold of all deliveries of the resent keys.
func (o Order) HoldAllOf() *Hold {
	hold := &Hold{Last: make(map[Key]uint64, len(o.Resent))}
	for key := range o.Resent {
		hold.Last[key] = math.MaxUint64
	}
	return hold
}

// key returns the candidate's ordering key, or 0 if its order doesn't matter.
func (c *candidate) key() Key {
	if !c.webhook.Ordered || c.event.OrderingKey == "" {
		return 0
	}
	return keyOf(c.webhook.Ordinal, relay.OrderingGroup(c.event.OrderingKey))
}

// willArrive reports whether the webhook has got the event or a newer state, or will get it without the job.
func (c *candidate) willArrive() bool {
	mayBeSent := c.event.ErasedAt == 0 && !c.event.FilterFailed(c.webhook.Ordinal)
	return c.status&(Delivered|Replaced) != 0 || c.status&Skippable != 0 && mayBeSent
}

// isState reports whether a newer event can replace the candidate.
func (c *candidate) isState() bool {
	return c.webhook.LatestOnly != nil && catalogue.AnyMatches(c.webhook.LatestOnly.Events, c.event.Type)
}

// noteVersion notes a candidate among the events of its subject. It returns the id of a newer one, or "".
func (r *Reader) noteVersion(c *candidate, selected bool) (eventID string) {
	var subject Subject
	of := partitionstate.SubjectOf(c.event.OrderingKey, c.event.Type, c.event.Customer)
	binary.BigEndian.PutUint32(subject[:], c.webhook.Ordinal)
	copy(subject[4:], of[:])

	own := relay.StateOrder{Time: c.event.StateTime(), Set: r.Set, Sequence: c.event.Sequence}
	newest, known := r.Order.Newest[subject]
	switch {
	case known && c.webhook.LatestOnly.Replaces(newest.StateOrder, own):
		return newest.EventID
	case known && newest.StateOrder != own || !known && selected:
		r.Order.Newest[subject] = Version{c.event.ID, own}
		r.outdated = r.outdated || known
	}
	return ""
}
