package metastate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutNode adds a node to the cluster, or updates its record. A node that is leaving stays so, unless it comes back with
// a new data directory. Drained and Retention keep their stored values: they have their own commands.
type PutNode struct {
	Node *relay.Node `json:"node"`
}

// DeleteNode removes a node from the cluster.
type DeleteNode struct {
	ID string `json:"id"`
}

// PutPlacement stores the first placement if Version is 0. Otherwise it replaces the stored placement, if Version still
// matches.
type PutPlacement struct {
	Placement *relay.Placement `json:"placement"`
}

// ResetToSingleNode makes a node the only member, and the only replica of all partitions. It is used when the metadata
// group has lost its majority, or when the data was restored from a backup of another cluster.
type ResetToSingleNode struct {
	ID string `json:"id"`
	// Server is the node's raft server. It becomes the source of partitions that were ever repaired.
	Server string `json:"server,omitempty" since:"8,gateway"`
	// AwaitSurvivors leaves the partitions to a repair, because other nodes may return with better replicas.
	AwaitSurvivors bool `json:"await_survivors,omitempty" since:"8"`
}

// Encode writes the command.
func (p *PutNode) Encode() ([]byte, error)    { return encodeJSON(kindPutNode, p) }
func (d *DeleteNode) Encode() ([]byte, error) { return encodeJSON(kindDeleteNode, d) }

// Encode writes the command. A placement with several partition sets has its own kind of command, because releases that
// do not know partition sets would drop them.
func (p *PutPlacement) Encode() ([]byte, error) {
	if hasPartitionSets(p.Placement) {
		return encodeJSON(kindPutPlacementWithSets, p)
	}
	return encodeJSON(kindPutPlacement, p)
}

func hasPartitionSets(p *relay.Placement) bool {
	n := len(p.Partitions)
	return n > 0 && p.Partitions[n-1].Epoch > 0
}

// Encode writes the command.
func (r *ResetToSingleNode) Encode() ([]byte, error) { return encodeJSON(kindResetToSingleNode, r) }

var rowPlacement = []byte{tableMeta, 'p'}

func keyNode(id string) []byte { return append([]byte{tableNode}, id...) }

// putNode refuses a node whose program is too old for the stored data. For example, a program that does not know
// partition sets would publish events to closed partitions, and take their response for an acceptance.
func putNode(w state.Batch, c *PutNode) (*Result, error) {
	n := c.Node
	if n == nil {
		return nil, codec.ErrMalformed
	}

	placed, err := LoadPlacement(w)
	if err != nil {
		return nil, err
	}
	needed, err := UsedFormat(w)
	if err != nil {
		return nil, err
	}
	if placed != nil && hasPartitionSets(placed) {
		needed = max(needed, state.FormatPartitionSets)
	}
	if n.CommandFormat < needed {
		return nil, relay.Conflict(
			"node " + n.ID + " runs a version of edgerelay that is too old for this cluster; upgrade the node")
	}
	stored, err := getJSON[relay.Node](w, keyNode(n.ID))
	if err != nil {
		return nil, err
	}
	if stored != nil && (stored.RaftServerID == "" || stored.RaftServerID == n.RaftServerID) {
		n.Leaving = n.Leaving || stored.Leaving
	}
	if stored != nil {
		n.Drained = stored.Drained
		n.Retention = stored.Retention
	}
	return &Result{Node: n}, setJSON(w, keyNode(n.ID), n)
}

func deleteNode(w state.Batch, c *DeleteNode) (*Result, error) {
	stored, err := loadNode(w, c.ID)
	if err != nil {
		return nil, err
	}
	return &Result{Node: stored, Deleted: true}, w.Delete(keyNode(c.ID))
}

func putPlacement(w state.Batch, index uint64, c *PutPlacement) (*Result, error) {
	p := c.Placement
	if p == nil {
		return nil, codec.ErrMalformed
	}

	stored, err := LoadPlacement(w)
	switch {
	case err != nil:
		return nil, err
	case stored != nil && p.Version == 0: // another leader has already written the first placement
		return &Result{Placement: stored}, nil
	case stored != nil && stored.Version != p.Version:
		return nil, relay.Conflict("the cluster moved partitions at the same time; try again")
	}
	if stored != nil && p.DroppedCount > stored.DroppedCount {
		// Every partition that is older than a job has a part in it, and must stay until the job is finished.
		if open, _, err := UnfinishedJobs(w); err != nil {
			return nil, err
		} else if len(open) > 0 {
			return nil, relay.Conflict("resend jobs are in progress; wait for them to finish")
		}
	}
	p.Version = index
	for i := range p.Partitions {
		if place := &p.Partitions[i]; place.Epoch > 0 && place.Epoch == p.PartitionSet && place.ActiveSince == 0 {
			place.ActiveSince, place.Voters = index, nil
		}
	}
	return &Result{Placement: p}, setJSON(w, rowPlacement, p)
}

// resetToSingleNode deletes the records of all nodes. The remaining node writes its own record when it starts.
func resetToSingleNode(w state.Batch, index uint64, c *ResetToSingleNode) (*Result, error) {
	p, err := LoadPlacement(w)
	if err != nil {
		return nil, err
	}
	if err := w.DeleteRange([]byte{tableNode}, []byte{tableNode + 1}); err != nil || p == nil {
		return &Result{SoleNode: c.ID}, err
	}
	for i := range p.Partitions {
		switch place := &p.Partitions[i]; {
		case c.AwaitSurvivors:
			place.StopReplicas()
		case place.Generation > 0: // the node's copy may be from before the last repair
			place.Replicas, place.Generation, place.Source = []string{c.ID}, place.Generation+1, c.Server
		default:
			place.Replicas = []string{c.ID}
		}
	}
	p.Version = index
	return &Result{SoleNode: c.ID, Placement: p}, setJSON(w, rowPlacement, p)
}

// LoadPlacement returns the placement, or nil if none was written yet.
func LoadPlacement(r state.Reader) (*relay.Placement, error) {
	return getJSON[relay.Placement](r, rowPlacement)
}

// Nodes calls fn for every node, ascending by id.
func Nodes(r state.Reader, fn func(*relay.Node)) error { return eachJSON(r, tableNode, fn) }
