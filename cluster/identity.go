package cluster

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// identity identifies the data directory and its cluster. Raft's server id contains the disk id, so a node whose disk
// was erased comes back as another server and never votes as the old one.
type identity struct {
	diskID string // 32 random hex digits
	server string // raft's ServerID: node id / first 8 digits of the disk id
	// cluster is the id of the cluster that the node had joined when it was opened, or empty. format is the format that
	// a program must know to open the directory. They have a row of their own in the log database: 'c' -> format, id.
	cluster string
	format  byte
}

type identityRow struct {
	DiskID string `json:"store"`
	Server string `json:"server"`
}

// loadIdentity reads the identity, or creates it in a new directory. It is written to the state database first. So a
// log without a state always means that data was lost, and is reported as such.
func loadIdentity(log, state *pebble.DB, nodeID string) (identity, error) {
	inLog, okLog, err := readIdentity(log)
	if err != nil {
		return identity{}, err
	}
	inState, okState, err := readIdentity(state)
	if err != nil {
		return identity{}, err
	}
	switch {
	case okLog && okState && inLog.DiskID == inState.DiskID:
		cluster, format, err := readCluster(log)
		return identity{inLog.DiskID, inLog.Server, cluster, format}, err
	case okLog && okState:
		return identity{}, fmt.Errorf("%w: log and state are of different data directories", ErrDamaged)
	case okLog:
		return identity{}, fmt.Errorf("%w: the state is missing but its log is there", ErrDamaged)
	}
	// An interrupted first start leaves an identity in the state database and nothing else. If the state has data of
	// groups, the log was lost. A new log would start below the applied index, and its entries would be skipped.
	if used, err := hasGroups(state); err != nil {
		return identity{}, err
	} else if used {
		return identity{}, fmt.Errorf("%w: the log is missing but its state is there", ErrDamaged)
	}
	var id [16]byte
	if _, err := rand.Read(id[:]); err != nil {
		return identity{}, err
	}
	created := identityRow{DiskID: hex.EncodeToString(id[:]), Server: nodeID + "/" + hex.EncodeToString(id[:4])}
	row, err := json.Marshal(created)
	if err != nil {
		return identity{}, err
	}
	key := tables.NodeKey('u')
	if err := errors.Join(state.Set(key, row, pebble.NoSync), state.Flush()); err != nil {
		return identity{}, fmt.Errorf("write identity: %w", err)
	}
	// The flush keeps the identity when a write-ahead log is lost. It also replaces the first write-ahead log, whose
	// format is too old for Pebble to tell damage from the end of the file.
	if err := errors.Join(log.Set(key, row, pebble.Sync), log.Flush()); err != nil {
		return identity{}, fmt.Errorf("write identity: %w", err)
	}
	return identity{diskID: created.DiskID, server: created.Server}, nil
}

func readCluster(log *pebble.DB) (id string, format byte, err error) {
	row, _, err := tables.Get(log, tables.NodeKey('c'))
	if len(row) == 0 {
		return "", 0, err
	}
	return string(row[1:]), row[0], nil
}

func clusterRow(id string, format byte) []byte { return append([]byte{format}, id...) }

// writeCluster stores the cluster's id and the required format.
func (n *Node) writeCluster(id string, format byte) error {
	if err := n.log.Set(tables.NodeKey('c'), clusterRow(id, format), pebble.Sync); err != nil {
		err = fmt.Errorf("write the cluster's id: %w", err)
		n.opt.Fatal(err)
		return err
	}
	n.identity.format = format
	n.mesh.SetCluster(id)
	return nil
}

// RequireFormat records that only programs with at least this Options.Format may open the directory. Calls must not
// overlap with each other, or with changes of the cluster.
func (n *Node) RequireFormat(format int) error {
	if format <= int(n.identity.format) {
		return nil
	}
	return n.writeCluster(n.ClusterID(), byte(format))
}

// SetCluster makes this node a member of a cluster, permanently. Only nodes of the same cluster exchange entries and
// votes.
func (n *Node) SetCluster(id string) error {
	switch own := n.ClusterID(); own {
	case id:
		return nil
	case "":
	default:
		return fmt.Errorf("this node is of the cluster %s: it needs an empty data directory to join %s", own, id)
	}
	return n.writeCluster(id, n.identity.format)
}

// ChangeCluster makes this node a member of the cluster that was recovered from its own. The caller must have removed
// the replicas that conflict with those of that cluster.
func (n *Node) ChangeCluster(id string) error { return n.writeCluster(id, n.identity.format) }

// SetOrigin tells nodes of other clusters which cluster this one was recovered from.
func (n *Node) SetOrigin(o Origin) { n.mesh.SetOrigin(o) }

// ClusterID returns the id set by SetCluster, or an empty string if this node has not joined a cluster.
func (n *Node) ClusterID() string { return n.mesh.Self().Cluster }

// ServerID returns the id of this node as a member of groups. It contains the disk id.
func (n *Node) ServerID() string { return n.identity.server }

// hasGroups reports whether the database contains data of any group.
func hasGroups(db *pebble.DB) (bool, error) {
	return anyKey(db, nil, tables.GroupKey(tables.NodeGroup, 0))
}

// HasGroup reports whether this node has a replica of a group on disk, running or not.
func (n *Node) HasGroup(id GroupID) (bool, error) {
	return anyKey(n.log, tables.GroupKey(id, 'l'), tables.GroupKey(id, 'm'+1))
}

func anyKey(db *pebble.DB, lower, upper []byte) (bool, error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return false, err
	}
	found := it.First()
	return found, errors.Join(it.Error(), it.Close())
}

func readIdentity(db *pebble.DB) (row identityRow, ok bool, err error) {
	v, ok, err := tables.Get(db, tables.NodeKey('u'))
	if err != nil || !ok {
		return row, false, err
	}
	if err := json.Unmarshal(v, &row); err != nil {
		return row, false, fmt.Errorf("read identity: %w", err)
	}
	return row, true, nil
}
