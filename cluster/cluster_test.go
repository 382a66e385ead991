package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/cluster/longtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestRestartKeepsEverything(t *testing.T) {
	fs := vfs.NewMem()
	node, groups := mustStart(t, testOptions(t, fs), 1)
	for n := range uint64(500) {
		propose(t, groups[0], n)
	}
	term, id := groups[0].Term(), node.DiskID()
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	node, groups = mustStart(t, testOptions(t, fs), 1)
	counts, sum := (&counterMachine{}).read(t, groups[0].View())
	if len(counts) != 500 || sum != 500 {
		t.Fatalf("%d numbers, sum %d; want 500", len(counts), sum)
	}
	if groups[0].Term() <= term {
		t.Errorf("term %d did not rise above %d", groups[0].Term(), term)
	}
	if node.DiskID() != id {
		t.Error("the disk id changed")
	}
}

func TestLogIsTruncatedOnlyUpToTheFlushedState(t *testing.T) {
	opt := testOptions(t, vfs.NewMem())
	opt.FlushBytes = 1 << 40
	node, groups := mustStart(t, opt, 1)
	g := groups[0]
	for n := range uint64(300) {
		propose(t, g, n)
	}
	last, _ := g.logs.LastIndex()
	if err := g.logs.DeleteRange(1, last-1); err == nil {
		t.Fatal("the log was cut above the flushed state")
	}
	node.flusher.snapshotAll()
	if cut := g.snapshots.index(); cut < 300 {
		t.Fatalf("snapshot at %d, want the end of the log", cut)
	}
	if err := g.logs.DeleteRange(1, last-1); err != nil {
		t.Fatal(err)
	}
	if first, _ := g.logs.FirstIndex(); first != last {
		t.Errorf("the log begins at %d, want %d", first, last)
	}
	if err := g.logs.GetLog(last-100, new(raft.Log)); err != nil {
		t.Errorf("a recent entry is not in memory any more: %v", err)
	}
}

// One of raft's goroutines may read the log after its shutdown.
func TestLogOfAClosedNodeIsNotRead(t *testing.T) {
	node, groups := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	if err := groups[0].logs.GetLog(1, new(raft.Log)); err != raft.ErrRaftShutdown {
		t.Errorf("got %v", err)
	}
}

func TestTruncatedLogIsRemovedFromDisk(t *testing.T) {
	longtest.Skip(t)
	opt := testOptions(t, vfs.NewMem())
	opt.FlushBytes = 48 << 20
	node, groups := mustStart(t, opt, 1)
	noise := rand.NewChaCha8([32]byte{})
	entry := append(number(0), make([]byte, 64<<10)...)
	for n := range uint64(3800) { // 250 MB
		binary.BigEndian.PutUint64(entry, n)
		_, _ = noise.Read(entry[8:])
		if _, err := groups[0].Propose(bytes.Clone(entry)).Wait(); err != nil {
			t.Fatal(err)
		}
	}
	// Compaction must run without further writes.
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for range 120_000 {
		if node.Metrics().LogBytes <= 110<<20 {
			return
		}
		<-tick.C
	}
	t.Errorf("a log of 250 MB takes %d MB of the disk, though it was cut every 48 MB", node.Metrics().LogBytes>>20)
}

// Entries are deleted before their memtable is flushed, and all groups share a flush of the state.
func TestEntriesDoNotReachTables(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		opt := testOptions(t, vfs.NewMem())
		opt.FlushBytes = defaultFlushBytes
		node, groups := mustStart(t, opt, 3)
		defer node.Close()
		noise := rand.NewChaCha8([32]byte{})
		n := uint64(0)
		write := func(rounds int) (toTables uint64, stateFlushes int64) {
			for range rounds * defaultFlushBytes / (64 << 10) {
				n++
				entry := append(number(n), make([]byte, 64<<10)...)
				_, _ = noise.Read(entry[8:])
				if _, err := groups[n%3].Propose(entry).Wait(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Millisecond)
			}
			total := node.log.Metrics().Total()
			toTables = total.TableBytesFlushed - total.TableBytesIn + total.TableBytesCompacted
			return toTables, node.state.Metrics().Flush.Count
		}
		tablesBefore, flushesBefore := write(3) // memtables are small at first
		tables, flushes := write(4)
		if written := tables - tablesBefore; written > 4*defaultFlushBytes/10 {
			t.Errorf("64 MB of entries caused %d MB of tables", written>>20)
		}
		if flushes-flushesBefore != 4 {
			t.Errorf("%d flushes of the state for 4 truncations", flushes-flushesBefore)
		}
	})
}

// If one of the two databases is missing, data was lost. The node must not start as if nothing had happened.
func TestMissingDatabaseIsReported(t *testing.T) {
	for _, half := range []string{"state", "log"} {
		fs := vfs.NewMem()
		node, groups := mustStart(t, testOptions(t, fs), 1)
		propose(t, groups[0], 1)
		if err := node.Close(); err != nil {
			t.Fatal(err)
		}
		if err := fs.RemoveAll("var/lib/data/" + half); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(testOptions(t, fs)); err == nil || !strings.Contains(err.Error(), "the "+half+" is missing") {
			t.Errorf("without its %s: %v", half, err)
		}
	}
}

func TestDirectoryInUseIsReported(t *testing.T) {
	fs := vfs.NewMem()
	node, _ := mustStart(t, testOptions(t, fs), 1)
	if _, err := Open(testOptions(t, fs)); err == nil || !strings.Contains(err.Error(), "another process") {
		t.Errorf("opened twice: %v", err)
	}
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
}

// A damaged file ends the process with an error that names the file.
func TestDamagedFileIsFatal(t *testing.T) {
	fs := vfs.NewMem()
	node, groups := mustStart(t, testOptions(t, fs), 1)
	propose(t, groups[0], 1)
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	damage(t, fs, "var/lib/data/state", ".sst")
	opt := testOptions(t, fs)
	fatal := make(chan error, 100)
	opt.Fatal = func(err error) { fatal <- err }
	node, groups, err := start(t, opt, testFaults{}, 1)
	if err == nil {
		_ = groups[0].View().Scan([]byte{'n'}, nil, false, func(_, _ []byte) bool { return true })
	}
	select {
	case err := <-fatal:
		var table *TableError
		if !errors.Is(err, ErrDamaged) || !errors.As(err, &table) || !strings.HasPrefix(table.Name, "state/") {
			t.Error(err)
		}
	default:
		t.Errorf("nobody noticed: %v", err)
	}
	if node != nil {
		_ = node.Close() // closing a damaged state may fail
	}
}

// damage changes one byte in each file with the suffix.
func damage(t *testing.T, fs vfs.FS, dir, suffix string) {
	t.Helper()
	names, err := fs.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !strings.HasSuffix(name, suffix) {
			continue
		}
		in, err := fs.Open(fs.PathJoin(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(in)
		if err := errors.Join(err, in.Close()); err != nil {
			t.Fatal(err)
		}
		b[10] ^= 0xff
		out, err := fs.Create(fs.PathJoin(dir, name), vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		_, err = out.Write(b)
		if err := errors.Join(err, out.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// After receiving a snapshot in pieces of odd sizes, a group equals the sender's, whatever it held before.
func TestSnapshotReplacesTheReceiversState(t *testing.T) {
	_, from := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	for n := range uint64(2000) {
		propose(t, from[0], n)
	}
	from[0].node.flusher.snapshotAll()
	stream := readSnapshot(t, from[0])

	fs := vfs.NewMem()
	node, to := mustStart(t, testOptions(t, fs), 1)
	propose(t, to[0], 999_999)
	meta := from[0].snapshots.newest()
	receive(t, to[0], &meta, stream)
	if err := (*fsm)(to[0]).Restore(io.NopCloser(bytes.NewReader(nil))); err != nil {
		t.Fatal(err)
	}
	counts, sum := (&counterMachine{}).read(t, to[0].View())
	if len(counts) != 2000 || sum != 2000 || counts[999_999] != 0 {
		t.Fatalf("%d numbers, sum %d, foreign %d", len(counts), sum, counts[999_999])
	}
	if to[0].AppliedIndex() != from[0].AppliedIndex() {
		t.Errorf("applied index %d, want %d", to[0].AppliedIndex(), from[0].AppliedIndex())
	}
	if n := to[0].machine.(*counterMachine).restored; n != 1 {
		t.Errorf("the machine was told %d times", n)
	}
	if names, _ := fs.List(node.receivedDir()); len(names) != 0 {
		t.Errorf("parts left behind: %v", names)
	}
}

// A received snapshot replaces the state and the log, whether a crash comes before or just after its installation.
func TestReceivedSnapshotSurvivesACrash(t *testing.T) {
	_, from := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	for n := range uint64(100) {
		propose(t, from[0], n)
	}
	from[0].node.flusher.snapshotAll()
	fs := vfs.NewCrashableMem()
	_, to := mustStart(t, testOptions(t, fs), 1)
	propose(t, to[0], 999_999)
	meta := from[0].snapshots.newest()
	receive(t, to[0], &meta, readSnapshot(t, from[0]))
	before := fs.CrashClone(vfs.CrashCloneCfg{})
	if err := to[0].snapshots.install(); err != nil {
		t.Fatal(err)
	}
	for when, disk := range map[string]vfs.FS{"before": before, "after": fs.CrashClone(vfs.CrashCloneCfg{})} {
		node, err := Open(testOptions(t, disk))
		if err != nil {
			t.Fatal(err)
		}
		defer node.Close()
		g, err := node.StartGroup(0, &counterMachine{})
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		if counts, _ := (&counterMachine{}).read(t, g.View()); len(counts) != 100 {
			t.Errorf("%s: %d numbers, want 100", when, len(counts))
		}
		if first, last := g.logs.bounds(); last != 0 {
			t.Errorf("%s: the old entries %d to %d are still in the log", when, first, last)
		}
	}
}

func TestDamagedStreamIsRefused(t *testing.T) {
	_, from := mustStart(t, testOptions(t, vfs.NewMem()), 1)
	for n := range uint64(50) {
		propose(t, from[0], n)
	}
	from[0].node.flusher.snapshotAll()
	stream := readSnapshot(t, from[0])
	for name, damaged := range map[string][]byte{
		"cut short": stream[:len(stream)-5],
		"flipped":   append(append(append([]byte{}, stream[:500]...), stream[500]^1), stream[501:]...),
		"more":      append(append([]byte{}, stream...), 0, 0, 0, 0, 0),
		"other":     []byte("something else entirely, longer than the magic"),
	} {
		_, to := mustStart(t, testOptions(t, vfs.NewMem()), 1)
		m := from[0].snapshots.newest()
		k := &sink{store: to[0].snapshots, meta: &m}
		_, err := k.Write(damaged)
		if err == nil {
			err = k.Close()
		}
		if err == nil {
			t.Errorf("%s: accepted", name)
		}
		if err := k.Cancel(); err != nil {
			t.Errorf("%s: cancel: %v", name, err)
		}
	}
}

func readSnapshot(t *testing.T, g *Group) []byte {
	t.Helper()
	r, _, err := sendSnapshot(g)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func receive(t *testing.T, g *Group, m *snapshotMeta, stream []byte) {
	t.Helper()
	k, err := g.snapshots.Create(1, m.Index, m.Term, raft.DecodeConfiguration(m.Configuration), m.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	for len(stream) > 0 {
		n := min(len(stream), 777)
		if _, err := k.Write(stream[:n]); err != nil {
			t.Fatal(err)
		}
		stream = stream[n:]
	}
	if err := k.Close(); err != nil {
		t.Fatal(err)
	}
}

// While old entries are being deleted, a received snapshot may replace the whole log, and new entries may follow it.
func TestSnapshotReplacesTheLogDuringATruncation(t *testing.T) {
	node, err := Open(testOptions(t, vfs.NewMem()))
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	for group, since := range [][]*raft.Log{nil, {{Index: 20, Term: 1}}} {
		s := &logStore{group: GroupID(group), db: node.log, progress: node.progress, onWrite: func(int) {}}
		s.lastUnneeded = func() uint64 { return 100 }
		if err := s.StoreLogs([]*raft.Log{{Index: 3, Term: 1}, {Index: 4, Term: 1}, {Index: 5, Term: 1}}); err != nil {
			t.Fatal(err)
		}
		s.flushedIndex = func() uint64 {
			s.flushedIndex = func() uint64 { return 20 }
			if err := errors.Join(s.DeleteRange(3, 5), s.StoreLogs(since)); err != nil {
				t.Error(err)
			}
			return 4
		}
		if err := s.DeleteRange(3, 4); err != nil {
			t.Fatal(err)
		}
		if first, last := s.bounds(); first != last || (last == 20) != (since != nil) {
			t.Errorf("of %d entries the first is %d, the last %d", len(since), first, last)
		}
	}
}

// After a failed write of the log the process ends. The write is never repeated.
func TestFailedLogWriteIsFatal(t *testing.T) {
	opt := testOptions(t, vfs.NewMem())
	fatal := make(chan error, 8)
	s := &logStore{fatal: func(err error) { fatal <- err }}
	if err := s.fail(errors.New("disk")); err == nil || len(fatal) != 1 {
		t.Fatal("not fatal")
	}
	// An entry that the state machine cannot decode is fatal too, and no later entry is applied.
	opt.Fatal = func(err error) { fatal <- err }
	_, groups := mustStart(t, opt, 1)
	if _, err := groups[0].Propose([]byte("short")).Wait(); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("got %v", err)
	}
	if len(fatal) != 2 {
		t.Error("an entry that cannot be applied did not end the process")
	}
	if _, err := groups[0].Propose(number(1)).Wait(); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("applied after a fatal entry: %v", err)
	}
}

func TestPendingProposalsAreLimited(t *testing.T) {
	opt := testOptions(t, vfs.NewMem())
	opt.MaxPendingBytes = 1000
	_, groups := mustStart(t, opt, 1)
	if _, err := groups[0].Propose(make([]byte, 2000)).Wait(); !errors.Is(err, ErrOverloaded) {
		t.Errorf("got %v", err)
	}
	if _, err := groups[0].Propose(make([]byte, MaxEntry+1)).Wait(); err == nil {
		t.Error("an entry that fits in no frame was taken")
	}
	propose(t, groups[0], 1)
	if n := groups[0].pending.Load(); n != 0 {
		t.Errorf("%d bytes pending after the answer", n)
	}
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add(uint64(7), encodeForDisk(nil, &raft.Log{Index: 7, Term: 3, Data: make([]byte, minCompressed)}))
	f.Add(uint64(7), encodeEntry(nil, &raft.Log{Index: 7, Term: 3, Data: []byte("data")}))
	f.Fuzz(func(t *testing.T, index uint64, v []byte) {
		var l raft.Log
		if decodeEntry(index, v, &l) != nil {
			return
		}
		var again raft.Log
		if err := decodeEntry(index, encodeEntry(nil, &l), &again); err != nil || !bytes.Equal(again.Data, l.Data) || again.Term != l.Term {
			t.Errorf("%v: %+v became %+v", err, l, again)
		}
		if index > 0 && decodeEntry(index-1, v, &l) == nil {
			t.Error("an entry passed in another's place")
		}
	})
}

func BenchmarkPropose(b *testing.B) {
	opt := testOptions(b, vfs.Default)
	opt.Dir = b.TempDir()
	opt.FlushBytes = defaultFlushBytes
	node, groups, err := start(b, opt, testFaults{}, 1)
	if err != nil {
		b.Fatal(err)
	}
	defer node.Close()
	b.ReportAllocs()
	b.SetParallelism(16)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := groups[0].Propose(number(1)).Wait(); err != nil {
				b.Error(err)
			}
		}
	})
}
