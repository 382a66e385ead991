package partition_test

import (
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

// A state that was replaced by a snapshot has more data. Followers are notified, because the next entry may be hours
// away.
func TestRestoredStateNotifiesFollowers(t *testing.T) {
	var calls atomic.Int64
	s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(_ *replica.Options, using *replica.Consumers) { using.OnApplied = func() { calls.Add(1) } })
	defer s.Close(t)
	replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
	before := calls.Load()
	if err := s.Service.Partitions.Started()[0].Restored(); err != nil {
		t.Fatal(err)
	}
	if calls.Load() == before {
		t.Error("OnApplied was not called")
	}
}
