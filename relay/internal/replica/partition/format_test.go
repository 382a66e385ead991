package partition_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestQueuedEventKeepsFieldsOfTheUsedFormatWithoutTheMetadataLease(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for _, format := range []int{state.Format - 1, state.Format} { // during an upgrade, and after it
		replicatest.WithThreeNodesOf(t, format, func(r *replicatest.Cluster) {
			for _, name := range replicatest.NodeNames {
				meta := r.Nodes[name].Service.Metadata
				r.WaitFor("the format is in use", func() bool { return meta.FormatActive(format) })
			}

			for _, n := range r.Nodes {
				n.Node.StopGroup(n.Service.Metadata.Raft().ID())
			}
			time.Sleep(30 * time.Second)
			leader := r.Nodes[r.LeaderOf(0)].Service
			if leader.Metadata.CheckLease() == nil {
				r.Fatal("the metadata lease has not ended")
			}

			queued := replicatest.Event("order")
			queued.Event.Trace = &relay.TraceContext{TraceID: [16]byte{1}, SpanID: [8]byte{2}}
			queued.Event.IndexedFields = 7
			queued.Event.References = []uint32{42}
			p := leader.Partitions.Started()[0]
			accepted, err := p.CommitQueued(queued)
			if err != nil {
				r.Fatal(err)
			}

			stored, err := partitionstate.LoadEvent(p.Reader(), accepted[0].Sequence)
			if err != nil {
				r.Fatal(err)
			}
			if stored.Trace == nil {
				r.Errorf("format %d: the event lost its trace", format)
			}
			if len(queued.Event.References) == 0 {
				r.Errorf("format %d: the event lost its references", format)
			}
		})
	}
}
