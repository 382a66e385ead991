package deliver

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// recentFailures tells which events of a webhook its receiver may not want.
type recentFailures struct {
	ofType map[string]int64 // the last failure of each event type that has not succeeded since, in unix ms
	keys   []keyFailure     // the last failure of each ordering key, the latest last
}

type keyFailure struct {
	group uint64 // see relay.OriginalGroup
	at    int64  // unix ms
}

// keysKept limits recentFailures.keys and typeCandidates.newest.
const keysKept = 64

func (f *recentFailures) add(dl *delivery, at int64) {
	if f.ofType == nil {
		f.ofType = map[string]int64{}
	}
	f.ofType[dl.eventType] = at

	if group := relay.OriginalGroup(dl.orderingGroup); group != 0 {
		f.keys = slices.DeleteFunc(f.keys, func(k keyFailure) bool { return k.group == group })
		f.keys = appendKept(f.keys, keyFailure{group, at})
	}
}

// ofKey returns when a new or resent delivery with the key of an ordering group has last failed, or 0.
func (f *recentFailures) ofKey(group uint64) int64 {
	for _, k := range f.keys {
		if k.group == relay.OriginalGroup(group) {
			return k.at
		}
	}
	return 0
}

func (f *recentFailures) succeeded(dl *delivery) {
	if f.ofType == nil {
		return
	}

	delete(f.ofType, dl.eventType)
	f.keys = nil
}

// appendKept appends an item, and drops the first one if there are more than keysKept.
func appendKept[T any](items []T, item T) []T {
	items = append(items, item)
	return items[max(0, len(items)-keysKept):]
}

// candidates are the deliveries from which a lane on hold chooses its probes.
type candidates struct {
	byType map[string]*typeCandidates
	n      int
}

type typeCandidates struct {
	all    queue.Numbers // the oldest first; see packCandidate
	newest []candidate   // the newest of them, one for each ordering key
	probes int
}

type candidate struct{ sequence, group uint64 }

// packCandidate returns a delivery's sequence, with one more bit that tells whether it is resent.
func packCandidate(dl *delivery) uint64 {
	if dl.replayed {
		return dl.sequence<<1 | 1
	}
	return dl.sequence << 1
}

func unpackCandidate(packed uint64) (sequence uint64, resent bool) { return packed >> 1, packed&1 != 0 }

func (c *typeCandidates) oldest() uint64 {
	sequence, _ := unpackCandidate(c.all.Peek(1)[0])
	return sequence
}

// oldestEvery is how often the probe of a type is its oldest candidate, so that each has its turn in the end.
const oldestEvery = 4

func (c *candidates) add(dl *delivery) {
	of := c.byType[dl.eventType]
	if of == nil {
		if c.byType == nil {
			c.byType = map[string]*typeCandidates{}
		}
		of = &typeCandidates{}
		c.byType[dl.eventType] = of
	}
	of.all.Push(packCandidate(dl))
	c.n++

	added := candidate{dl.sequence, dl.orderingGroup}
	sameKey := func(other candidate) bool { return added.group != 0 && other.group == added.group }
	switch {
	case !dl.retried:
		of.newest = appendKept(slices.DeleteFunc(of.newest, sameKey), added)
	case added.group != 0 && len(of.newest) < keysKept && !slices.ContainsFunc(of.newest, sameKey):
		of.newest = slices.Insert(of.newest, 0, added) // a retry displaces no other candidate
	}
}

// bestType returns the event type whose last failure is the oldest, and the time of that failure, or 0.
func (c *candidates) bestType(failures *recentFailures) (best string, failedAt int64) {
	for eventType := range c.byType {
		at := failures.ofType[eventType]
		if best == "" || at < failedAt || at == failedAt && eventType < best {
			best = eventType
			failedAt = at
		}
	}
	return best, failedAt
}

// best returns the candidate that differs most from the deliveries that have failed.
func (c *candidates) best(failures *recentFailures) (eventType string, sequence uint64, ok bool) {
	if c.n == 0 {
		return "", 0, false
	}
	eventType, failedAt := c.bestType(failures)
	of := c.byType[eventType]

	if failedAt == 0 || (of.probes+1)%oldestEvery == 0 || len(of.newest) == 0 {
		return eventType, of.oldest(), true
	}

	chosen, _ := of.bestKey(failures)
	return eventType, chosen.sequence, true
}

// bestKey returns the newest candidate of the key whose last failure is the oldest, and the time of that failure, or 0.
// So keys that have failed take turns, because a good key fails too in an outage.
func (c *typeCandidates) bestKey(failures *recentFailures) (best candidate, failedAt int64) {
	for i, next := range c.newest {
		if at := failures.ofKey(next.group); i == 0 || at <= failedAt {
			best = next
			failedAt = at
		}
	}
	return best, failedAt
}

// probed removes a candidate that has started. If it fails, its retry becomes a new one.
func (c *candidates) probed(dl *delivery) {
	if of := c.byType[dl.eventType]; of != nil {
		of.probes++
		c.remove(dl.eventType, dl.sequence)
	}
}

// remove keeps best from returning a candidate again. Unless it is the oldest, its sequence stays in the list of all.
// That is harmless, because the delivery's row decides.
func (c *candidates) remove(eventType string, sequence uint64) {
	of := c.byType[eventType]
	if of == nil {
		return
	}

	of.newest = slices.DeleteFunc(of.newest, func(u candidate) bool { return u.sequence == sequence })
	if of.oldest() == sequence {
		of.all.Pop()
		c.n--
	}
	if of.all.Len() == 0 {
		delete(c.byType, eventType)
	}
}
