package nodetest_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/server"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// ledger has the events that a cluster has acknowledged, and those that its receiver got.
type ledger struct {
	*servertest.Cluster
	t        *testing.T
	webhook  string
	mu       sync.Mutex
	acked    []string
	received map[string]bool
}

// startFive starts five nodes with a paused webhook.
func startFive(t *testing.T, replicas int) *ledger { return startLedger(t, 5, replicas) }

func startLedger(t *testing.T, nodes, replicas int) *ledger {
	l := &ledger{Cluster: servertest.StartCluster(t, nodes, "--log-level", "info"), t: t, received: map[string]bool{}}
	l.Node(0).Must(t, 200, "POST", "/api/cluster/replicas", fmt.Sprintf(`{"replicas":%d}`, replicas))
	l.Node(0).Settled(t, replicas)
	rc := servertest.Receive(t, func(r *http.Request) int {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.received[r.Header.Get("webhook-id")] = true
		return 200
	})
	l.webhook = l.Node(0).Subscribe(t, rc.URL, `,"paused":true`).ID
	return l
}

// publish publishes 20 events through a node, and returns how many were acknowledged.
func (l *ledger) publish(through int) (acked int) {
	prefix := rand.Uint64()
	var results []struct {
		ID    string
		Error *struct{}
	}
	batch := servertest.Batch(20, func(i int) string { return fmt.Sprintf(`,"id":"e%x-%d"`, prefix, i) })
	if r := l.Node(through).Ask(l.t, "POST", "/api/events/batch", batch); r.Status < 300 {
		r.Into(l.t, &results)
	}
	for _, r := range results {
		if r.Error == nil {
			l.acked, acked = append(l.acked, r.ID), acked+1
		}
	}
	return acked
}

// forgetLost removes the events that are on none of the given nodes' disks.
func (l *ledger) forgetLost(survivors ...int) {
	onDisk := map[string]bool{}
	for _, i := range survivors {
		options := cluster.Options{Dir: l.Node(i).Dir, FS: l.Node(i).Disk(), Merge: partitionstate.MergeCounters, Format: state.Format}
		node, err := cluster.Open(options)
		if err != nil {
			l.t.Fatal(err)
		}
		for partition := range cluster.GroupID(5) {
			var fsm partitionstate.FSM
			err = errors.Join(err, node.ReadReplayed(partition+1, func(b *cluster.Batch, e cluster.Entry) error {
				_, err := fsm.Apply(b, e.Term, e.Data)
				return err
			}, func(v cluster.View) error {
				for _, id := range l.acked {
					found, err := partitionstate.FindEvents(v, 1, id)
					if onDisk[id] = onDisk[id] || len(found) > 0; err != nil {
						return err
					}
				}
				return nil
			}))
		}
		if err := errors.Join(err, node.Close()); err != nil {
			l.t.Fatal(err)
		}
	}
	l.acked = slices.DeleteFunc(l.acked, func(id string) bool { return !onDisk[id] })
}

// deliverAll checks that all partitions accept events, and that every acknowledged event arrives.
func (l *ledger) deliverAll(through int) {
	l.t.Helper()
	if n := l.publish(through); n != 20 {
		l.t.Errorf("%d of 20 events are accepted", n)
	}
	l.Node(through).Must(l.t, 200, "PATCH", "/api/webhooks/"+l.webhook, `{"paused":false}`)
	servertest.Eventually(l.t, "every acknowledged event", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return !slices.ContainsFunc(l.acked, func(id string) bool { return !l.received[id] })
	})
	l.Node(through).Must(l.t, 200, "PATCH", "/api/webhooks/"+l.webhook, `{"paused":true}`)
}

func (l *ledger) repair(through int, body string) (r client.Repair) {
	l.t.Helper()
	l.Node(through).Must(l.t, 200, "POST", "/api/cluster/repair", body).Into(l.t, &r)
	return r
}

// holders returns the nodes of the first partition, followed by the other nodes.
func (l *ledger) holders() (all []int) {
	for _, name := range append(l.Node(0).Cluster(l.t).Partitions[0].Replicas, "1", "2", "3", "4", "5") {
		if i := int(name[len(name)-1] - '1'); !slices.Contains(all, i) {
			all = append(all, i)
		}
	}
	return all
}

// recoverFrom stops the survivors, recovers the first one, and lets the others join it.
func (l *ledger) recoverFrom(survivors ...int) {
	l.t.Helper()
	for _, i := range survivors {
		l.Node(i).Stop()
	}
	l.Node(survivors[0]).Recover()
	l.Restart(survivors[0])
	for _, i := range survivors[1:] {
		if err := l.RestartToEnd(i); !errors.Is(err, server.ErrRestart) {
			l.t.Fatalf("a survivor ends with %v", err)
		}
		l.Restart(i)
	}
}

// Each fault loses two or three disks, while a survivor may be behind. Every event on a surviving disk is delivered.
func TestLostDisksSimulation(t *testing.T) {
	for _, replicas := range []int{3, 5} {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			t.Parallel()
			clustertest.Simulate(t, 2, func(t *testing.T, seed uint64, faults int) (stats clustertest.SimStats) {
				servertest.RunAlone(t, func(t *testing.T) {
					l, random := startFive(t, replicas), rand.New(rand.NewPCG(seed, uint64(replicas)))
					for fault := range faults {
						l.loseDisks(random, 2+fault%2, replicas)
					}
					stats = clustertest.SimStats{Faults: int64(faults), Operations: int64(len(l.acked)), Notes: "events delivered"}
				})
				return stats
			})
		})
	}
}

func (l *ledger) loseDisks(random *rand.Rand, disks, replicas int) {
	nodes := random.Perm(5)
	lost, survivors := nodes[:disks], nodes[disks:]
	l.publish(survivors[0])
	behind := survivors[len(survivors)-1]
	l.Node(behind).Kill()
	<-time.After(time.Duration(random.IntN(6000)) * time.Millisecond)
	l.publish(survivors[0])
	for _, i := range lost {
		l.Node(i).LoseDisk()
	}
	before := len(l.acked)
	if l.forgetLost(survivors...); replicas == 5 && disks == 2 && len(l.acked) < before {
		l.t.Errorf("%d events were on only two of five disks", before-len(l.acked))
	}
	replacedFirst := random.IntN(2) == 0
	if disks == 3 {
		l.recoverFrom(survivors...)
	} else {
		l.Restart(behind)
	}
	if replacedFirst {
		l.Restart(lost...)
	}
	if !replacedFirst || disks == 2 { // a recovery ends by itself when all nodes are back
		l.repair(survivors[0], "")
	}
	if !replacedFirst {
		l.Restart(lost...)
	}
	l.Node(survivors[0]).Settled(l.t, replicas)
	l.deliverAll(survivors[0])
}

func TestLostPartitionsAreNamedAndStopNoNode(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startFive(t, 3)
		nodes := l.holders()
		l.publish(0)
		<-time.After(time.Second)
		l.Node(nodes[0]).LoseDisk()
		l.Node(nodes[1]).LoseDisk()
		<-time.After(10 * time.Second)
		for _, i := range nodes[2:] {
			l.Node(i).Must(t, 200, "GET", "/readyz", "")
			for range 10 { // a node chooses ids that can be accepted
				if r := l.Node(i).Ask(t, "POST", "/api/events", servertest.Order); r.Status != 202 {
					t.Fatalf("node-%d: %s", i+1, r.Raw)
				}
			}
		}
		l.Restart(nodes[0], nodes[1])
		plan := l.repair(nodes[0], `{"dry_run":true}`).Partitions
		if len(plan) == 0 || plan[0].Partition != 1 || plan[0].Survivor != fmt.Sprint("node-", nodes[2]+1) || len(plan[0].Missing) != 2 {
			t.Fatalf("the plan is %+v", plan)
		}
		l.Node(0).Must(t, 409, "DELETE", "/api/cluster/nodes/"+plan[0].Survivor+"?force=true", "")
		if l.Node(0).Cluster(t).Partitions[0].MajorityLost == nil {
			t.Error("a dry run has repaired the partition")
		}
		if done := l.repair(nodes[0], "").Partitions; len(done) != len(plan) {
			t.Errorf("repaired %+v of %+v", done, plan)
		}
		l.Node(0).Settled(t, 3)
		l.deliverAll(0)
	})
}

// The two nodes are a majority of the partition's old members, and have longer logs than the survivor had.
func TestNodesThatReturnAfterARepairDoNotForkThePartition(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startFive(t, 3)
		nodes := l.holders()
		l.Node(nodes[2]).Stop()
		stream := l.Node(nodes[3]).OpenStream(t, "")
		for range 5 {
			l.publish(nodes[3])
		}
		l.Node(nodes[0]).Kill()
		l.Node(nodes[1]).Kill()
		l.forgetLost(nodes[2:]...)
		l.Restart(nodes[2])
		l.repair(nodes[2], "")
		l.Node(nodes[2]).Settled(t, 3)
		l.publish(nodes[2])
		limit := time.AfterFunc(time.Minute, func() { t.Error("a stream is ahead of the partition"); stream.Body.Close() })
		_, _ = io.Copy(io.Discard, stream.Reader)
		limit.Stop()
		l.Restart(nodes[0], nodes[1])
		l.publish(nodes[0])
		l.Node(0).Settled(t, 3)
		for _, id := range l.acked[len(l.acked)-40:] {
			l.Node(nodes[1]).Must(t, 200, "GET", "/api/events/"+id, "")
		}
		l.deliverAll(nodes[1])
		if log := l.Node(nodes[0]).Log(); !strings.Contains(log, "deleting a replica from before the repair") {
			t.Errorf("the log is %s", log)
		}
	})
}

func TestFiveReplicasSurviveTwoDeadNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startFive(t, 3)
		l.publish(0)
		l.Node(0).Must(t, 200, "POST", "/api/cluster/replicas", `{"replicas":5}`)
		l.Node(0).Settled(t, 5)
		l.Node(0).Must(t, 409, "DELETE", "/api/cluster/nodes/node-5", "")
		nodes := l.holders()
		rc := servertest.Receive(t, servertest.OK)
		for range 5 { // each partition's leader owns the quota of one of them
			l.Node(0).Subscribe(t, rc.URL, "")
		}
		l.Node(nodes[0]).Kill()
		l.Node(nodes[1]).Kill()
		<-time.After(10 * time.Second)
		began := time.Now()
		l.deliverAll(nodes[2])
		if rc.Wait(t, 5*20); time.Since(began) > 10*time.Second { // in virtual time
			t.Errorf("deliveries have waited %v for the attempts of the dead nodes", time.Since(began))
		}
		l.Restart(nodes[0], nodes[1])
		l.Node(0).Must(t, 200, "POST", "/api/cluster/replicas", `{"replicas":3}`)
		l.Node(0).Settled(t, 3)
		l.deliverAll(0)
	})
}

// The events of the second survivor may name webhooks that the first doesn't know, or knows as others later.
func TestSurvivorWithNewerMetadataStaysOut(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 5)
		c.Node(0).Stop()
		for range 3 {
			c.Node(1).Subscribe(t, "http://127.0.0.1:1", "")
		}
		for i := range 5 {
			c.Node(i).Kill()
		}
		c.Node(0).Recover()
		c.Restart(0)
		if err := c.RestartToEnd(1); err == nil || !strings.Contains(err.Error(), "Recover this node instead") {
			t.Errorf("the survivor ends with %v", err)
		}
	})
}
