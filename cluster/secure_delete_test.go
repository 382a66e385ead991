package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/disktest"
)

// noteMachine is a state machine that stores entries of the form "key=text", and deletes the key if the text is empty.
type noteMachine struct{}

func (noteMachine) Apply(b *Batch, entries []Entry) ([]any, error) {
	results := make([]any, len(entries))
	for i, e := range entries {
		key, text, _ := bytes.Cut(e.Data, []byte("="))
		if len(text) == 0 {
			results[i] = b.Delete(key) == nil
		} else {
			results[i] = b.Set(key, text) == nil
		}
	}
	return results, nil
}

func (noteMachine) OnApplied([]Entry, []any) {}
func (noteMachine) OnRestored() error        { return nil }

// openNotes opens a node that leads a group with a noteMachine.
func openNotes(t *testing.T, opt Options) (*Node, *Group) {
	node, err := Open(opt)
	if err != nil {
		t.Fatal(err)
	}
	g, err := node.StartGroup(1, noteMachine{})
	if err != nil {
		t.Fatal(err)
	}
	leads := make(chan struct{})
	once := sync.OnceFunc(func() { close(leads) })
	g.Watch(func(l LeadershipChange) {
		if l.Leader {
			once()
		}
	})
	<-leads
	return node, g
}

// After a secure deletion, no file contains the deleted data: flushed or not, while there are other writes, and after a
// restart.
func TestSecureDeleteLeavesNoTrace(t *testing.T) {
	opt := testOptions(t, vfs.Default)
	opt.Dir = filepath.Join(t.TempDir(), "data")
	opt.FlushBytes, opt.FlushInterval = 1<<40, time.Hour
	put := func(g *Group, text string) {
		if _, err := g.Propose([]byte(text)).Wait(); err != nil {
			t.Error(err)
		}
	}
	node, g := openNotes(t, opt)
	grep := func(text string) []string { return disktest.FilesWith(opt.FS, opt.Dir, text) }
	noise := func(i int) string {
		return fmt.Sprintf("n%d=%x", i%500, binary.BigEndian.AppendUint64(nil, uint64(i)*0x9e3779b97f4a7c15))
	}
	for i := range 500 {
		put(g, noise(i))
	}
	put(g, "flushed=marker-one")
	node.flusher.snapshotAll()
	put(g, "fresh=marker-two")
	deleted := g.AppliedIndex()
	put(g, "kept=marker-kept")
	put(g, "flushed=")
	put(g, "fresh=")
	if len(grep("marker-one")) == 0 || len(grep("marker-two")) == 0 {
		t.Fatal("the deleted data is gone already: the test proves nothing")
	}
	stop, writing := make(chan struct{}), sync.WaitGroup{}
	writing.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
				put(g, noise(i))
			}
		}
	})
	var deleting sync.WaitGroup
	for range 4 { // concurrent calls share a run
		deleting.Go(func() {
			if err := g.SecureDelete(context.Background(), []KeyRange{{Lower: []byte("flushed"), Upper: []byte("flushed\x00")}, {Lower: []byte("fresh"), Upper: []byte("fresh\x00")}}); err != nil {
				t.Error(err)
			}
		})
	}
	deleting.Wait()
	if err := g.logs.GetLog(deleted, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("a new replica could receive the deleted data: %v", err)
	}
	close(stop)
	writing.Wait()
	for range 2 {
		for _, gone := range []string{"marker-one", "marker-two"} {
			if found := grep(gone); len(found) != 0 {
				t.Errorf("%s is still in %v", gone, found)
			}
		}
		if v, ok, err := g.View().Get([]byte("kept")); err != nil || !ok || string(v) != "marker-kept" {
			t.Errorf("kept: %s %v", v, err)
		}
		if err := node.Close(); err != nil {
			t.Fatal(err)
		}
		if err := g.SecureDelete(context.Background(), nil); err == nil {
			t.Error("a closed node accepts a secure deletion")
		}
		node, g = openNotes(t, opt)
	}
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
}
