package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/disktest"
)

func TestSecureDeleteRemovesValuesThatABackupHasKept(t *testing.T) {
	for _, endsBefore := range []bool{true, false} {
		opt := testOptions(t, vfs.NewMem())
		node, g := openNotes(t, opt)
		set := func(key, value string) {
			noError(t, node.state.Set(g.View().key(nil, []byte(key)), []byte(value), pebble.NoSync))
		}
		secret := strings.Repeat("secret", 100)
		row := KeyRange{Lower: []byte("row2"), Upper: []byte("row2\x00")}
		noError(t, node.state.Flush())
		set("row1", "kept")
		set("row2", secret)
		set("row3", "kept")

		backup, err := g.Export()
		noError(t, err)
		set("row2", "erased")
		noError(t, g.Compact(t.Context(), row))
		if endsBefore {
			noError(t, backup.Close())
		}
		run, err := node.secureDeleter.join(g, []KeyRange{row})
		noError(t, err)
		noError(t, node.flusher.flush()) // lets the run start
		noError(t, backup.Close())

		<-run.done
		if files := disktest.FilesWith(opt.FS, opt.Dir, secret); run.err != nil || len(files) > 0 {
			t.Errorf("backup ends before: %v; the value is in %v: %v", endsBefore, files, run.err)
		}
		noError(t, node.Close())
	}
}

func TestSecureDeleteRewritesVirtualTablesWithOneFlush(t *testing.T) {
	const tables = 8
	opt := testOptions(t, vfs.NewMem())
	node, g := openNotes(t, opt)
	defer node.Close()

	secret := strings.Repeat("secret", 100)
	noError(t, node.state.Flush())
	for table := range tables {
		key := func(n int) []byte { return g.View().key(nil, fmt.Appendf(nil, "row%d-%d", table, n)) }
		for n, value := range []string{"kept", "kept", secret} {
			noError(t, node.state.Set(key(n), []byte(value), pebble.NoSync))
		}
		noError(t, node.state.Compact(t.Context(), key(0), key(3), false))
		noError(t, node.state.Excise(t.Context(), pebble.KeyRange{Start: key(2), End: key(3)}))
	}

	before := node.state.Metrics().Flush.Count
	noError(t, g.SecureDelete(t.Context(), nil))
	flushes := node.state.Metrics().Flush.Count - before
	if files := disktest.FilesWith(opt.FS, opt.Dir, secret); flushes >= tables || len(files) > 0 {
		t.Errorf("after %d flushes, the value is in %v", flushes, files)
	}
}
