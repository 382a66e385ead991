package deliver

import (
	"maps"
	"sync"
	"sync/atomic"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// This file applies relay.Webhook.FairBy: it finds the group of a delivery. Package turn lets the groups in memory take
// turns, groups_listing.go finds those on disk, and groups_passing.go brings them into memory. Callers hold Engine.mu,
// unless a function says otherwise.

const (
	// maxGroups limits the groups of a lane. Further ones share the group without a name.
	maxGroups = 4096
	// minSweep is how many new groups a lane may get before it forgets the empty ones.
	minSweep = 16
)

// groups has the groups of a lane.
type groups struct {
	fairBy atomic.Pointer[fairBy] // nil: an event's type is its group; read without a lock
	byName map[string]*group
	misses int // names that byName has lacked since the last sweep
}

// fairBy is a webhook's expression. It is compiled when the lane first has a backlog.
type fairBy struct {
	source  string
	compile func() (*filter.Grouper, error)

	namelessInARow atomic.Int64 // its last results that were empty
}

// name returns the group of an event, or "". The caller doesn't hold Engine.mu.
func (by *fairBy) name(e *filter.GroupedEvent) (name string) {
	if g, err := by.compile(); err == nil { // it was checked when it was stored
		name = g.Name(e)
	}

	if name == "" {
		by.namelessInARow.Add(1)
	} else {
		by.namelessInARow.Store(0)
	}
	return name
}

// group has the first attempts of a lane that share one turn.
type group struct {
	name     string
	place    turn.Place[*delivery] // in the lane's queue
	inMemory int                   // those that wait in the queue or behind their ordering keys

	// The sequences of its listed deliveries. Those in behindKeys are rows that the queues of their ordering keys read.
	loadable, behindKeys roaring64.Bitmap
	blockedKeys          map[uint64]*blockedKey // has further ones, by ordering group
	blocked              int                    // their number
	runsLow              bool                   // it is in listing.runningLow
}

func (g *group) onDisk() int {
	return int(g.loadable.GetCardinality()+g.behindKeys.GetCardinality()) + g.blocked
}

// setFairBy applies the webhook's setting, also to the deliveries that wait.
func (l *lane) setFairBy(source string) {
	was := l.groups.fairBy.Load()
	if was == nil && source == "" || was != nil && was.source == source {
		return
	}

	var now *fairBy
	if source != "" {
		compile := func() (*filter.Grouper, error) { return filter.CompileGrouper(source) }
		now = &fairBy{source: source, compile: sync.OnceValues(compile)}
	}
	l.groups.fairBy.Store(now)

	l.listAgain()
	l.spillQueued(func(dl *delivery) bool { return dl.group != nil }) // their new groups are found from their rows
}

// needsNames reports whether only Dispatcher.run can tell the group of an event. It needs no lock.
func (l *lane) needsNames() bool { return l.groups.fairBy.Load() != nil }

// awaitsNames reports whether new events must stay in the log until Dispatcher.run has found their groups. While less
// than a second's work waits, they all join the group without a name, so a lane that keeps up runs no expression.
func (l *lane) awaitsNames() bool {
	return l.needsNames() && l.waiting() >= max(l.supply(), l.throughput.recent())/2
}

// findsNoGroups reports whether deliveries wait, and the expression has found no group for the last of them.
func (l *lane) findsNoGroups() bool {
	const tooManyForChance = 10

	by := l.groups.fairBy.Load()
	return by != nil && by.namelessInARow.Load() >= tooManyForChance && l.waiting() > 0
}

// needsData reports whether groupName reads the data of events. The caller doesn't hold Engine.mu.
func (l *lane) needsData() bool {
	by := l.groups.fairBy.Load()
	if by == nil {
		return false
	}
	g, err := by.compile()
	return err == nil && g.ReadsData()
}

// groupName returns the name of an event's group. The caller doesn't hold Engine.mu.
func (l *lane) groupName(e *relay.Event) string {
	if by := l.groups.fairBy.Load(); by != nil {
		return by.name(filter.NewGroupedEvent(e.Type, e.Customer, e.Data))
	}
	return e.Type
}

// groupNames has the results of the expressions of some lanes.
type groupNames map[deliveryKey]string

// nameGroups runs the expressions of lanes, by webhook, for events that have no other targets. The caller doesn't hold
// Engine.mu.
func nameGroups(lanes map[uint32]*lane, events []*relay.Event) groupNames {
	names := groupNames{}
	for _, e := range events {
		var input *filter.GroupedEvent
		for _, target := range e.Targets {
			by := lanes[target.Webhook].groups.fairBy.Load()
			if by == nil {
				continue
			}

			if input == nil {
				input = filter.NewGroupedEvent(e.Type, e.Customer, e.Data)
			}
			names[deliveryKey{e.Sequence, target.Webhook}] = by.name(input)
		}
	}
	return names
}

// of returns the name of an event's group in a lane. It is "" if the lane's expression has not run.
func (n groupNames) of(l *lane, sequence uint64, eventType string) string {
	if l.needsNames() {
		return n[deliveryKey{sequence, l.webhook}]
	}
	return eventType
}

// placeOf returns where a delivery waits in the lane's queue, or nil if it is not a first attempt.
func (l *lane) placeOf(dl *delivery) *turn.Place[*delivery] {
	if g := l.groupOf(dl); g != nil {
		return &g.place
	}
	return nil
}

func (l *lane) groupOf(dl *delivery) *group {
	if dl.group == nil && dl.source.HasGroups() {
		dl.group = l.group(dl.groupName)
	}
	return dl.group
}

// group returns the group with a name, and creates it if needed.
func (l *lane) group(name string) *group {
	all := &l.groups
	if g := all.byName[name]; g != nil {
		return g
	}

	all.misses++
	if all.misses > max(minSweep, len(all.byName)/2) {
		all.misses = 0
		maps.DeleteFunc(all.byName, func(_ string, g *group) bool { return g.inMemory+g.onDisk() == 0 })
	}
	if len(all.byName) >= maxGroups && name != "" {
		return l.group("")
	}

	g := &group{name: name}
	g.place.Group = l.endpoint.turnOf(name)
	all.byName[name] = g
	return g
}

// turnOf returns the turn of a group, which all lanes of the webhook share.
func (ep *endpoint) turnOf(name string) *turn.Group {
	for _, l := range ep.lanes {
		if g := l.groups.byName[name]; g != nil {
			return g.place.Group
		}
	}
	return turn.NewGroup(name)
}

// GroupBacklogs returns the groups of a webhook that have deliveries waiting on this node, in no order.
func (e *Engine) GroupBacklogs(webhook uint32) (all []relay.GroupBacklog) {
	e.mu.Lock()
	defer e.mu.Unlock()

	ep := e.endpoints[webhook]
	if ep == nil {
		return nil
	}

	waiting := map[string]int{}
	for _, l := range ep.lanes {
		for name, g := range l.groups.byName {
			waiting[name] += g.inMemory + g.onDisk()
		}
	}

	for name, n := range waiting {
		if n > 0 {
			all = append(all, relay.GroupBacklog{Name: name, Waiting: n})
		}
	}
	return all
}
