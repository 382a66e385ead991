package deliver

import (
	"slices"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// This file keeps the order of each key while groups pass each other. Callers hold Engine.mu.

const (
	// maxTakenAlong is how many unread events of its key an event brings into memory, in the turns of its own group.
	// With more, the group's other events would wait for long.
	maxTakenAlong = 8
	// A group stops passing when it has this many blocked keys, or has one and the lane has that many. It then probably
	// repeats the keys of another burst.
	maxBlockedKeysOfGroup = 256
	maxBlockedKeysOfLane  = 4096
)

// blockedKey has the events of one group and ordering key that wait until earlier ones are taken from the log.
type blockedKey struct {
	group  *group
	key    uint64 // the ordering group
	events roaring64.Bitmap
	behind uint64 // the first of them waits for this event
}

// waitsForKey reports whether an event can't pass yet, because its key has earlier unread events. It is then listed
// again after them.
func (l *lane) waitsForKey(ev *windowEvent, g *group) bool {
	earlier := l.unreadBefore(ev.sequence, ev.orderingGroup, maxTakenAlong+1)
	switch {
	case len(earlier) == 0:
		l.listing.inOrder.Add(ev.sequence)
		return false
	case len(earlier) <= maxTakenAlong:
		g.loadable.AddMany(append(earlier, ev.sequence))
	default:
		l.block(ev, g, earlier[0])
	}
	return true
}

// unreadBefore returns the listed events of an ordering group that the lane has not taken before another one, the
// newest first and at most n. Only Dispatcher.run calls it.
func (l *lane) unreadBefore(sequence, orderingGroup uint64, n int) (found []uint64) {
	for earlier := range l.d.listings.keys.between(orderingGroup, l.position.firstUnread, sequence) {
		if l.listing.unread.Contains(earlier) {
			found = append(found, earlier)
		}
		if len(found) == n || l.listing.inOrder.Contains(earlier) {
			break
		}
	}
	return found
}

// mayFollowUnread reports whether the row of an ordering group must wait for the lane to take events from the log. A
// resend doesn't wait for events that are not due. Only Dispatcher.run calls it.
func (l *lane) mayFollowUnread(sequence, orderingGroup uint64) bool {
	if !l.hasDueEvents() || !l.position.isUnread(sequence) {
		return false
	}

	isListed := l.listing != nil && l.listing.through >= min(sequence, l.position.lastUnread)
	return !isListed || len(l.unreadBefore(sequence, orderingGroup, 1)) > 0
}

func (l *lane) block(ev *windowEvent, g *group, behind uint64) {
	b := g.blockedKeys[ev.orderingGroup]
	if b == nil {
		if g.blockedKeys == nil {
			g.blockedKeys = map[uint64]*blockedKey{}
		}
		b = &blockedKey{group: g, key: ev.orderingGroup}
		g.blockedKeys[b.key] = b
		l.listing.blocked = append(l.listing.blocked, b)
	}

	if !b.events.Contains(ev.sequence) {
		b.events.Add(ev.sequence)
		g.blocked++
	}
	if b.events.Minimum() == ev.sequence {
		b.behind = behind
	}
}

func (l *lane) hasTooManyBlockedKeys(g *group) bool {
	n := len(g.blockedKeys)
	return n >= maxBlockedKeysOfGroup || n > 0 && len(l.listing.blocked) >= maxBlockedKeysOfLane
}

// releaseBlocked lists the first event of each blocked key again if the one before it has been taken.
func (l *lane) releaseBlocked() {
	listed := l.listing
	listed.blocked = slices.DeleteFunc(listed.blocked, func(b *blockedKey) bool {
		for !b.events.IsEmpty() && !listed.unread.Contains(b.behind) {
			b.behind = b.events.Minimum()
			b.events.Remove(b.behind)
			b.group.blocked--
			if listed.unread.Contains(b.behind) {
				l.list(b.group, b.behind)
			}
		}

		if b.events.IsEmpty() {
			delete(b.group.blockedKeys, b.key)
		}
		return b.events.IsEmpty()
	})
}

// joinGroup records that an ordering key has a row of a group. A key is read in the turn of its shortest group, because
// the key's earlier rows hold that group up.
func (o *orderQueues) joinGroup(key uint64, g *group) {
	if o.byKey[key] == nil { // its row was not due when it was last read
		o.addRow(key)
	}

	q := o.byKey[key]
	if q.readsAs != nil && q.readsAs.onDisk() <= g.onDisk() {
		return
	}

	q.readsAs = g
	if q.wantsRows {
		o.wanting(q.source).Push(g, key) // the earlier request is skipped
		o.lane.updateMaintenance()
		o.lane.d.wake()
	}
}

// groupsWantingRows returns the number of groups whose keys wait for a read.
func (o *orderQueues) groupsWantingRows() int { return o.wantRows.Tenants() }

// lacksGroups reports whether more groups wait for the rows of their keys than the lane's queue has.
func (l *lane) lacksGroups(s turn.Source) bool {
	return s == turn.FromKey && l.ordering.groupsWantingRows() > l.queue.Groups(s) && l.queue.LenOf(s) < l.longQueue()
}
