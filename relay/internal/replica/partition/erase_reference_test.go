package partition_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/disktest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// shopper repeats itself, so that compressed files don't have its plain bytes.
var shopper = strings.Repeat("anna", 20) + "@example.com"

// publishOrders publishes orders whose ids start with a prefix. The first has the address as its ordering key.
func publishOrders(r *replicatest.Cluster, n *replicatest.Node, prefix, email string, count int) {
	r.Helper()
	events := make([]partitionstate.NewEvent, count)
	for i := range events {
		events[i] = replicatest.Event(fmt.Sprint(prefix, i))
		events[i].Event.Data = fmt.Appendf(nil, `{"customer":{"email":%q}}`, email)
	}
	events[0].Event.OrderingKey = email

	if _, err := n.Service.Publisher.Accept(r.Context(), events); err != nil {
		r.Fatal(err)
	}
}

// eraseShopper takes all steps of an erasure.
func eraseShopper(r *replicatest.Cluster, n *replicatest.Node, countOnly bool) (events, steps int, err error) {
	q := partitionstate.ReferenceErasure{Tenants: []uint32{2, 1}, Value: shopper, CountOnly: countOnly}
	return takeSteps(r, n, q)
}

func takeSteps(r *replicatest.Cluster, n *replicatest.Node, q partitionstate.ReferenceErasure) (events, steps int, err error) {
	q.Fields = catalogue.New().References
	for steps == 0 || q.Cursor != nil {
		step, err := n.Service.Events.EraseReference(r.Context(), q)
		if err != nil {
			return events, steps, err
		}
		events += step.Events
		steps++
		q.Cursor = step.Next
	}
	return events, steps, nil
}

// lookUp returns how many events the index finds, and whether there are events that it lacks.
func lookUp(r *replicatest.Cluster, n *replicatest.Node, value string) (events int, unindexed bool) {
	r.Helper()
	readers, err := replicatest.CurrentReaders(r.Context(), n.Service.Partitions)
	if err != nil {
		r.Fatal(err)
	}

	wanted := &partitionstate.Reference{Value: value, Fields: catalogue.New().References(1)}
	q := partitionstate.Search{Tenant: 1, Until: math.MaxInt64, Reference: wanted, Budget: math.MaxInt32}
	for _, reader := range readers {
		if _, err := q.Run(reader, 0, func(*relay.Event, []partitionstate.Delivery) bool { events++; return true }); err != nil {
			r.Fatal(err)
		}
		at, err := q.NewestUnindexed(reader)
		if err != nil {
			r.Fatal(err)
		}
		unindexed = unindexed || at != 0
	}
	return events, unindexed
}

func TestRepeatedErasureCleansTheDiskOfANodeThatWasDown(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		publishOrders(r, r.Nodes[r.MetaLeader()], "a", "other@example.com", 20)
		publishOrders(r, n, "b", shopper, 200)
		time.Sleep(time.Second)
		if len(disktest.FilesWith(n.FS, "data/log", shopper+`"}}`)) == 0 {
			r.Fatal("the search doesn't find the data in the log")
		}

		hash := string(binary.BigEndian.AppendUint32(nil, reference.NewValue(shopper).Hash(1)))
		for name, node := range r.Nodes {
			if err := node.Service.Partitions.Active()[0].Raft().SecureDelete(r.Context(), nil); err != nil { // flushes
				r.Fatal(err)
			}
			for _, text := range []string{shopper + `"}}`, hash} {
				if len(disktest.FilesWith(node.FS, "data/state", text)) == 0 {
					r.Fatalf("the search doesn't find %q in the tables of %s", text, name)
				}
			}
		}

		r.Kill("n3")
		time.Sleep(10 * time.Second) // the others have elected leaders
		if _, _, err := eraseShopper(r, n, false); err == nil {
			r.Fatal("the erasure is complete while a replica is down")
		}
		r.Restart("n3")
		r.Ready()
		r.WaitFor("the erasure is complete", func() bool {
			events, _, err := eraseShopper(r, n, false)
			return events == 0 && err == nil
		})

		for name, node := range r.Nodes {
			if files := disktest.FilesWith(node.FS, "data", shopper); len(files) > 0 || node.Log.Times(shopper) > 0 {
				r.Errorf("%s has the address in its log or in %v", name, files)
			}
			for _, file := range disktest.FilesWith(node.FS, "data", hash) {
				if !strings.Contains(file, "MANIFEST") { // it lists the first and last keys of former tables
					r.Errorf("%s has the hash in %s", name, file)
				}
			}
		}
		if events, unindexed := lookUp(r, n, "other@example.com"); events != 20 || unindexed {
			r.Errorf("another shopper has %d events; unindexed: %v", events, unindexed)
		}
	})
}

func TestErasureFindsEventsFromBeforeTheUpgrade(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodesOf(t, state.Format8, func(r *replicatest.Cluster) {
		for _, name := range replicatest.NodeNames {
			publishOrders(r, r.Nodes["n1"], name+"_", shopper, 5)
		}
		r.UpgradeTogether()

		// An erasure that meets the transfer of a leadership asks to be repeated.
		n := r.Nodes["n1"]
		for _, p := range n.Service.Partitions.All() {
			r.WaitFor("the preferred node leads", func() bool {
				return r.Nodes[p.Placement().Replicas[0]].Service.Partitions.At(p.Index).Leads()
			})
		}

		publishOrders(r, n, "new", shopper, 7)
		if events, unindexed := lookUp(r, n, shopper); events != 7 || !unindexed {
			r.Errorf("the index finds %d events; unindexed: %v", events, unindexed)
		}
		for _, want := range []int{22, 0} {
			if events, _, err := eraseShopper(r, n, false); events != want || err != nil {
				r.Errorf("erased %d events, want %d: %v", events, want, err)
			}
		}
	})
}

func TestErasureTakesStepsThroughOldAndRemotePartitions(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		publishOrders(r, r.Nodes["n1"], "old", shopper, 100)
		away := r.NodeWithoutReplica()
		publishOrders(r, away, "new", shopper, 1000)

		anywhere := partitionstate.ReferenceErasure{Tenants: []uint32{2, 1}, Value: shopper, Anywhere: true, CountOnly: true}
		if events, _, err := takeSteps(r, away, anywhere); events != 1100 || err != nil {
			r.Errorf("%d events anywhere, %v", events, err)
		}

		for _, countOnly := range []bool{true, false} {
			if events, steps, err := eraseShopper(r, away, countOnly); events != 1100 || steps < 2 || err != nil {
				r.Errorf("count only %v: %d events in %d steps, %v", countOnly, events, steps, err)
			}
		}

		publishOrders(r, away, "old", shopper, 100) // duplicates
		if events, _ := lookUp(r, away, shopper); events != 0 {
			r.Errorf("%d events are left", events)
		}
	})
}

func TestInterruptedErasureIsPurgedWithoutARequest(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		const events = 300 // with an entry each, they need two batches
		orders := make([]partitionstate.NewEvent, events)
		for i := range orders {
			orders[i] = replicatest.Event(fmt.Sprint("e", i))
			orders[i].Event.OrderingKey = "key"
			orders[i].Event.Data = fmt.Appendf(nil, `{"email":%q}`, shopper)
		}
		if _, err := n.Service.Publisher.Accept(r.Context(), orders); err != nil {
			r.Fatal(err)
		}

		p := n.Service.Partitions.At(relay.Partition(1, "key", "", 4))
		for i := range uint64(events) {
			command := partitionstate.EraseEvents{Events: []partitionstate.EventToErase{{Sequence: i + 1}}}
			if _, err := p.ProposeAtLeader(r.Context(), command.Encode()); err != nil {
				r.Fatal(err)
			}
		}

		time.Sleep(70 * time.Second)
		for name, node := range r.Nodes {
			if files := disktest.FilesWith(node.FS, "data", shopper); len(files) > 0 {
				r.Errorf("%s has the address in %v", name, files)
			}
		}
		if left, err := partitionstate.PendingPurges(p.Reader(), events); len(left) > 0 || err != nil {
			r.Errorf("%d purges are pending: %v", len(left), err)
		}
	})
}
