package quota

import (
	"flag"
	"net/http"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

var (
	simulationRuns = flag.Int("quota.runs", 10, "number of simulations, each with its own seed")
)

// While messages are lost or late, leaders change, and nodes are cut off or killed, no webhook exceeds its concurrency
// or its rate, and no two probes run at once. When the faults end, everything that waited is delivered.
func TestLimitsHoldThroughFaults(t *testing.T) {
	longtest.Skip(t)
	for _, seed := range testseed.Several(t, *simulationRuns) {
		s := newSimulation(
			t,
			seed,
			3+2*int(seed%2),
			1+int(seed%4),
			&relay.Webhook{MaxInFlight: 1},
			&relay.Webhook{MaxInFlight: 3},
			&relay.Webhook{MaxInFlight: 64},
			&relay.Webhook{
				MaxInFlight: 64,
				RateLimit:   &relay.RateLimit{PerSecond: 50, Burst: 1},
			},
			&relay.Webhook{MaxInFlight: 4, RateLimit: &relay.RateLimit{PerSecond: 20, Burst: 10}},
			&relay.Webhook{MaxInFlight: 8, RateLimit: &relay.RateLimit{PerSecond: 50, Burst: 5}},
			&relay.Webhook{MaxInFlight: 16},
		)
		s.loss, s.slow = 0.05, 0.05
		jam := s.webhooks[7]
		jam.respond = func() (int, int, time.Duration) {
			if s.rng.IntN(20) == 0 {
				return http.StatusServiceUnavailable, s.rng.IntN(2), s.millis(1, 20)
			}
			return 200, 0, s.millis(1, 100)
		}
		// A rate is found for this receiver, and dropped again.
		s.webhooks[5].respond = func() (int, int, time.Duration) {
			if !s.noFaults && s.now.Second()%20 < 3 {
				return http.StatusServiceUnavailable, 0, s.millis(1, 20)
			}
			return 200, 0, s.millis(1, 50)
		}
		dead := s.webhooks[6]
		dead.respond = func() (int, int, time.Duration) {
			if s.noFaults {
				return 200, 0, s.millis(1, 50)
			}
			return 500, 0, s.millis(1, 1500)
		}
		for webhook := range s.each() {
			for _, n := range s.nodes {
				n.publish(webhook, s.rng.IntN(60))
			}
		}
		for range 60 {
			for webhook := range s.each() {
				if n := s.nodes[s.rng.IntN(len(s.nodes))]; n.alive {
					n.publish(webhook, s.rng.IntN(40))
				}
			}
			if s.rng.IntN(2) == 0 {
				s.fault()
			}
			s.run(s.millis(100, 1500))
		}
		s.noFaults = true
		for range 600 {
			if s.run(time.Second); s.queued() == 0 {
				break
			}
		}
		if left := s.queued(); left > 0 {
			t.Errorf("%d deliveries still wait after the faults have ended", left)
			for _, n := range s.nodes {
				for webhook, q := range n.queues {
					if q.waiting+q.inFlight > 0 {
						t.Errorf("%s: webhook %d: %+v, limits %+v", n.name, webhook, q, q.limits)
					}
				}
			}
		}
		for _, h := range s.webhooks {
			h.checkRate(t)
		}
		if t.Failed() {
			t.Fatalf("TEST_SEED=%d", seed)
		}
	}
}

// Another node gets the only slot after a node has asked whether it may start, but before it starts.
func TestSlotThatIsGoneIsNotUsed(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1})
	s.noFaults = true
	webhook, owner, borrower := s.webhooks[1], s.nodes[0], s.nodes[1]
	webhook.respond = func() (int, int, time.Duration) { return 200, 0, time.Second }
	s.run(time.Second)
	owner.publish(1, 0)
	limits := owner.queues[1].limits
	if reached, _ := limits.Check(0); reached != "" {
		t.Fatal("the owner may not start")
	}
	for borrower.publish(1, 1); webhook.inFlight == 0; {
		s.run(time.Millisecond)
	}
	if ok, _ := limits.Start(s.now, true); ok {
		t.Error("two attempts use one slot")
	}
}

// A webhook is deleted before its usage was reported, and then the owner partitions change. No one is left to report
// to.
func TestDeletedWebhookDuringRepartitioning(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1}, &relay.Webhook{MaxInFlight: 1})
	s.noFaults = true
	borrower := s.nodes[1]
	s.run(time.Second)
	limits := borrower.m.Limits(1)
	if shard := borrower.m.shardOf(limits); !shard.synced {
		t.Fatal("the owner has not synced with the borrower")
	}
	limits.queueReport(false)
	delete(s.webhooks, 1)
	limits.Release()
	s.startPartitionSet()
	for _, n := range s.nodes {
		n.first = 1
		n.m.refreshOwners(s.now)
	}
	for _, n := range s.nodes {
		n.publish(2, 5)
	}
	if s.run(10 * time.Second); s.queued() > 0 || s.webhooks[2].done != 10 {
		t.Errorf("%d of 10 deliveries ended", s.webhooks[2].done)
	}
}

// A borrower has the only slot, and the owner waits for it. The request that reports the end of the attempt is lost. If
// it were not sent again, the owner would wait forever.
func TestLostUsageReportIsSentAgain(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1})
	s.noFaults = true
	webhook, owner, borrower := s.webhooks[1], s.nodes[0], s.nodes[1]
	webhook.respond = func() (int, int, time.Duration) { return 200, 0, 500 * time.Millisecond }
	s.run(time.Second)
	for borrower.publish(1, 1); webhook.inFlight == 0; {
		s.run(time.Millisecond)
	}
	owner.publish(1, 5)
	s.run(400 * time.Millisecond)
	s.loss, s.noFaults = 1, false
	s.run(200 * time.Millisecond)
	if webhook.inFlight > 0 {
		t.Fatal("the borrower's attempt has not ended")
	}
	s.loss, s.noFaults = 0, true
	if s.run(20 * time.Second); webhook.done != 6 {
		t.Errorf("%d of 6 deliveries ended", webhook.done)
	}
}

// A borrower has reported an attempt to a new owner. The attempt ends before the response arrives, which grants
// nothing. If the end were not reported, the owner would wait forever.
func TestAttemptEndsDuringOwnerChange(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1})
	s.noFaults = true
	s.run(time.Second)
	borrower := s.nodes[1].m
	for s.nodes[1].publish(1, 1); s.webhooks[1].inFlight == 0; {
		s.run(time.Millisecond)
	}
	w := borrower.webhooks[1]
	w.shard.voidQuota() // as when a new leader term begins
	if w.shard.owner.applyGrant(w.shard, &grant{webhook: 1}, s.now, s.now); !w.borrowed.reportPending {
		t.Error("no report to the owner is pending")
	}
}

// While an owner can't be reached, the list of pending reports does not grow, however many webhooks there are.
func TestPendingReportsAreBoundedWithoutOwner(t *testing.T) {
	many := make([]*relay.Webhook, maxReports+100)
	for i := range many {
		many[i] = &relay.Webhook{MaxInFlight: 1}
	}
	s := newSimulation(t, 1, 2, 1, many...)
	s.noFaults = true
	s.run(time.Second)
	s.loss, s.noFaults = 1, false
	for webhook := range s.each() {
		s.nodes[1].publish(webhook, 1)
	}
	s.run(20 * time.Second)
	if n := len(s.nodes[1].m.connTo("n1").pendingReports); n > len(many) {
		t.Errorf("%d reports are pending for %d webhooks", n, len(many))
	}
	s.loss, s.noFaults = 0, true
	if s.run(20 * time.Second); s.queued() > 0 {
		t.Errorf("%d deliveries still wait after the faults have ended", s.queued())
	}
}

// After a change of the partition set, a borrower that has not learned of it stops using its old quota.
func TestQuotaOfOldPartitionSetExpires(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 4})
	s.noFaults = true
	s.run(time.Second)
	was := s.nodes[1].m.shards[0]
	if !was.quotaValid(s.now) {
		t.Fatal("the owner has not synced with the borrower")
	}
	s.startPartitionSet()
	s.nodes[0].first = 1
	if s.run(time.Second); was.quotaValid(s.now) {
		t.Error("the old quota is still valid beside the new owner's")
	}
}

// A new owner reserves the only slot for a node that has not reported what it holds, until that node is removed from
// the cluster.
func TestNewOwnerIgnoresRemovedNodes(t *testing.T) {
	s := newSimulation(t, 1, 3, 1, &relay.Webhook{MaxInFlight: 1, TimeoutSeconds: 120})
	s.noFaults = true
	s.run(time.Second)
	s.webhooks[1].respond = func() (int, int, time.Duration) { return 200, 0, time.Hour }
	s.nodes[2].publish(1, 1)
	s.run(time.Second)
	s.webhooks[1].respond = func() (int, int, time.Duration) { return 200, 0, time.Millisecond }
	s.crash(2, time.Hour)
	s.elect(s.leaders[0], 10*time.Millisecond)
	s.run(time.Second)
	s.nodes[0].publish(1, 1)
	if s.run(time.Second); s.webhooks[1].done > 0 {
		t.Fatal("the reserved slot was used")
	}
	s.nodes[2].left = true
	if s.run(time.Second); s.webhooks[1].done != 1 {
		t.Error("the owner still reserves the slot")
	}
}

// After a planned stop, every new owner knows that the stopped node holds nothing.
func TestNewOwnerKnowsThatStoppedNodeHoldsNothing(t *testing.T) {
	s := newSimulation(t, 1, 3, 1, &relay.Webhook{MaxInFlight: 1, TimeoutSeconds: 120})
	s.noFaults = true
	s.run(time.Second)
	s.nodes[2].publish(1, 5)
	s.run(time.Second)
	s.stop(2, time.Hour)
	s.run(3 * time.Second)
	for round := range 4 {
		owner := s.leaders[0].node
		for s.leaders[0].node == nil || s.leaders[0].node == owner {
			s.elect(s.leaders[0], 10*time.Millisecond)
			s.run(100 * time.Millisecond)
		}
		for _, n := range s.nodes[:2] {
			n.publish(1, 1)
		}
		if s.run(2 * time.Second); s.webhooks[1].done != 5+2*(round+1) {
			t.Fatalf("%d of %d deliveries ended after leader change %d", s.webhooks[1].done, 5+2*(round+1), round+1)
		}
	}
}

// A node that dies may have used seven of eight slots. The other nodes, including the owner, continue with the last
// one.
func TestRemainingSlotsAreUsedAfterNodeDies(t *testing.T) {
	s := newSimulation(t, 1, 3, 1, &relay.Webhook{MaxInFlight: 32})
	s.noFaults = true
	s.run(time.Second)
	s.crash(2, time.Hour)
	for _, n := range s.nodes[:2] {
		n.publish(1, 100)
	}
	s.run(500 * time.Millisecond)
	s.elect(s.leaders[0], 10*time.Millisecond)
	s.run(time.Second)
	for _, n := range s.nodes[:2] {
		n.publish(1, 20)
	}
	if s.run(5 * time.Second); s.webhooks[1].done != 240 {
		t.Errorf("%d of 240 deliveries ended", s.webhooks[1].done)
	}
}

// While a node is down, nobody knows how many of its attempts are still in flight. The other nodes share the remaining
// slots, and none keeps slots that it doesn't need.
func TestNodesShareTheSlotsThatADeadNodeLeaves(t *testing.T) {
	for _, seed := range testseed.Several(t, *simulationRuns) {
		s := newSimulation(t, seed, 3, 1, &relay.Webhook{MaxInFlight: 64, TimeoutSeconds: 120})
		s.noFaults = true
		s.run(time.Second)
		s.crash(0, time.Hour)
		for range 8 {
			for _, n := range s.nodes[1:] {
				n.publish(1, s.rng.IntN(8))
			}
			s.run(s.millis(0, 1000))
		}
		if s.run(6 * time.Second); s.queued() > 0 {
			t.Errorf("%d deliveries still wait", s.queued())
		}
	}
}

// A borrowed slot is returned without an outcome, because the leader of the delivery's partition changed before the
// request was made. The owner learns that the slot is free. Otherwise it would reserve it forever.
func TestAbandonedAttemptReturnsBorrowedSlot(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1, TimeoutSeconds: 3600})
	s.noFaults = true
	webhook, owner, borrower := s.webhooks[1], s.nodes[0], s.nodes[1]
	webhook.respond = func() (int, int, time.Duration) { return 200, 0, time.Hour }
	s.run(time.Second)
	for borrower.publish(1, 1); webhook.inFlight == 0; {
		s.run(time.Millisecond)
	}
	webhook.respond = func() (int, int, time.Duration) { return 200, 0, time.Millisecond }
	owner.publish(1, 1)
	s.run(time.Second) // the borrower must return the slot as soon as it can
	borrower.finish(1, borrower.queues[1])
	if s.run(time.Minute); webhook.done != 1 {
		t.Errorf("%d of 1 deliveries ended", webhook.done)
	}
}
