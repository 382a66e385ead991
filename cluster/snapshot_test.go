package cluster

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// A local snapshot waits for the disk. If another node's snapshot arrives meanwhile, that one must stay the newest: the
// log continues from it.
func TestReceivedSnapshotIsNotReplacedByAnOlderLocalOne(t *testing.T) {
	_, from := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	for n := range uint64(50) {
		propose(t, from[0], n)
	}
	node, err := Open(testOptions(t, vfs.NewMem()))
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	g := &Group{id: 0, node: node}
	if g.snapshots, err = openSnapshots(g); err != nil {
		t.Fatal(err)
	}
	create := func(index uint64) raft.SnapshotSink {
		t.Helper()
		s, err := g.snapshots.Create(1, index, 1, node.soleVoterConfig(), 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	own, received := create(10), create(from[0].AppliedIndex())
	if _, err := received.Write(export(t, from[0])); err != nil {
		t.Fatal(err)
	}
	if err := received.Close(); err != nil {
		t.Fatal(err)
	}
	if err := own.Close(); err == nil {
		t.Error("the older snapshot was stored")
	}
	if err := g.snapshots.install(); err != nil {
		t.Fatal(err)
	}
	if a, err := readApplied(g.View()); err != nil || a.index != from[0].AppliedIndex() || g.snapshots.index() != a.index {
		t.Errorf("the state stands at %d, the newest snapshot at %d, %v", a.index, g.snapshots.index(), err)
	}
}

func TestSnapshotOfAnOldTermOrABusyGroupIsRefusedUnread(t *testing.T) {
	node, groups := mustStart(t, layoutOptions(t, vfs.NewMem()), 1)
	g := groups[0]
	g.incoming.Store(g.newProgress(nil, 0))

	for term, want := range map[uint64]error{g.Term() - 1: errSnapshotOutdated, g.Term(): errReceiverBusy} {
		request := &raft.InstallSnapshotRequest{
			Term:          term,
			Configuration: raft.EncodeConfiguration(g.raft.GetConfiguration().Configuration()),
		}
		body := encodeCommand(g.id, request)[mux.Headroom:]

		_, err := node.receiveSnapshot(mux.Peer{Server: node.ServerID()}, nil, body)
		if !errors.Is(err, want) {
			t.Errorf("term %d: got %v, want %v", term, err, want)
		}
	}
}
