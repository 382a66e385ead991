package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/disktest"
)

func TestSecureDeleteRewritesOnlyTheTablesOfItsRows(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	opt := testOptions(t, vfs.NewMem())
	node, g := openNotes(t, opt)
	defer node.Close()

	// Ten tables with three rows each. The values repeat themselves, so no file has their plain bytes.
	row := func(table, n int) KeyRange {
		return KeyRange{Lower: fmt.Appendf(nil, "row%d-%d", table, n), Upper: fmt.Appendf(nil, "row%d-%d\x00", table, n)}
	}
	value := func(r KeyRange) string { return strings.Repeat(string(r.Lower), 100) }
	must(node.state.Flush())
	for table := range 10 {
		for n := range 3 {
			r := row(table, n)
			must(node.state.Set(g.View().key(nil, r.Lower), []byte(value(r)), pebble.NoSync))
		}
		must(g.Compact(t.Context(), KeyRange{Lower: row(table, 0).Lower, Upper: row(table, 2).Upper}))
	}
	fileOf := func(r KeyRange) string {
		return strings.Join(disktest.FilesWith(opt.FS, opt.Dir, value(r)), " ")
	}
	must(g.SecureDelete(t.Context(), nil)) // waits until obsolete files are gone
	var before []string
	for table := range 10 {
		before = append(before, fileOf(row(table, 1)))
	}

	erased := []KeyRange{row(8, 0), row(2, 2), row(2, 0)}
	for _, r := range erased {
		must(node.state.Delete(g.View().key(nil, r.Lower), pebble.NoSync))
	}
	must(g.SecureDelete(t.Context(), erased))

	for _, r := range erased {
		if file := fileOf(r); file != "" {
			t.Errorf("%s is still in %s", r.Lower, file)
		}
	}
	for table, was := range before {
		now := fileOf(row(table, 1))
		if rewritten := table == 2 || table == 8; was == "" || now == "" || (now != was) != rewritten {
			t.Errorf("table %d was %q and is %q", table, was, now)
		}
	}
}
