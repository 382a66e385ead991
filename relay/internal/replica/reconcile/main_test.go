package reconcile_test

import (
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	diskEvery   = time.Second // how often a node checks its disk
	retainEvery = time.Minute // how often a node deletes expired data
)

// updatePlacement changes the placement. It tries again if the cluster changes it at the same time.
func updatePlacement(r *replicatest.Cluster, change func(*relay.Placement)) {
	r.Helper()
	r.WaitFor("the placement is changed", func() bool {
		m := r.Nodes[r.MetaLeader()].Service.Metadata
		placed := *m.Members.Placement()
		placed.Partitions = slices.Clone(placed.Partitions)
		change(&placed)
		_, err := m.Propose(r.Context(), &metastate.PutPlacement{Placement: &placed})
		return err == nil
	})
}
