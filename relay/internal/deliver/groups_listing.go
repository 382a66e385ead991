package deliver

import (
	"cmp"
	"maps"
	"slices"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file lists the first attempts that wait on disk, by group. A listed delivery may have ended meanwhile, and one
// that is not listed is still read in the order of the log. Callers hold Engine.mu, except for the methods that read.

// listings has the lanes for which Dispatcher.run lists or loads deliveries. Engine.mu guards it.
type listings struct {
	changed map[*lane]bool            // they have new rows or outcomes, which the next check applies
	ofLog   map[*lane]bool            // they have unread events that are not listed
	ofRows  queue.Fair[uint32, *lane] // they have rows that are not listed; by tenant
	passing queue.Fair[uint32, *lane] // they have groups that run low; by tenant
	keys    keyIndex
}

func (s *listings) hasWork() bool { return len(s.ofLog)+s.ofRows.Len()+s.passing.Len() > 0 }

// listing is what a lane knows about its deliveries on disk. It is replaced when the webhook's settings outdate it.
type listing struct {
	through uint64           // the lane's unread events are listed up to this one
	unread  roaring64.Bitmap // those that it has not taken since
	// inOrder has the events that have passed unread ones, none of which had their ordering key.
	inOrder    roaring64.Bitmap
	blocked    []*blockedKey
	runningLow queue.Ring[*group]

	newRows      roaring64.Bitmap // backlog rows that are not listed yet
	scansRows    bool             // so are all rows after scannedTo
	scannedTo    uint64
	nextAccepted int64 // when the event of the first of newRows was accepted, if that is known; unix ms
	// ended has the deliveries with an outcome since the last check. Their groups are not known.
	ended roaring64.Bitmap
}

// startListing returns the lane's listing, and creates it if needed.
func (l *lane) startListing() *listing {
	if l.listing == nil {
		l.listing = &listing{}
	}
	return l.listing
}

// listAgain discards the lane's listing. The next check begins a new one.
func (l *lane) listAgain() {
	l.dropListing()
	if l.backlog.exists || l.ordering != nil && len(l.ordering.byKey) > 0 {
		l.startListing().scansRows = true
		l.d.listings.changed[l] = true
	}
}

func (l *lane) dropListing() {
	if l.listing == nil {
		return
	}

	l.listing = nil
	for _, g := range l.groups.byName {
		g.loadable.Clear()
		g.behindKeys.Clear()
		g.blockedKeys = nil
		g.blocked = 0
		g.runsLow = false
	}
	if l.ordering != nil {
		for _, q := range l.ordering.byKey {
			q.readsAs = nil
		}
	}
}

// unlist records that a delivery has come into memory.
func (l *lane) unlist(dl *delivery) {
	if l.listing == nil {
		return
	}

	l.listing.unread.Remove(dl.sequence)
	l.listing.newRows.Remove(dl.sequence)
	if g := l.groupOf(dl); g != nil {
		g.loadable.Remove(dl.sequence)
		g.behindKeys.Remove(dl.sequence)
	}
}

// listOutcome lets the next check apply a committed outcome to the listing.
func (l *lane) listOutcome(o *relay.Outcome) {
	switch {
	case o.State == relay.Backlog && l.parked[o.Sequence] == nil:
		l.startListing().newRows.Add(o.Sequence)
		l.listing.ended.Remove(o.Sequence)
		l.listing.nextAccepted = 0
	case l.listing != nil:
		l.listing.ended.Add(o.Sequence)
	default:
		return
	}
	l.d.listings.changed[l] = true
}

// checkListings brings the listings up to date, and has new deliveries listed. It returns the unread events of all
// lanes if the index of keys needs a sweep, or else nil.
func (d *Dispatcher) checkListings() (unread *roaring64.Bitmap) {
	s := &d.listings
	for _, l := range d.cursor.holders {
		if l.hasUnlistedEvents() {
			l.startListing()
			s.ofLog[l] = true
		}
		if l.listing != nil {
			s.changed[l] = true
		}
	}

	changed := s.changed
	s.changed = map[*lane]bool{}
	for l := range changed {
		l.checkListing()
	}

	hasUnread := func(l *lane) bool { return l.listing != nil && !l.listing.unread.IsEmpty() }
	if !slices.ContainsFunc(d.cursor.holders, hasUnread) {
		s.keys = keyIndex{}
	}
	if !s.keys.hasDoubled() {
		return nil
	}

	unread = roaring64.New()
	for _, l := range d.cursor.holders {
		if hasUnread(l) {
			unread.Or(&l.listing.unread)
		}
	}
	return unread
}

func (l *lane) checkListing() {
	listed := l.listing
	if listed == nil {
		return
	}

	if !listed.ended.IsEmpty() {
		l.unlistEnded()
	}
	l.releaseBlocked()

	onDisk := 0
	for _, g := range l.groups.byName {
		onDisk += g.onDisk()
		l.refillGroup(g)
	}

	switch {
	case listed.scansRows || !listed.newRows.IsEmpty():
		l.requestRowListing()
	case onDisk == 0 && !l.position.behind():
		l.dropListing()
	}
	l.requestPassing()
}

func (l *lane) unlistEnded() {
	ended := &l.listing.ended
	l.listing.unread.AndNot(ended)
	l.listing.newRows.AndNot(ended)
	for _, g := range l.groups.byName {
		g.loadable.AndNot(ended)
		g.behindKeys.AndNot(ended)
	}
	ended.Clear()
}

// hasUnlistedEvents reports whether the lane has unread events that are worth listing. Those of a paused lane are about
// to get rows.
func (l *lane) hasUnlistedEvents() bool {
	return l.hasDueEvents() && !l.paused && l.firstUnlisted() <= l.position.lastUnread
}

func (l *lane) firstUnlisted() uint64 {
	if l.listing == nil {
		return l.position.firstUnread
	}
	return max(l.position.firstUnread, l.listing.through+1)
}

// listEvents lists some unread events.
func (d *Dispatcher) listEvents() error {
	for i := range readsOfRound() {
		// The oldest come first, so that lanes meet and share their reads. But a lane that lacks only the last events
		// must not wait until another has listed millions.
		read := d.nextListing(i%2 == 0)
		if read == nil {
			return nil
		}

		read.Webhooks = slices.Sorted(maps.Keys(read.lanes))
		read.WithoutData = !slices.ContainsFunc(slices.Collect(maps.Values(read.lanes)), (*lane).needsData)
		events, readThrough, err := read.Read(d.partition.Reader())
		if err != nil {
			return err
		}
		d.takeListing(read, events, nameGroups(read.lanes, events), readThrough)
	}
	return nil
}

// listingRead is one read of unread events for some lanes.
type listingRead struct {
	partitionstate.Unfinished
	lanes    map[uint32]*lane  // by webhook
	listings map[*listing]bool // that they had before the read
}

// nextListing returns the read for the lanes in the oldest or the newest block, or nil.
func (d *Dispatcher) nextListing(oldest bool) *listingRead {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	maps.DeleteFunc(d.listings.ofLog, func(l *lane, _ bool) bool { return l.listing == nil || !l.hasUnlistedEvents() })
	all := slices.Collect(maps.Keys(d.listings.ofLog))
	if len(all) == 0 {
		return nil
	}

	byPosition := func(a, b *lane) int { return cmp.Compare(a.firstUnlisted(), b.firstUnlisted()) }
	first := slices.MaxFunc(all, byPosition)
	if oldest {
		first = slices.MinFunc(all, byPosition)
	}

	read := &listingRead{
		Unfinished: partitionstate.Unfinished{After: d.newest, Through: d.newest, Limit: eventsPerRead},
		lanes:      map[uint32]*lane{},
		listings:   map[*listing]bool{},
	}
	for _, l := range all {
		if partitionstate.BlockOf(l.firstUnlisted()) == partitionstate.BlockOf(first.firstUnlisted()) {
			read.lanes[l.webhook] = l
			read.listings[l.listing] = true
			read.After = min(read.After, l.firstUnlisted()-1)
			read.AcceptedBy = max(read.AcceptedBy, l.dueThrough())
		}
	}
	return read
}

// takeListing lists the events that were read.
func (d *Dispatcher) takeListing(read *listingRead, events []*relay.Event, names groupNames, readThrough uint64) {
	d.engine.mu.Lock()
	defer d.engine.mu.Unlock()

	lanes := read.lanes
	maps.DeleteFunc(lanes, func(_ uint32, l *lane) bool { return !read.listings[l.listing] })
	for _, e := range events {
		ordered := false
		for _, target := range e.Targets {
			switch l := lanes[target.Webhook]; {
			case l == nil || e.Sequence < l.firstUnlisted() || !l.position.mustTake(e.Sequence):
			case d.ended[deliveryKey{e.Sequence, l.webhook}]:
			case e.AcceptedAt > l.dueThrough():
				l.listing.through = e.Sequence - 1
				l.endListingRound()
				delete(lanes, l.webhook)
			default:
				ordered = ordered || l.ordering != nil
				l.listing.unread.Add(e.Sequence)
				l.list(l.group(names.of(l, e.Sequence, e.Type)), e.Sequence)
			}
		}

		if ordered && e.OrderingKey != "" {
			d.listings.keys.add(e.Sequence, relay.OrderingGroup(e.OrderingKey))
		}
	}

	for _, l := range lanes {
		l.listing.through = max(l.listing.through, readThrough)
		if readThrough >= min(read.Through, l.position.lastUnread) {
			l.endListingRound()
		}
	}
}

func (l *lane) list(g *group, sequence uint64) {
	g.loadable.Add(sequence)
	l.refillGroup(g)
}

// endListingRound leaves further events to the next check, so that they share a read.
func (l *lane) endListingRound() {
	delete(l.d.listings.ofLog, l)
	if l.ordering != nil {
		l.ordering.positionMoved() // rows may have waited to learn whether their keys have unread events
	}
}

// firstOf returns the lowest numbers of a set, at most n.
func firstOf(set *roaring64.Bitmap, n int) []uint64 {
	first := make([]uint64, n)
	return first[:set.ManyIterator().NextMany(first)]
}
