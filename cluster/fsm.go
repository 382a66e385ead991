package cluster

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/codec"
)

// fsm implements raft's state machine for a group. It writes the effects of entries and the index of the last one in
// one batch, and skips entries that the state already contains.
type fsm Group

// applied identifies the last entry that the state contains. It is stored with the state.
type applied struct{ index, term uint64 }

func appliedKey() []byte { return []byte{0} }

func (a applied) encode() []byte {
	return codec.AppendUints([]byte{0}, a.index, a.term)
}

func readApplied(v View) (a applied, err error) {
	row, ok, err := v.Get(appliedKey())
	if err != nil || !ok {
		return a, err
	}
	r := codec.NewRow(row)
	if a = (applied{r.Uint(), r.Uint()}); r.Malformed() {
		return applied{}, fmt.Errorf("applied index of group %d is malformed", v.group)
	}
	return a, nil
}

// Apply is required by raft's interface; raft calls ApplyBatch.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies the commands that the state does not contain yet.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	answers := make([]any, len(logs))
	if f.broken != nil {
		return fill(answers, f.broken)
	}
	if n := len(logs); n > 0 {
		(*Group)(f).allowElection(logEnd{logs[n-1].Term, logs[n-1].Index})
	}
	entries := make([]Entry, 0, len(logs))
	positions := make([]int, 0, len(logs))
	applied := f.applied.Load()
	for i, l := range logs {
		if l.Type == raft.LogConfiguration {
			(*Group)(f).onConfiguration(raft.DecodeConfiguration(l.Data))
		}
		if l.Type == raft.LogCommand && (l.Index > applied || f.node.faults.noIndexCheck) {
			entries, positions = append(entries, Entry{l.Index, l.Term, l.Data}), append(positions, i)
		}
	}
	if len(entries) == 0 {
		return answers
	}
	results, err := f.apply(entries)
	if err != nil {
		f.broken = err
		f.cancel() // the entries will never be applied, so nobody may wait for them
		f.node.opt.Fatal(err)
		return fill(answers, err)
	}
	for i, position := range positions {
		answers[position] = results[i]
	}
	return answers
}

func fill(answers []any, err error) []any {
	for i := range answers {
		answers[i] = err
	}
	return answers
}

func (f *fsm) apply(entries []Entry) ([]any, error) {
	if err := (*Group)(f).recordHistory(entries); err != nil {
		return nil, err
	}

	b := newBatch(f.node, f.id)
	defer b.close()
	results, err := f.machine.Apply(b, entries)
	if err != nil {
		return nil, err
	}
	last := entries[len(entries)-1]
	if err := b.Set(appliedKey(), applied{last.Index, last.Term}.encode()); err != nil {
		return nil, err
	}
	if err := b.commit(); err != nil {
		return nil, fmt.Errorf("write state of group %d: %w", f.id, err)
	}
	f.applied.Store(last.Index)
	f.machine.OnApplied(entries, results)
	f.waiters.wake(last.Index)
	return results, nil
}

// Snapshot returns a marker without data: the state stays where it is, and Persist makes sure that it is on disk.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.transport.spares.recall() // they get their entries during the flush, before an erasure cuts the whole log
	return &flushMarker{f.node, f.applied.Load()}, nil
}

// Restore installs the snapshot that was received. Its data is already in files, so the reader that raft opened is not
// used.
func (f *fsm) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	if err := f.snapshots.install(); err != nil {
		return err
	}
	if err := (*Group)(f).reload(); err != nil {
		return err
	}
	index, term := f.snapshots.base()
	(*Group)(f).allowElection(logEnd{term, index})
	return f.dropOldLog()
}

// dropOldLog deletes the log if it reaches or passes the end of a received snapshot with other entries. Those are an
// old leader's and were never committed. Raft deletes them too, but remembers the last one and would refuse every entry
// after the snapshot until it is restarted. So the process ends here.
func (f *fsm) dropOldLog() error {
	first, last := f.logs.bounds()
	snapshot := f.snapshots.index()
	if last < snapshot || last == snapshot && !f.logs.diverges() {
		return nil
	}
	if err := f.logs.DeleteRange(first, last); err != nil {
		return err
	}
	f.node.opt.Fatal(fmt.Errorf("group %d: a snapshot at %d took the place of a log up to %d: start the node again", f.id, snapshot, last))
	return nil
}

type flushMarker struct {
	node    *Node
	applied uint64
}

// Persist returns when the state is on disk up to the snapshot's index. Only then may raft truncate the log.
func (s *flushMarker) Persist(to raft.SnapshotSink) error {
	if !s.node.faults.noFlush {
		if err := s.node.flusher.flush(); err != nil {
			return err
		}
	}
	to.(*sink).meta.Applied = s.applied
	return to.Close()
}

func (*flushMarker) Release() {}
