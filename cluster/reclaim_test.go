package cluster

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestReclaimFreesRowsThatWereCompactedDuringABackup(t *testing.T) {
	node, g := openNotes(t, testOptions(t, vfs.NewMem()))
	defer node.Close()

	// One deletion among many rows is too few for Pebble to rewrite the table by itself.
	key := func(i int) []byte { return g.View().key(nil, fmt.Appendf(nil, "row%02d", i)) }
	for i := range 100 {
		noError(t, node.state.Set(key(i), nil, pebble.NoSync))
	}
	large := make([]byte, 100<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	noError(t, node.state.Set(key(50), large, pebble.NoSync))

	rows := KeyRange{Lower: []byte("row10"), Upper: []byte("row90")}
	backup := node.state.NewSnapshot()
	noError(t, node.state.Delete(key(50), pebble.NoSync))
	noError(t, g.Compact(t.Context(), rows))
	noError(t, backup.Close())

	noError(t, g.Reclaim(t.Context(), []KeyRange{rows}, 1<<20))
	if size, err := g.DiskUsage(rows.Lower, rows.Upper); err != nil || size >= uint64(len(large)) {
		t.Errorf("the rows still take %d bytes: %v", size, err)
	}
}
