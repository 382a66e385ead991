package datadir

import (
	"errors"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
)

// Survivor is a stopped node whose cluster has lost its majority.
type Survivor struct {
	*replica.SurvivingState
	NodeID  string
	Cluster string // the id of the lost cluster

	dir    Dir
	node   *cluster.Node
	record *bootstrap.Record
}

// OpenSurvivor opens the databases and reads what they have of the cluster. If disk is not nil, it holds the
// databases. The caller must call Close.
func (d Dir) OpenSurvivor(disk cluster.FS) (*Survivor, error) {
	record, err := d.ReadRecord()
	if err != nil {
		return nil, err
	}
	if record == nil {
		return nil, fmt.Errorf("%s is not the data directory of a cluster node. "+
			"A node that was never in a cluster needs no recovery", d)
	}
	options := d.options("recover")
	options.FS = disk
	node, err := cluster.Open(options)
	if err != nil {
		return nil, fmt.Errorf("open data directory %s: %w", d, err)
	}
	s := &Survivor{Cluster: record.Cluster, dir: d, node: node, record: record}
	s.NodeID, _, _ = strings.Cut(node.ServerID(), "/")
	if s.SurvivingState, err = replica.InspectSurvivor(node, record); err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return s, nil
}

// IsRecovered reports whether the node is a cluster of its own already, and can start.
func (s *Survivor) IsRecovered() bool {
	fault, err := s.dir.ReadFault()
	return fault == nil && err == nil && s.Alone && s.Cluster == s.node.ClusterID()
}

// Detach makes Recover keep the node apart from all former members, with its own replicas of partitions.
func (s *Survivor) Detach() {
	s.AwaitsSurvivors = false
	s.Alone = false
}

// Recover turns the node into a new cluster, and returns the id of that cluster.
func (s *Survivor) Recover() (string, error) {
	record, err := replica.Recover(s.node, s.NodeID, s.SurvivingState, s.record)
	if err != nil {
		return "", err
	}
	if err := s.dir.writeRecord(record); err != nil {
		return "", err
	}
	return record.Cluster, s.dir.ClearFault()
}

// Close closes the databases.
func (s *Survivor) Close() error { return s.node.Close() }
