package clustertest

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A remote export contains the group's state at the time of the request, no matter when it is read. An incomplete one
// returns an error.
func TestRemoteExportIsConsistentAndComplete(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		for n := range uint64(3000) {
			c.Propose(0, n)
		}
		c.WaitConverged()
		ctx := context.Background()
		source, reader := c.Process("n1"), c.Process("n2")
		if _, err := reader.RemoteExport(ctx, "n1", 0); err == nil {
			c.T.Error("the node exported a group before it had an export barrier")
		}
		caughtUp := 0
		source.SetExportBarrier(func(context.Context, string, cluster.GroupID) error {
			caughtUp++
			return nil
		})
		if _, err := reader.RemoteExport(ctx, "n1", 7); err == nil || !strings.Contains(err.Error(), "no replica of group 7") {
			c.T.Errorf("a group that is not there: %v", err)
		}
		open := func() (*cluster.Export, []byte) {
			c.T.Helper()
			want, err := source.Group(0).Export()
			if err != nil {
				c.T.Fatal(err)
			}
			defer want.Close()
			b, err := io.ReadAll(want)
			if err != nil {
				c.T.Fatal(err)
			}
			e, err := reader.RemoteExport(ctx, "n1", 0)
			if err != nil {
				c.T.Fatal(err)
			}
			if e.Group != 0 || e.Applied != want.Applied {
				c.T.Errorf("%+v, not %+v", e, want)
			}
			return e, b
		}
		e, want := open()
		c.Propose(0, 1_000_000)
		time.Sleep(time.Hour) // virtual time: the reader may read other groups first
		got, err := io.ReadAll(e)
		if err != nil || !bytes.Equal(got, want) || caughtUp != 1 {
			c.T.Errorf("%d bytes, want %d; caught up %d times; %v", len(got), len(want), caughtUp, err)
		}
		if err := e.Close(); err != nil {
			c.T.Error(err)
		}
		e, _ = open()
		defer e.Close()
		c.Net.Cut("n1", "n2")
		if b, err := io.ReadAll(e); err == nil {
			c.T.Errorf("no error although the link was cut after %d bytes", len(b))
		}
	})
}

// If a replica is removed while it is being opened for an export, the export fails instead of being empty.
func TestExportOfARemovedReplicaFails(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		c.WaitConverged()
		source := c.Process("n3")
		source.SetExportBarrier(func(context.Context, string, cluster.GroupID) error { return source.RemoveGroup(0) })
		if e, err := c.Process("n2").RemoteExport(context.Background(), "n3", 0); err == nil {
			c.T.Errorf("the export was opened, up to entry %d", e.Applied)
			_ = e.Close()
		}
	})
}
