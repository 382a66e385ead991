package replica_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// backupOf returns a backup made by a node.
func backupOf(r *replicatest.Cluster, name string) []byte {
	r.Helper()
	var b bytes.Buffer
	r.WaitFor("a backup by "+name, func() bool {
		_, write, err := r.Nodes[name].Service.Backup(r.Context())
		if err != nil {
			if e, ok := relay.AsError(err); !ok || e.RetryAfter == 0 {
				r.Fatal(err)
			}
			return false
		}
		if err := write(&b); err != nil {
			r.Fatal(err)
		}
		return true
	})
	return b.Bytes()
}

// restored returns a node that was restored from a backup, with its disk in memory.
func restored(t testing.TB, b []byte) *replicatest.Instance {
	t.Helper()
	fs, f := restoredDisk(t, b, time.Now())
	s := replicatest.OpenService(t, fs)
	if got := s.Node.ClusterID(); got != f.Cluster || got == "test" || f.Members[0].RaftServerID != s.Node.ServerID() {
		t.Errorf("cluster %q, record %+v", got, f)
	}
	return s
}

// restoredDisk returns the disk of a restored node. Deliveries are resumed as of the given time, if it is not zero.
func restoredDisk(t testing.TB, b []byte, deliver time.Time) (fs *vfs.MemFS, f *bootstrap.Record) {
	t.Helper()
	fs = vfs.NewMem()
	if _, err := backup.Verify(bytes.NewReader(b)); err != nil {
		t.Fatal(err)
	}
	opt := cluster.Options{Dir: "data", FS: fs, NodeID: "n", Merge: partitionstate.MergeCounters, Format: state.Format}
	keyIDs := []string{access.KeyID([access.KeySize]byte{1})}
	err := replica.Restore(opt, bytes.NewReader(b), keyIDs, deliver, func(made *bootstrap.Record) error {
		f = made
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return fs, f
}

// A backup contains everything that was acknowledged before it, and every webhook that its events go to, even while the
// number of partitions changes.
func TestBackupContainsEverythingAcknowledged(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		var mu sync.Mutex
		var acknowledged []string
		stop := make(chan struct{})
		var load sync.WaitGroup
		for i, name := range replicatest.NodeNames {
			load.Go(func() {
				n := r.Nodes[name]
				for k := 0; ; k++ {
					select {
					case <-stop:
						return
					case <-time.After(25 * time.Millisecond):
					}
					if k%4 == 0 {
						r.Put(n, fmt.Sprintf("w-%d-%d", i, k))
					}
					id := fmt.Sprintf("evt_%d_%d", i, k)
					r.Publish(n, id)
					mu.Lock()
					acknowledged = append(acknowledged, id)
					mu.Unlock()
				}
			})
		}
		for round := range 6 {
			time.Sleep(200 * time.Millisecond)
			if round > 2 {
				load.Go(func() {
					if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), round); err != nil && peer.CodeOf(err) != relay.CodeConflict {
						t.Error(err)
					}
				})
				time.Sleep(time.Duration(round-3) * time.Second)
			}
			mu.Lock()
			want := acknowledged[:len(acknowledged):len(acknowledged)]
			mu.Unlock()
			s := restored(t, backupOf(r, replicatest.NodeNames[round%3]))
			checkRestored(r, s, want)
			s.Close(t)
		}
		close(stop)
		load.Wait()
		if len(acknowledged) < 100 {
			t.Errorf("only %d events were acknowledged", len(acknowledged))
		}
	})
}

// checkRestored checks the events and webhooks of a restored node.
func checkRestored(r *replicatest.Cluster, s *replicatest.Instance, want []string) {
	r.Helper()
	n := &replicatest.Node{Instance: s}
	for _, id := range want {
		if times := r.Found(n, id); times != 1 {
			r.Errorf("%s was acknowledged before the backup, but is in it %d times", id, times)
		}
	}
	events, targets := 0, 0
	for _, reader := range replicatest.Readers(s.Service.Partitions) {
		status, err := partitionstate.LoadStatus(reader)
		if err != nil {
			r.Fatal(err)
		}
		for q := uint64(1); q <= status.Sequence; q++ {
			e, err := partitionstate.LoadHeader(reader, q)
			if err != nil || e == nil {
				r.Fatalf("event %d: %v", q, err)
			}
			events++
			for _, target := range e.Targets {
				targets++
				if s.Registry.Webhook(target.Webhook) == nil {
					r.Errorf("%s goes to webhook %d, which is not in the backup", e.ID, target.Webhook)
				}
			}
		}
	}
	if len(want) > 0 {
		if a := r.Publish(n, want[0]); !a.Duplicate {
			r.Errorf("the restored node does not know %s", want[0])
		}
	}
	r.Logf("%d events to %d targets, %d of them acknowledged before", events, targets, len(want))
}

// Metadata that is deleted after the partitions were opened could still be used by their events. Then all groups are
// opened again.
func TestInconsistentBackupIsOpenedAgain(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		name := replicatest.NodeNames[0]
		if r.MetaLeader() == name {
			name = replicatest.NodeNames[1] // the metadata leader opens everything too quickly
		}
		// Each try needs a round trip to the leader, during which the two other nodes commit many changes.
		r.Net.SetFaults(clustertest.Faults{Delay: 10 * time.Millisecond, DelayOnly: name})
		m := r.Nodes[r.MetaLeader()].Service.Metadata
		stop, changing := make(chan struct{}), sync.WaitGroup{}
		changing.Go(func() { // a new placement is also such a change
			for {
				// Propose waits for the slow node too, so the next change doesn't wait for it.
				changing.Go(func() { _, _ = m.Propose(r.Context(), &metastate.PutPlacement{Placement: m.Members.Placement()}) })
				select {
				case <-stop:
					return
				case <-time.After(2 * time.Millisecond):
				}
			}
		})
		_, write, err := r.Nodes[name].Service.Backup(r.Context())
		close(stop)
		changing.Wait()
		if err == nil {
			err = write(io.Discard)
		}
		if peer.CodeOf(err) != relay.CodeUnavailable || !strings.Contains(err.Error(), "changed too often") {
			t.Errorf("%v", err)
		}
		backupOf(r, name)
	})
}

// A backup waits for a metadata change that is being applied and waits for a plugin. In virtual time, this must not
// block on a sync.Mutex.
func TestBackupWaitsForALoadingPlugin(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		r.Nodes["n2"].PushPlugin(r, "a", replicatest.Module("a", 10))
		r.WaitFor("n1 knows the plugin", func() bool { return n.Registry.Plugin(1, "a", 0) != nil })
		r.Plugins["n1"].Blocked = make(chan struct{})
		defer close(r.Plugins["n1"].Blocked)
		began := time.Now()
		var changing sync.WaitGroup
		changing.Go(func() { r.Nodes["n2"].SetChain(r, "w", "a") })
		r.WaitFor("n1 is loading the plugin", func() bool { return r.Plugins["n1"].Preparing() > 0 })
		backupOf(r, "n1")
		changing.Wait()
		if took := time.Since(began); took > 500*time.Millisecond { // the change waits for 250 ms
			r.Errorf("the backup took %s", took)
		}
	})
}

// A node makes one full backup at a time, and ends it when it closes.
func TestNodeMakesOneBackupAtATime(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes[replicatest.NodeNames[0]]
		r.Publish(n, "evt_1")
		_, write, err := n.Service.Backup(r.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := n.Service.Backup(r.Context()); peer.CodeOf(err) != relay.CodeOverloaded {
			t.Errorf("a second backup at the same time: %v", err)
		}
		_, writeSmall, err := n.Service.BackupWithoutEvents(r.Context())
		if err == nil {
			err = writeSmall(io.Discard)
		}
		if err != nil {
			t.Errorf("a backup without events at the same time: %v", err)
		}
		if err := write(refusing{}); !errors.Is(err, errGone) {
			t.Errorf("after the client has left: %v", err)
		}
		backupOf(r, replicatest.NodeNames[0])
		if _, write, err = n.Service.Backup(r.Context()); err != nil {
			t.Fatal(err)
		}
		n.Stop(r)
		if err := write(io.Discard); err == nil {
			t.Error("a closed node continues to write")
		}
	})
}

var errGone = errors.New("the client is gone")

type refusing struct{}

func (refusing) Write([]byte) (int, error) { return 0, errGone }

func TestBackupDuringAnUpgradeHasTheFormatOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.MinFormat, func(r *replicatest.Cluster) {
		header, err := backup.Verify(bytes.NewReader(backupOf(r, "n1")))
		if err != nil || header.Format != state.MinFormat || !header.Compressed {
			r.Errorf("got %+v, %v", header, err)
		}
	})
}
