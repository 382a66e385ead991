// Package datadir reads and writes the files that a node keeps beside its databases: the record of its cluster, the
// keys that encrypt secrets, and the state of its clock. It also restores and recovers the directory of a stopped node.
package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
)

// Dir is the path of a data directory.
type Dir string

func (d Dir) recordPath() string { return filepath.Join(string(d), "cluster.json") }

// HasRecord reports whether the node has ever been in a cluster with others.
func (d Dir) HasRecord() bool {
	_, err := os.Stat(d.recordPath())
	return err == nil
}

// ReadRecord returns the record of the node's cluster, or nil if there is none.
func (d Dir) ReadRecord() (*bootstrap.Record, error) {
	b, err := os.ReadFile(d.recordPath())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster record: %w", err)
	}
	r := &bootstrap.Record{}
	if json.Unmarshal(b, r) != nil || r.Format != 1 && r.Format != 2 || len(r.Members) == 0 || r.Partitions < 1 {
		return nil, fmt.Errorf("%s is damaged or was written by a newer version: restore it from your backup, or upgrade",
			d.recordPath())
	}
	return r, nil
}

// SaveRecord writes the keys before the cluster record, because the record is useless without them.
func (d Dir) SaveRecord(r *bootstrap.Record, secret []byte) error {
	if err := d.SaveSecret(secret); err != nil {
		return err
	}
	return d.writeRecord(r)
}

func (d Dir) writeRecord(r *bootstrap.Record) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return syncedfile.Write(d.recordPath(), b)
}

// OpenClock returns a clock that remembers in the directory whether the time has jumped.
func (d Dir) OpenClock() (*clock.Clock, error) {
	path := filepath.Join(string(d), "clock.json")
	recorded, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read the clock state: %w", err)
	}
	agreed := clock.New(nil)
	agreed.Resume(recorded, func(b []byte) error { return syncedfile.Write(path, b) })
	return agreed, nil
}

func (d Dir) secondClusterPath() string { return filepath.Join(string(d), "second-cluster") }

// MarkSecondCluster records that the node must not start, because it is a cluster of its own although another cluster
// has it as a member. It returns the error of CheckSecondCluster.
func (d Dir) MarkSecondCluster(caller, address string) error {
	if err := syncedfile.Write(d.secondClusterPath(), fmt.Appendf(nil, "%q at %q", caller, address)); err != nil {
		return err
	}
	return d.CheckSecondCluster()
}

// CheckSecondCluster returns an error if MarkSecondCluster was called.
func (d Dir) CheckSecondCluster() error {
	caller, err := os.ReadFile(d.secondClusterPath())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("this node has founded a second cluster: node %s has it as a member of the first. "+
		"Move its data directory aside, and start it with --join. If the first cluster is obsolete, stop its nodes and delete %s",
		caller, d.secondClusterPath())
}
