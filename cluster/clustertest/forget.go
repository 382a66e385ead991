package clustertest

import (
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// CopyDisk returns a snapshot of a node's disk.
func (c *Cluster) CopyDisk(name string) *vfs.MemFS {
	c.mu.Lock()
	defer c.mu.Unlock()

	return copyOf(c.nodes[name].fs)
}

// SetDisk gives a node that is down a copy of a disk.
func (c *Cluster) SetDisk(name string, disk *vfs.MemFS) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.nodes[name].fs = copyOf(disk)
}

func copyOf(disk *vfs.MemFS) *vfs.MemFS {
	return disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
}

// Harm returns the new content of a file, or nil if the file is lost.
type Harm func(content []byte) []byte

// Cut loses the second half of a file.
func Cut(content []byte) []byte { return content[:len(content)/2] }

// Lose loses a file.
func Lose([]byte) []byte { return nil }

// FlipBit changes a bit near the end of a file. In a write-ahead log, Pebble takes that for an interrupted write.
func FlipBit(content []byte) []byte {
	content[len(content)-min(len(content)/2, 500)] ^= 1
	return content
}

// HarmLog harms the newest write-ahead log of a node that is down.
func (c *Cluster) HarmLog(name string, harm Harm) {
	disk := c.CopyDisk(name)
	HarmNewest(c.T, disk, "data/log", ".log", harm)
	c.SetDisk(name, disk)
}

// HarmNewest harms the newest file of a database whose name has the suffix.
func HarmNewest(t testing.TB, fs vfs.FS, dir, suffix string, harm Harm) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}

	names, err := fs.List(dir)
	must(err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, suffix) })
	path := fs.PathJoin(dir, slices.Max(names))

	file, err := fs.Open(path)
	must(err)
	content, err := io.ReadAll(file)
	must(errors.Join(err, file.Close(), fs.Remove(path)))

	if content = harm(content); content != nil {
		file, err = fs.Create(path, vfs.WriteCategoryUnspecified)
		must(err)
		_, err = file.Write(content)
		must(errors.Join(err, file.Sync(), file.Close()))
	}

	parent, err := fs.OpenDir(dir)
	must(err)
	must(errors.Join(parent.Sync(), parent.Close()))
}
