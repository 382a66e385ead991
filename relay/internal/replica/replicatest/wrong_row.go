package replicatest

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// RowFault makes a replica differ from the others, in a way that the checksums of its files don't show.
type RowFault func(db *pebble.DB, key, value []byte) error

// ChangedRow changes a bit of a row.
func ChangedRow(db *pebble.DB, key, value []byte) error {
	value[len(value)/2] ^= 1
	return db.Set(key, value, pebble.NoSync)
}

// MissingRow deletes a row.
func MissingRow(db *pebble.DB, key, _ []byte) error { return db.Delete(key, pebble.NoSync) }

// ExtraRow adds a row after another one.
func ExtraRow(db *pebble.DB, key, value []byte) error {
	return db.Set(append(key, 0), value, pebble.NoSync)
}

// Falsify stops a node, applies a fault to the last row of a table of its replica, and starts the node again.
func (c *Cluster) Falsify(name string, group cluster.GroupID, table byte, fault RowFault) {
	c.Helper()
	n := c.Nodes[name]
	key := binary.BigEndian.AppendUint32(nil, uint32(group))
	var value []byte
	c.WaitFor("the table has a row", func() bool {
		err := n.Node.Group(group).View().Scan([]byte{table}, []byte{table + 1}, true, func(k, v []byte) bool {
			key = append(key, k...)
			value = bytes.Clone(v)
			return false
		})
		return err == nil && value != nil
	})

	c.mu.Lock()
	delete(c.running, name)
	c.mu.Unlock()
	n.Stop(c)

	// Nothing is merged without compactions, so only the name of the merge operator matters.
	db, err := pebble.Open("data/state", &pebble.Options{
		FS:                          n.FS,
		DisableWAL:                  true,
		DisableAutomaticCompactions: true,
		Merger:                      &pebble.Merger{Name: "edgerelay.counters.v1", Merge: pebble.DefaultMerger.Merge},
	})
	testcheck.NoError(c, err)
	testcheck.NoError(c, errors.Join(fault(db, key, value), db.Flush(), db.Close()))

	c.Restart(name)
	c.Ready()
}
