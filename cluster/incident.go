package cluster

import (
	"slices"
	"time"
)

// Incident is something that a node has found out about its own disk or another node's, and has survived.
type Incident struct {
	Kind    IncidentKind
	Node    string // whose disk it is about
	Message string
	At      time.Time // when it was last seen
}

// IncidentKind is the kind of an Incident.
type IncidentKind int

const (
	// IncidentLostWrites means that this node has lost writes that were synced.
	IncidentLostWrites IncidentKind = iota
	// IncidentClone means that a second process of another node was refused.
	IncidentClone
	// IncidentConflict means that another node was refused, because it has applied other entries than this one.
	IncidentConflict
	// IncidentDamagedTable means that CheckTables has found damage in a part that this node has not needed yet.
	IncidentDamagedTable
)

// Incidents returns the newest incident of each kind and node since the start.
func (n *Node) Incidents() []Incident {
	n.mu.Lock()
	defer n.mu.Unlock()

	return slices.Clone(n.incidents)
}

func (n *Node) report(kind IncidentKind, node, message string) {
	incident := Incident{Kind: kind, Node: node, Message: message, At: time.Now()}

	n.mu.Lock()
	before := len(n.incidents)
	n.incidents = slices.DeleteFunc(n.incidents, func(i Incident) bool { return i.Kind == kind && i.Node == node })
	isNew := len(n.incidents) == before
	n.incidents = append(n.incidents, incident)
	n.mu.Unlock()

	if isNew {
		n.opt.Logger.Error("found a problem with a data directory", "detail", message)
	}
}

func (n *Node) endIncident(kind IncidentKind, node string) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.incidents = slices.DeleteFunc(n.incidents, func(i Incident) bool { return i.Kind == kind && i.Node == node })
}
