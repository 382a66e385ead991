package partition_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const closedSets = 5

func oldEvent(set int, data string) partitionstate.NewEvent {
	n := replicatest.Event(fmt.Sprint("old_", set))
	n.Event.OrderingKey = "order-1"
	n.Event.Data = []byte(data)
	n.Digest = partitionstate.Digest(n.Event)
	return n
}

func acceptAll(r *replicatest.Cluster, n *replicatest.Node, events ...partitionstate.NewEvent) []partitionstate.Accepted {
	r.Helper()
	got, err := n.Service.Publisher.Accept(r.Context(), events)
	if err != nil {
		r.Fatal(err)
	}
	return got
}

// withClosedSets runs a test on a node that has no replica of the closed sets. Each of them has an oldEvent.
func withClosedSets(t *testing.T, format int, test func(*replicatest.Cluster, *replicatest.Node)) {
	t.Helper()
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodesOf(t, format, func(r *replicatest.Cluster) {
		for set := range closedSets {
			acceptAll(r, r.Nodes["n1"], oldEvent(set, `{"a":1,"b":2}`))
			if err := r.Nodes["n1"].Service.Cluster.Repartition(r.Context(), 1+set%2); err != nil {
				r.Fatal(err)
			}
		}

		n := r.AddNode("n4")
		r.Placed()
		test(r, n)
	})
}

func TestClosedSetsFindDuplicatesExactly(t *testing.T) {
	t.Parallel()
	for _, format := range []int{state.MinFormat, state.Format} {
		t.Run(fmt.Sprint("format ", format), func(t *testing.T) {
			withClosedSets(t, format, func(r *replicatest.Cluster, n *replicatest.Node) {
				for set := range closedSets {
					for data, same := range map[string]bool{`{"a":1,"b":2}`: true, `{"b":2,"a":1}`: true, `{"a":3}`: false} {
						got := acceptAll(r, n, replicatest.Event(fmt.Sprint("new_", set, data)), oldEvent(set, data))
						isNew := got[0].Known() && !got[0].Duplicate && !got[0].Conflict
						if !isNew || got[1].Duplicate != same || got[1].Conflict == same {
							r.Errorf("set %d, %s: %+v", set, data, got)
						}
					}
				}
			})
		})
	}
}

func TestClosedSetsCostOneRoundTripWithoutData(t *testing.T) {
	withClosedSets(t, state.Format, func(r *replicatest.Cluster, n *replicatest.Node) {
		const delay = 10 * time.Millisecond
		const longestRoundTrip = 4 * delay
		r.Net.SetFaults(clustertest.Faults{Delay: delay, DelayOnly: "n4"})
		for _, p := range n.Service.Partitions.All() {
			p.SetIDFilter(0, []byte{0xff}) // may contain any id
		}

		for set := range closedSets {
			began := time.Now()
			acceptAll(r, n, replicatest.Event(fmt.Sprint("new_", set)))
			if took := time.Since(began); took > 2*longestRoundTrip {
				r.Errorf("a new event took %v", took)
			}

			repeated := oldEvent(set, `{"a":1,"b":2}`)
			repeated.Event.Data = make([]byte, 2*cluster.MaxCall) // no call can carry it
			if got := acceptAll(r, n, repeated); !got[0].Duplicate {
				r.Errorf("set %d: %+v", set, got)
			}
		}
	})
}

func TestClosedSetsAnswerBeforeTheyElectALeader(t *testing.T) {
	withClosedSets(t, state.Format, func(r *replicatest.Cluster, n *replicatest.Node) {
		r.Nodes[r.LeaderOf(4)].Host.Freeze() // leads the only partition of set 1

		began := time.Now()
		got := acceptAll(r, n, oldEvent(1, `{"a":1,"b":2}`))
		if took := time.Since(began); !got[0].Duplicate || took > 1100*time.Millisecond {
			r.Errorf("%+v after %v", got, took)
		}
	})
}

func TestNewIDsNeedNoAnswerFromClosedSets(t *testing.T) {
	withClosedSets(t, state.Format, func(r *replicatest.Cluster, n *replicatest.Node) {
		r.Net.SetFaults(clustertest.Faults{Delay: 10 * time.Millisecond, DelayOnly: "n4"})

		took := map[bool]time.Duration{}
		for i := range 100 {
			e := replicatest.Event(fmt.Sprint("new_", i))
			e.GeneratedID = i%2 == 0

			began := time.Now()
			acceptAll(r, n, e)
			took[e.GeneratedID] += time.Since(began)
		}
		if took[false] > took[true]*3/2 {
			r.Errorf("own ids took %v, and generated ones %v", took[false], took[true])
		}
	})
}

func TestIDFilterOfAnotherGenerationIsFetchedAgainInPieces(t *testing.T) {
	withClosedSets(t, state.Format, func(r *replicatest.Cluster, n *replicatest.Node) {
		large := bytes.Repeat([]byte("abc"), 900_000)
		for _, name := range replicatest.NodeNames {
			r.Nodes[name].Service.Partitions.At(0).SetIDFilter(0, large)
		}

		p := n.Service.Partitions.At(0)
		p.SetIDFilter(1, []byte{0})
		r.WaitFor("the filter has arrived", func() bool { return bytes.Equal(p.IDFilter(), large) })
	})
}
