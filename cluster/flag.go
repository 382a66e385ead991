package cluster

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

func flagKey(name string) []byte { return append(tables.NodeKey('f'), name...) }

// Flag reports whether SetFlag has set a flag.
func (n *Node) Flag(name string) (bool, error) {
	row, _, err := tables.Get(n.log, flagKey(name))
	return len(row) > 0, err
}

// SetFlag durably sets or clears a flag. Flags describe this node's disk, so they are not replicated or exported.
func (n *Node) SetFlag(name string, on bool) error {
	var row []byte
	if on {
		row = []byte{1}
	}
	if err := n.log.Set(flagKey(name), row, pebble.Sync); err != nil {
		err = fmt.Errorf("write the flag %q: %w", name, err)
		n.opt.Fatal(err)
		return err
	}
	return nil
}
