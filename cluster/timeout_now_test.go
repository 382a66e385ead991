package cluster

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
)

// withFollower runs a test with one replica of a group of three. The other members, a and b, exist only as senders of
// messages. While stall is set, every sync of the replica's disk waits until that channel is closed.
func withFollower(t *testing.T, fn func(g *Group, stall *atomic.Pointer[chan struct{}])) {
	synctest.Test(t, func(t *testing.T) {
		var stall atomic.Pointer[chan struct{}]
		fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if c := stall.Load(); c != nil && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpFileSyncTo) {
				<-*c
			}
			return nil
		}))
		node, err := open(testOptions(t, fs), testFaults{})
		if err != nil {
			t.Fatal(err)
		}
		defer node.Close()
		g, err := node.StartGroupOf(0, &counterMachine{}, []string{node.ServerID(), "a/0", "b/0"})
		if err != nil {
			t.Fatal(err)
		}
		fn(g, &stall)
	})
}

func header(server string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(server), Addr: []byte(server)}
}

// deliver passes a message to the replica and returns a function that waits for the answer.
func deliver[answer any](g *Group, command any) func() (answer, error) {
	var got answer
	answered := make(chan error, 1)
	g.transport.receive(command, func(frame []byte, err error) {
		if err == nil {
			err = decodeAnswer(frame[mux.Headroom:], &got)
		}
		answered <- err
	})
	return func() (answer, error) {
		err := <-answered
		return got, err
	}
}

// A replica is asked to start an election while it is requesting pre-votes, and then hears from the leader. When that
// leader is gone, the replica must still vote for another candidate.
func TestReplicaVotesAfterAnInterruptedElection(t *testing.T) {
	t.Parallel()
	withFollower(t, func(g *Group, _ *atomic.Pointer[chan struct{}]) {
		for g.raft.State() != raft.Candidate {
			time.Sleep(time.Millisecond)
		}
		g.transport.startElection() // as if the request had arrived just before
		deliver[raft.AppendEntriesResponse](g, &raft.AppendEntriesRequest{RPCHeader: header("a/0"), Term: g.Term()})
		for range 30 {
			time.Sleep(time.Second)
			got, err := deliver[raft.RequestPreVoteResponse](g, &raft.RequestPreVoteRequest{RPCHeader: header("b/0"), Term: g.Term() + 1, LastLogTerm: 9, LastLogIndex: 9})()
			if err == nil && got.Granted {
				return
			}
		}
		t.Errorf("the replica is a %v and follows %v", g.raft.State(), g.raft.Leader())
	})
}

// While a replica stores its vote for another candidate, it must not answer the old leader, whose lease would be
// extended by that.
func TestVotingReplicaDoesNotExtendTheOldLease(t *testing.T) {
	t.Parallel()
	withFollower(t, func(g *Group, stall *atomic.Pointer[chan struct{}]) {
		time.Sleep(g.lease.length + time.Millisecond)
		c := make(chan struct{})
		stall.Store(&c)
		term := g.Term()
		vote := deliver[raft.RequestVoteResponse](g, &raft.RequestVoteRequest{RPCHeader: header("b/0"), Term: term + 1, LastLogTerm: 9, LastLogIndex: 9})
		synctest.Wait()
		beat := deliver[raft.AppendEntriesResponse](g, &raft.AppendEntriesRequest{RPCHeader: header("a/0"), Term: term})
		synctest.Wait()
		stall.Store(nil)
		close(c)
		voted, err := vote()
		heard, beatErr := beat()
		if err != nil || beatErr != nil || !voted.Granted {
			t.Fatalf("%+v, %v, %v", voted, err, beatErr)
		}
		if heard.Success {
			t.Error("the old leader got a successful answer, and the next one the vote")
		}
	})
}

// While a replica waits for its disk to delete entries that conflict with a new leader's, its log can still be read.
func TestLogIsReadableDuringATruncation(t *testing.T) {
	t.Parallel()
	withFollower(t, func(g *Group, stall *atomic.Pointer[chan struct{}]) {
		follow := func(leader string, term uint64, entries ...*raft.Log) func() (raft.AppendEntriesResponse, error) {
			return deliver[raft.AppendEntriesResponse](g, &raft.AppendEntriesRequest{RPCHeader: header(leader), Term: term, PrevLogEntry: 1, PrevLogTerm: 1, Entries: entries})
		}
		term := g.Term() + 10
		got, err := follow("a/0", term, &raft.Log{Index: 2, Term: term}, &raft.Log{Index: 3, Term: term})()
		if err != nil || !got.Success {
			t.Fatalf("%+v, %v", got, err)
		}
		if _, err := follow("b/0", term+1)(); err != nil {
			t.Fatal(err)
		}
		c := make(chan struct{})
		stall.Store(&c)
		follow("b/0", term+1, &raft.Log{Index: 2, Term: term + 1})
		synctest.Wait()
		if g.logs.mu.TryLock() {
			g.logs.mu.Unlock()
		} else {
			t.Error("readers of the log wait for the disk")
		}
		stall.Store(nil)
		close(c)
		synctest.Wait()
		if last, _ := g.logs.LastIndex(); last != 2 {
			t.Errorf("the log ends at %d, want 2", last)
		}
	})
}

// A secure deletion has to wait for a snapshot that hangs on the disk. It must respect its own timeout.
func TestSecureDeleteTimesOutOnAStalledDisk(t *testing.T) {
	t.Parallel()
	withFollower(t, func(g *Group, stall *atomic.Pointer[chan struct{}]) {
		deliver[raft.AppendEntriesResponse](g, &raft.AppendEntriesRequest{RPCHeader: header("a/0"), Term: g.Term() + 1, PrevLogEntry: 1, PrevLogTerm: 1, LeaderCommitIndex: 2,
			Entries: []*raft.Log{{Index: 2, Term: g.Term() + 1, Data: number(1)}}})
		synctest.Wait()
		c := make(chan struct{})
		stall.Store(&c)
		defer func() { stall.Store(nil); close(c) }()
		go func() { _ = g.snapshot(truncateAll) }()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := g.SecureDelete(ctx, nil); err == nil {
			t.Error("the secure deletion succeeded")
		}
	})
}
