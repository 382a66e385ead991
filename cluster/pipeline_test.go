package cluster

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// After a failed request raft reads no more answers, so the pipeline must be closed. Otherwise the sender waits for
// space in it forever.
func TestPipelineClosesAfterAFailure(t *testing.T) {
	_, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	p, err := groups[0].transport.AppendEntriesPipeline("nobody/0", "nobody/0")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	committed := uint64(0)
	args := func() *raft.AppendEntriesRequest {
		committed++ // an unchanged index would not be sent
		return &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: 1, LeaderCommitIndex: committed}
	}
	if _, err := p.AppendEntries(args(), &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	if f := <-p.Consumer(); f.Error() == nil || f.Response().Success {
		t.Error("a request to an unknown node succeeded")
	}
	for range 3 * pipelineDepth {
		if _, err := p.AppendEntries(args(), &raft.AppendEntriesResponse{}); err != nil {
			return
		}
	}
	t.Error("the pipeline is still open")
}

// Raft asks for the term of the snapshot's last entry after that entry was deleted from the log.
func TestTermOfTheSnapshotsLastEntryIsKept(t *testing.T) {
	_, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	g := groups[0]
	for n := range uint64(50) {
		propose(t, g, n)
	}
	if err := g.snapshot(truncateAll); err != nil {
		t.Fatal(err)
	}
	at, term := g.snapshots.base()
	var l raft.Log
	if err := g.logs.GetLog(at, &l); err != nil || at == 0 || l.Term != term || l.Index != at {
		t.Errorf("entry %d: %+v, %v; want term %d", at, l, err, term)
	}
	if err := g.logs.GetLog(at-1, &l); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("the entry before: %v", err)
	}
}

// A follower may truncate its log before the leader receives its answer. The leader then sends entries again that the
// follower no longer has.
func TestRepeatedEntriesBelowTheSnapshotAreAccepted(t *testing.T) {
	_, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	g := groups[0]
	for n := range uint64(50) {
		propose(t, g, n)
	}
	var sent []*raft.Log
	for i := uint64(1); i <= g.raft.LastIndex(); i++ {
		l := &raft.Log{}
		if err := g.logs.GetLog(i, l); err != nil {
			t.Fatal(err)
		}
		sent = append(sent, l)
	}
	if err := g.snapshot(truncateAll); err != nil {
		t.Fatal(err)
	}
	at, _ := g.snapshots.base()
	for _, from := range []uint64{0, at / 2, at - 1} {
		command := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("m/0"), Addr: []byte("m/0")},
			Term: g.Term() + 1, PrevLogEntry: from, Entries: sent[from:], LeaderCommitIndex: at}
		if from > 0 {
			command.PrevLogTerm = sent[from-1].Term
		}
		var got raft.AppendEntriesResponse
		answered := make(chan error, 1)
		g.transport.receive(command, func(frame []byte, err error) {
			if err == nil {
				err = decodeAnswer(frame[mux.Headroom:], &got)
			}
			answered <- err
		})
		if err := <-answered; err != nil || !got.Success {
			t.Errorf("from %d on: %+v, %v", from, got, err)
		}
	}
}

// Raft never answers proposals that it had not taken from its queue before its shutdown.
func TestClosingANodeAnswersAllProposals(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	for range 8 {
		synctest.Test(t, func(t *testing.T) {
			node, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
			var wg sync.WaitGroup
			for w := range uint64(32) {
				wg.Go(func() {
					for n := range uint64(100) {
						if _, err := groups[0].Propose(number(w*1000 + n)).Wait(); err != nil {
							return
						}
					}
				})
				wg.Go(func() {
					for {
						if _, err := groups[0].ReadIndex(context.Background()); err != nil {
							return
						}
						time.Sleep(time.Microsecond)
					}
				})
			}
			time.Sleep(time.Microsecond)
			if err := node.Close(); err != nil {
				t.Error(err)
			}
			wg.Wait()
			if _, err := groups[0].Propose(number(1)).Wait(); !errors.Is(err, ErrNotLeader) {
				t.Errorf("a stopped group answers %v", err)
			}
		})
	}
}
