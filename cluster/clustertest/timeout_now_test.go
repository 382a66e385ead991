package clustertest

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A replica is asked to start an election, but its disk hangs. By the time it requests votes, the leader relies on its
// lease again, so there must not be a second leader.
func TestDelayedElectionAfterATransferFails(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		c.WaitConverged()
		lead, g := c.Leader(0)
		others := slices.DeleteFunc(Names(3), func(name string) bool { return name == lead })
		disk := c.Process(others[0]).Disk
		disk.Stall()
		if err := g.TransferLeadership(c.T.Context(), others[0]); err == nil {
			c.T.Fatal("the leadership was transferred")
		}
		time.Sleep(10 * time.Second)
		if !g.LeaseValid() {
			c.T.Fatal("the old leader has no lease again")
		}
		c.Net.Cut(others[0], lead)
		disk.Release()
		for range 2000 {
			time.Sleep(time.Millisecond)
			c.CheckSingleLeader(0)
		}
		c.Net.Heal()
		c.WaitConverged()
	})
}

// blockableMachine is a state machine that applies nothing while it is blocked.
type blockableMachine struct {
	*CounterMachine
	blocked atomic.Pointer[chan struct{}]
}

// Apply implements cluster.StateMachine.
func (w *blockableMachine) Apply(b *cluster.Batch, entries []cluster.Entry) ([]any, error) {
	if c := w.blocked.Load(); c != nil {
		<-*c
	}
	return w.CounterMachine.Apply(b, entries)
}

// startBlockable starts group 1 with blockable state machines on three nodes. The named nodes are its voters.
func (c *Cluster) startBlockable(names ...string) map[string]*blockableMachine {
	c.T.Helper()
	machines := map[string]*blockableMachine{}
	var voters []string
	for _, name := range names {
		voters = append(voters, c.Process(name).ServerID())
	}
	for _, name := range Names(3) {
		machines[name] = &blockableMachine{CounterMachine: &CounterMachine{group: 1, checker: c.Checker, process: c.Process(name)}}
		founders := voters
		if !slices.Contains(names, name) {
			founders = nil // the replica waits to be added
		}
		if _, err := c.Process(name).StartGroupOf(1, machines[name], founders); err != nil {
			c.T.Fatal(err)
		}
	}
	return machines
}

// Raft waits for its state machine, and only starts a leadership transfer long after it was requested. From then on the
// leader must not have a lease.
func TestDelayedTransferRevokesTheLease(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		machines := c.startBlockable(Names(3)...)
		lead, g := c.Leader(1)
		others := slices.DeleteFunc(Names(3), func(name string) bool { return name == lead })
		shut := make(chan struct{})
		machines[lead].blocked.Store(&shut)
		for n := range uint64(160) { // more than fit in the queue before the state machine
			go g.Propose(Number(n, 10))
			time.Sleep(time.Millisecond)
		}
		ctx, cancel := timeout(time.Second)
		defer cancel()
		if err := g.TransferLeadership(ctx, others[0]); err == nil {
			c.T.Fatal("the leadership was transferred")
		}
		time.Sleep(10 * time.Second)
		if !g.LeaseValid() {
			c.T.Fatal("the old leader has no lease again")
		}
		c.Net.Cut(others[0], lead)
		machines[lead].blocked.Store(nil)
		close(shut)
		for range 2000 {
			time.Sleep(time.Millisecond)
			c.CheckSingleLeader(1)
		}
		c.Net.Heal()
		c.Propose(1, 1000)
	})
}

// The only voter gets other voters, but its state machine is blocked and does not apply the change. From then on its
// lease must depend on the others.
func TestLeaseDependsOnNewVotersImmediately(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		machine := c.startBlockable("n1")["n1"]
		_, g := c.Leader(1)
		shut := make(chan struct{})
		machine.blocked.Store(&shut)
		propose := func(n uint64) {
			go g.Propose(Number(n, 10))
			time.Sleep(time.Millisecond)
		}
		propose(0)
		for _, name := range []string{"n2", "n3"} {
			ctx, cancel := timeout(3 * time.Second)
			_ = g.AddVoter(ctx, c.Process(name).ServerID()) // times out, because the committed change is not applied
			cancel()
		}
		for n := range uint64(160) { // more than fit in the queue, so that raft waits too
			propose(1 + n)
		}
		c.Net.Isolate("n1", Names(3)...)
		for range 10000 {
			time.Sleep(time.Millisecond)
			c.CheckSingleLeader(1)
		}
		machine.blocked.Store(nil)
		close(shut)
		c.Net.Heal()
		c.Propose(1, 1000)
	})
}

// A request to start an election arrives late: another replica has become leader meanwhile and does not know of it. The
// request must be ignored.
func TestElectionRequestOfAnOldLeaderIsIgnored(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		c.Propose(0, 1)
		c.WaitConverged()
		lead, g := c.Leader(0)
		others := slices.DeleteFunc(Names(3), func(name string) bool { return name == lead })
		// A moment without heartbeats.
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(1050 * time.Millisecond)))
		c.Net.SetFaults(Faults{Delay: 1500 * time.Millisecond})
		time.AfterFunc(10*time.Millisecond, func() { c.Net.SetFaults(Faults{}) })
		if err := g.TransferLeadership(c.T.Context(), others[0]); err == nil {
			c.T.Fatal("the leadership was transferred")
		}
		time.Sleep(10 * time.Millisecond) // raft needs a moment to notice the failure
		if err := g.TransferLeadership(c.T.Context(), others[1]); err != nil {
			c.T.Fatal(err)
		}
		c.Net.Cut(others[0], others[1])
		for range 3000 {
			time.Sleep(time.Millisecond)
			c.CheckSingleLeader(0)
		}
		c.Net.Heal()
		c.WaitConverged()
	})
}
