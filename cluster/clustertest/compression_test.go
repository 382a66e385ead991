package clustertest

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// withLeaderN1 runs a test with a group that n1 leads.
func withLeaderN1(t *testing.T, snapshotRate int64, fn func(c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, func(o *cluster.Options) { o.SnapshotRate = snapshotRate })
		defer c.Close()

		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(1, Names(3)...)
		c.Propose(0, 0)
		if leader, g := c.Leader(0); leader != "n1" {
			c.check(g.TransferLeadership(t.Context(), "n1"))
		}
		c.Propose(0, 1)
		fn(c)
	})
}

func (c *Cluster) check(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatal(err)
	}
}

func (c *Cluster) commitAtN1(entry []byte) {
	c.T.Helper()
	_, err := c.Process("n1").Group(0).Propose(entry).Wait()
	c.check(err)
}

// missEntries makes a node need a snapshot that has the entries.
func (c *Cluster) missEntries(node string, entries ...[]byte) {
	c.Crash(node, 100)

	// A request for the node waits in the leader's transport until the node is back. It must not have the entries.
	c.Propose(0, 3)
	<-time.After(5 * time.Second)

	for _, entry := range entries {
		c.commitAtN1(entry)
	}
	c.Propose(0, 2)
	c.check(c.Process("n1").Group(0).SecureDelete(c.T.Context(), nil))
	c.Restart(node)
}

func (c *Cluster) exportFromN1(to string) []byte {
	c.Process("n1").SetExportBarrier(func(context.Context, string, cluster.GroupID) error { return nil })
	export, err := c.Process(to).RemoteExport(c.T.Context(), "n1", 0)
	c.check(err)
	defer export.Close()

	stream, err := io.ReadAll(export)
	c.check(err)
	return stream
}

func TestOnlyOwnedDataIsCompressed(t *testing.T) {
	t.Parallel()
	const size = 200 << 10

	// Each function sends the data from n1 to another node.
	for name, send := range map[string]func(c *Cluster, to string, data []byte){
		"entry":    func(c *Cluster, _ string, data []byte) { c.commitAtN1(data) },
		"snapshot": func(c *Cluster, to string, data []byte) { c.missEntries(to, data) },
		"entry and export": func(c *Cluster, to string, data []byte) {
			c.commitAtN1(data)
			if !bytes.Contains(c.exportFromN1(to), data[8:]) {
				c.T.Error("the export lacks the data")
			}
		},
		"call": func(c *Cluster, to string, data []byte) {
			c.Process("n1").CompressCalls(7, new(CounterMachine).EntrySpans)
			c.Process(to).Handle(7, func(_ context.Context, _ string, b []byte) ([]byte, error) { return b, nil })
			if got, err := c.Process("n1").Call(c.T.Context(), to, 7, data); !bytes.Equal(got, data) {
				c.T.Errorf("%d bytes arrived: %v", len(got), err)
			}
		},
	} {
		plainSize := size
		if name == "entry and export" {
			plainSize = 2 * size
		}

		for _, test := range []struct {
			to     string
			number uint64
			want   int
		}{{"n2", firstOwned, 0}, {"n2", 5, plainSize}} {
			withLeaderN1(t, 0, func(c *Cluster) {
				send(c, test.to, Number(test.number, size))
				c.WaitConverged()

				sent := c.Process("n1").Host.BytesTo(c.Process(test.to).Host)
				if sent < test.want || test.want == 0 && sent > size/4 {
					c.T.Errorf("%s, %+v: %d bytes were sent", name, test, sent)
				}
			})
		}
	}
}

// entryWithNoise returns an owned entry of which the first bytes don't compress.
func entryWithNoise(n byte, size, noise int) []byte {
	entry := Number(firstOwned+uint64(n), size)
	_, _ = rand.NewChaCha8([32]byte{n}).Read(entry[8 : 8+noise])
	return entry
}

func TestSnapshotRateCountsCompressedBytesAndProgressPlainOnes(t *testing.T) {
	t.Parallel()
	withLeaderN1(t, 20_000, func(c *Cluster) {
		var entries [][]byte
		for n := range byte(200) {
			entries = append(entries, entryWithNoise(n, 10_000, 1000))
		}
		c.missEntries("n2", entries...)

		var percents []int // one for each second of the transfer
		for range 40 {
			<-time.After(time.Second)
			if percent, arriving := c.Process("n2").Group(0).SnapshotProgress(); arriving {
				percents = append(percents, percent)
			}
		}

		if len(percents) < 9 || len(percents) > 13 || !slices.IsSorted(percents) || percents[4] > 70 || percents[8] < 60 {
			c.T.Errorf("progress of a transfer that should take 10 s: %v", percents)
		}
		c.WaitConverged()
	})
}

func TestLargestEntryArrivesIfItDoesNotCompress(t *testing.T) {
	t.Parallel()
	withLeaderN1(t, 0, func(c *Cluster) {
		const size = cluster.MaxEntry - 8
		largest := entryWithNoise(2, size, size)

		c.commitAtN1(largest)
		c.WaitConverged()

		c.missEntries("n2", entryWithNoise(1, 100_000, 100_000)) // both rows together are larger than a frame
		c.WaitConverged()
		if !bytes.Contains(c.exportFromN1("n2"), largest[8:]) {
			c.T.Error("the export lacks the entry")
		}
	})
}

func TestReceivedBlockIsReadFromTheLogAfterAPowerCut(t *testing.T) {
	t.Parallel()
	withLeaderN1(t, 0, func(c *Cluster) {
		entry := entryWithNoise(1, 10_000, 1000)
		c.commitAtN1(entry)
		c.WaitConverged()

		c.Crash("n2", 0)
		c.Restart("n2")
		c.WaitConverged()

		row, _, err := c.Process("n2").Group(0).View().Get(key(firstOwned + 1))
		if !bytes.HasSuffix(row, entry[8:]) {
			c.T.Errorf("the row of %d bytes differs from the entry: %v", len(row), err)
		}
	})
}

func TestSnapshotEndsWithTheTermOfItsLeader(t *testing.T) {
	t.Parallel()
	withLeaderN1(t, 1000, func(c *Cluster) {
		c.missEntries("n2", entryWithNoise(1, 100_000, 100_000))
		<-time.After(15 * time.Second)
		leader := c.Process("n1")
		if !leader.Usage().Pinned {
			c.T.Fatal("no snapshot is being sent")
		}

		c.check(leader.Group(0).TransferLeadership(c.T.Context(), "n3"))
		<-time.After(3 * time.Second)
		if leader.Usage().Pinned {
			c.T.Error("the former leader still sends its snapshot")
		}
		c.WaitConverged()
	})
}
