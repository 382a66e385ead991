package clustertest

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// Harm returns the new content of a file, or nil if the file is lost.
type Harm func(content []byte) []byte

// Cut loses the second half of a file.
func Cut(content []byte) []byte { return content[:len(content)/2] }

// Lose loses a file.
func Lose([]byte) []byte { return nil }

// HarmNewest harms the newest file of a database whose name has the suffix.
func HarmNewest(t testing.TB, fs vfs.FS, dir, suffix string, harm Harm) {
	t.Helper()
	names, err := fs.List(dir)
	testcheck.NoError(t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, suffix) })
	path := fs.PathJoin(dir, slices.Max(names))

	file, err := fs.Open(path)
	testcheck.NoError(t, err)
	content, err := io.ReadAll(file)
	testcheck.NoError(t, errors.Join(err, file.Close(), fs.Remove(path)))

	if content = harm(content); content != nil {
		file, err = fs.Create(path, vfs.WriteCategoryUnspecified)
		testcheck.NoError(t, err)
		_, err = file.Write(content)
		testcheck.NoError(t, errors.Join(err, file.Sync(), file.Close()))
	}

	parent, err := fs.OpenDir(dir)
	testcheck.NoError(t, err)
	testcheck.NoError(t, errors.Join(parent.Sync(), parent.Close()))
}
