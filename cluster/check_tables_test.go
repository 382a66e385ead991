package cluster

import (
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// checkAllTables reads one file per call, and returns the number of calls.
func checkAllTables(t *testing.T, n *Node) (calls int, err error) {
	for next := ""; calls == 0 || next != ""; calls++ {
		next, _, err = n.CheckTables(t.Context(), next, 1)
	}
	return calls, err
}

// replaceTable changes the content of a file, or deletes the file if change returns nil.
func replaceTable(fs FS, path string, change func([]byte) []byte) error {
	old, err := fs.Open(path)
	if err != nil {
		return err
	}
	content, err := io.ReadAll(old)
	if err := errors.Join(err, old.Close(), fs.Remove(path)); err != nil {
		return err
	}
	if content = change(content); content == nil {
		return nil
	}

	file, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

func TestCheckTablesFindsDamageThatTheCacheHides(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func([]byte) []byte{
		"a bit of the rows":     func(b []byte) []byte { b[3] ^= 1; return b },
		"a bit of the metadata": func(b []byte) []byte { b[len(b)/2] ^= 1; return b },
		"a bit of the footer":   func(b []byte) []byte { b[len(b)-20] ^= 1; return b },
		"a truncated file":      func(b []byte) []byte { return b[:len(b)/2] },
		"a missing file":        func([]byte) []byte { return nil },
	} {
		synctest.Test(t, func(t *testing.T) {
			var reported atomic.Bool
			opt := testOptions(t, vfs.NewMem())
			opt.Fatal = func(error) { reported.Store(true) }
			n, err := Open(opt)
			if err != nil {
				t.Fatal(err)
			}
			defer n.Close()

			writeBatch(t, n, 1, setRow("a", "1"))
			if err := errors.Join(n.state.Flush(), n.log.Flush()); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			files, _ := n.tables()
			if calls, err := checkAllTables(t, n); err != nil || calls != len(files) || reported.Load() {
				t.Fatalf("%d calls for the healthy files %v: %v", calls, files, err)
			}

			if _, _, err := (View{1, n.state}).Get([]byte("a")); err != nil {
				t.Fatal(err)
			}
			path := files[len(files)-1]
			if err := replaceTable(opt.FS, path, damage); err != nil {
				t.Fatal(err)
			}
			_, err = checkAllTables(t, n)
			synctest.Wait()
			if err == nil || !strings.Contains(err.Error(), path) || reported.Load() || n.DamagedTable() == nil {
				t.Errorf("%s: reported %t, error %v", name, reported.Load(), err)
			}
		})
	}
}

func TestReportEndsWhenATableIsReadableAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		opt := testOptions(t, vfs.NewMem())
		n, _ := mustStart(t, opt, 0)
		synctest.Wait()
		files, _ := n.tables()

		for _, damaged := range []bool{true, false} {
			if err := replaceTable(opt.FS, files[0], func(b []byte) []byte { b[3] ^= 1; return b }); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if _, err := checkAllTables(t, n); (err != nil) != damaged || (n.DamagedTable() != nil) != damaged {
					t.Errorf("damaged: %t, but the check says %v, and the node %v", damaged, err, n.DamagedTable())
				}
			}
		}
	})
}
