package health

import (
	"slices"
	"strings"
	"time"
)

const (
	// Allow lists answer 401 or 403, so a few such events prove a refusal. Other errors need more, because an
	// unreliable receiver fails several events of one node by chance.
	forbiddenEvents = 4
	failedEvents    = 12

	// refusalLasts is how long a refusal is reported without another failure.
	refusalLasts = time.Hour
)

// NodeRefusal is the evidence that a receiver refuses one node. It covers the failures since the node's last success.
type NodeRefusal struct {
	LastError string // a code
	failedAt  time.Time

	// sources are different, because the retries of an event and the events of an ordering key stay on one node.
	// Another node has succeeded between any two of their failures, so that an outage proves nothing.
	sources   []failureSource
	forbidden int       // how many of sources got 401 or 403
	countedAt time.Time // when the last of sources failed
}

// failureSource is an ordering key, or an event without one.
type failureSource struct {
	orderingGroup uint64
	eventID       string
}

// Add records a failure of the node. streak is that of all nodes, and includes this failure.
func (r *NodeRefusal) Add(eventID string, orderingGroup uint64, forbidden bool, streak Streak, now time.Time) {
	r.failedAt = now

	source := failureSource{orderingGroup: orderingGroup}
	if orderingGroup == 0 {
		source.eventID = strings.Clone(eventID) // the id may share its memory with the event
	}
	isEvidence := streak.SucceededAfter(r.countedAt) && !slices.Contains(r.sources, source)
	if !isEvidence || len(r.sources) == failedEvents {
		return
	}

	r.sources = append(r.sources, source)
	r.countedAt = now
	if forbidden {
		r.forbidden++
	}
}

// Proven reports whether the evidence is sufficient and recent.
func (r *NodeRefusal) Proven(now time.Time) bool {
	sufficient := r.forbidden >= forbiddenEvents || len(r.sources) >= failedEvents
	return sufficient && now.Sub(r.failedAt) < refusalLasts
}
