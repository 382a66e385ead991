package health

import (
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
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
	LastError relay.AttemptError
	failedAt  time.Time

	// events are different, so that the retries of a bad event prove nothing. Another node has succeeded between any
	// two of their failures, so that an outage proves nothing.
	events    []string
	countedAt time.Time // when the last of events failed
}

// Add records a failure of the node. streak is that of all nodes, and includes this failure.
func (r *NodeRefusal) Add(eventID string, err relay.AttemptError, streak Streak, now time.Time) {
	r.LastError = err
	r.failedAt = now

	isEvidence := streak.SucceededAfter(r.countedAt) && !slices.Contains(r.events, eventID)
	if isEvidence && len(r.events) < failedEvents {
		r.events = append(r.events, strings.Clone(eventID)) // the id may share its memory with the event
		r.countedAt = now
	}
}

// Proven reports whether the evidence is sufficient and recent.
func (r *NodeRefusal) Proven(now time.Time) bool {
	needed := failedEvents
	if r.LastError.Status == 401 || r.LastError.Status == 403 {
		needed = forbiddenEvents
	}
	return len(r.events) >= needed && now.Sub(r.failedAt) < refusalLasts
}
