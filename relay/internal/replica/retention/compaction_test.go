package retention_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// slowFS delays the creation of tables while slow is set.
type slowFS struct {
	vfs.FS
	slow atomic.Bool
}

func (f *slowFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if f.slow.Load() && strings.HasSuffix(name, ".sst") {
		time.Sleep(5 * time.Minute)
	}
	return f.FS.Create(name, c)
}

// Compactions may take minutes. The disk is still checked in the meantime, so that a node accepts events as soon as
// there is space.
func TestDiskIsCheckedDuringACompaction(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		fs := &slowFS{FS: vfs.NewMem()}
		s := replicatest.OpenServiceWith(t, fs, func(o *replica.Options, _ *replica.Consumers) {
			o.RetentionBytes = func() int64 { return 1 }
			o.FreeDisk = func() (free, total uint64, err error) {
				if full.Load() {
					return 0, 1 << 40, nil
				}
				return 1 << 40, 1 << 40, nil
			}
		})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.Subscribe("*", 1)
		publish := func(id string) error {
			_, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{replicatest.Event(id)})
			return err
		}
		for i := range 100 {
			if err := publish(fmt.Sprint("evt_", i)); err != nil {
				t.Fatal(err)
			}
		}
		full.Store(true)
		time.Sleep(3 * time.Second)
		if err := publish("evt_full"); err == nil || !strings.Contains(err.Error(), "out of storage") {
			t.Fatalf("with a full disk: %v", err)
		}
		fs.slow.Store(true)
		time.Sleep(retention.RetainEvery + 10*time.Second)
		full.Store(false)
		time.Sleep(3 * time.Second)
		if err := publish("evt_room"); err != nil {
			t.Errorf("with free space again: %v", err)
		}
		fs.slow.Store(false)
	})
}

// A node that stops does not wait for a compaction.
func TestCloseDoesNotWaitForACompaction(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fs := &slowFS{FS: vfs.NewMem()}
		s := replicatest.OpenServiceWith(t, fs, func(o *replica.Options, _ *replica.Consumers) {
			o.RetentionBytes, o.Partitions = func() int64 { return 1 }, 4
		})
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.Subscribe("*", 1)
		for i := range 100 {
			if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{replicatest.Event(fmt.Sprint("evt_", i))}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(retention.RetainEvery / 2)
		fs.slow.Store(true)
		time.Sleep(retention.RetainEvery/2 + time.Second)
		began := time.Now()
		s.Service.Close()
		if took := time.Since(began); took > 15*time.Second {
			t.Errorf("closing took %v", took)
		}
		fs.slow.Store(false)
		if err := s.Node.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
