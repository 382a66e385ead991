package cluster

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// logStore implements raft's LogStore and StableStore for one group. Every write is synced; groups that write at the
// same time share the sync.
type logStore struct {
	group    GroupID
	db       *pebble.DB
	progress *progressFile
	fatal    func(error)
	// committed returns up to which entry raft has passed the log on to be applied.
	committed func() uint64
	// flushedIndex returns up to which entry the state is on disk. Later entries are never deleted from the front.
	flushedIndex func() uint64
	// lastUnneeded returns up to which entry no other replica needs the log. Later entries stay at the front.
	lastUnneeded func() uint64
	// base returns the last entry that the newest snapshot covers.
	base func() (index, term uint64)
	// onWrite reports the bytes written to the flusher.
	onWrite func(n int)
	// writes is odd while entries are being written: see stallDetector.
	writes atomic.Uint64

	mu          sync.Mutex
	first, last uint64 // both are 0 if the log is empty
	tail        tail
	sentBase    logEnd // see keepTermOf
	closed      bool
	reads       sync.WaitGroup // calls of GetLog in progress
}

// openLogStore reads the first and the last index of the group's log.
func openLogStore(s *logStore) (*logStore, error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: tables.LogKey(s.group, 0), UpperBound: tables.GroupKey(s.group, 'l'+1)})
	if err != nil {
		return nil, err
	}
	if it.First() {
		s.first = binary.BigEndian.Uint64(it.Key()[5:])
	}
	if it.Error() == nil && it.Last() { // a seek clears the error of the previous one
		s.last = binary.BigEndian.Uint64(it.Key()[5:])
	}
	return s, it.Close()
}

// close waits for the reads in progress and refuses later ones. Raft's shutdown does not wait for the goroutine that
// reads the oldest entry for a metric, and Pebble panics if it is read after it was closed.
func (s *logStore) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.reads.Wait()
}

func (s *logStore) bounds() (first, last uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first, s.last
}

// diverges reports whether the log starts within the newest snapshot and does not contain the snapshot's last entry.
// Such a log was replaced by a received snapshot, and may have entries that were never committed.
func (s *logStore) diverges() bool {
	first, last := s.bounds()
	index, term := s.base()
	var l raft.Log
	return first > 0 && first <= index && (last < index || s.GetLog(index, &l) == nil && l.Term != term)
}

// checkComplete returns an error if an entry between the newest snapshot and the end of the log is missing. Raft would
// panic at it.
func (s *logStore) checkComplete() error {
	index, _ := s.base()
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: tables.LogKey(s.group, index+1), UpperBound: tables.GroupKey(s.group, 'l'+1)})
	if err != nil {
		return err
	}
	defer it.Close()

	for ok := it.First(); ok; ok = it.Next() {
		index++
		if binary.BigEndian.Uint64(it.Key()[5:]) != index {
			return fmt.Errorf("%w: the log of group %d lacks entry %d", ErrDamaged, s.group, index)
		}
	}
	return it.Error()
}

func (s *logStore) FirstIndex() (uint64, error) {
	first, _ := s.bounds()
	return first, nil
}

func (s *logStore) LastIndex() (uint64, error) {
	_, last := s.bounds()
	return last, nil
}

func (s *logStore) GetLog(index uint64, l *raft.Log) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return raft.ErrRaftShutdown
	}
	s.reads.Add(1)
	defer s.reads.Done()
	cached := s.tail.get(index)
	sentBase := s.sentBase
	s.mu.Unlock()
	if cached != nil {
		*l = *cached
		return nil
	}
	v, ok, err := tables.Get(s.db, tables.LogKey(s.group, index))
	if err != nil {
		return fmt.Errorf("read log entry %d: %w", index, err)
	}
	if !ok {
		// Raft reads the entry before those that a leader sends. If the follower's log equals the leader's only up to
		// its snapshot, that entry has been deleted. Without its term the leader would keep searching at lower indexes.
		at, term := s.base()
		if index == sentBase.index {
			at, term = sentBase.index, sentBase.term
		}
		if index == at && index > 0 {
			*l = raft.Log{Index: at, Term: term, Type: raft.LogNoop}
			return nil
		}
		return raft.ErrLogNotFound
	}
	if err := decodeEntry(index, v, l); err != nil {
		s.fatal(err)
		return err
	}

	l.Extensions = nil // a stored block must not be sent: see encodeForDisk
	return nil
}

// keepTermOf remembers the last entry of a snapshot that is being sent, if the log no longer has it. The receiver
// continues from that entry, although there may be newer snapshots by then.
func (s *logStore) keepTermOf(base logEnd) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.first == 0 || base.index < s.first {
		s.sentBase = base
	}
}

func (s *logStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

var entryBuffers = sync.Pool{New: func() any { return new([]byte) }}

// StoreLogs returns when the entries are on disk. A failure ends the process, because after a failed sync nobody knows
// what the disk holds.
func (s *logStore) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	b := s.db.NewBatch()
	defer b.Close() // returns the batch to Pebble's pool
	buf := entryBuffers.Get().(*[]byte)
	defer entryBuffers.Put(buf)

	for _, l := range logs {
		*buf = encodeForDisk((*buf)[:0], l)
		if err := b.Set(tables.LogKey(s.group, l.Index), *buf, nil); err != nil {
			return s.fail(err)
		}
	}
	size := b.Len() + int(b.Count())*memTableRow

	s.writes.Add(1)
	err := s.progress.commit(s.group, b)
	s.writes.Add(1)
	if err != nil {
		return s.fail(err)
	}
	s.mu.Lock()
	if s.first == 0 {
		s.first = logs[0].Index
	}
	s.last = logs[len(logs)-1].Index
	s.tail.add(logs)
	s.mu.Unlock()
	s.onWrite(size)
	return nil
}

func (s *logStore) fail(err error) error {
	err = fmt.Errorf("write log of group %d: %w", s.group, err)
	s.fatal(err)
	return err
}

// DeleteRange deletes the entries from..to: the oldest ones after a snapshot, or the newest ones if a new leader's log
// differs. It refuses to delete old entries whose effects are not yet on disk, and leaves out those that other replicas
// need. Other entries can be read while it waits for the disk.
func (s *logStore) DeleteRange(from, to uint64) error {
	first, last := s.bounds()
	if first == 0 || from > to {
		return nil
	}
	oldest := to < last
	if oldest {
		if flushed := s.flushedIndex(); to > flushed {
			return fmt.Errorf("cannot truncate log of group %d at %d: the state on disk is at %d", s.group, to, flushed)
		}
		if to = min(to, s.lastUnneeded()); to < from {
			return nil
		}
	}
	// Commands that were applied never get here: see checkHistory. But raft also counts a leader's first entries as
	// applied, and would skip those that replace them.
	if !oldest && from > s.flushedIndex() && from <= s.committed() {
		return s.fail(fmt.Errorf("a leader replaces entry %d, which was committed: start the node again", from))
	}
	if err := s.db.DeleteRange(tables.LogKey(s.group, from), tables.LogKey(s.group, to+1), pebble.Sync); err != nil {
		return s.fail(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !oldest { // the oldest entries are committed, so the tail can go on serving them
		s.tail = tail{}
	}
	switch suffix := to >= s.last; { // the log may have grown meanwhile
	case to < s.first || s.first == 0: // a received snapshot has meanwhile replaced the whole log
	case suffix && from <= s.first:
		s.first, s.last = 0, 0
	case suffix:
		s.last = from - 1
	case from <= s.first:
		s.first = to + 1
	}
	return nil
}

func (s *logStore) dropTail() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tail = tail{}
}

// IsMonotonic tells raft that the log has no gaps.
func (s *logStore) IsMonotonic() bool { return true }

func (s *logStore) Set(key, value []byte) error {
	b := s.db.NewBatch()
	defer b.Close()

	if err := b.Set(tables.GroupKey(s.group, 's', key...), value, nil); err != nil {
		return s.fail(err)
	}
	if err := s.progress.commit(s.group, b); err != nil {
		return s.fail(err)
	}
	return nil
}

// Get returns an empty value if there is none, as raft expects.
func (s *logStore) Get(key []byte) ([]byte, error) {
	v, _, err := tables.Get(s.db, tables.GroupKey(s.group, 's', key...))
	return v, err
}

func (s *logStore) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

func (s *logStore) GetUint64(key []byte) (uint64, error) {
	v, err := s.Get(key)
	if err != nil || len(v) != 8 {
		return 0, err
	}
	return binary.BigEndian.Uint64(v), nil
}

// tail caches the newest entries, up to tailBytes. It keeps them when a snapshot deletes them from disk, so that a new
// leader can send them to a replica that is slightly behind.
type tail struct {
	logs  []*raft.Log // contiguous
	bytes int
}

const tailBytes = 4 << 20

func memoryOf(l *raft.Log) int { return len(l.Data) + len(l.Extensions) + 128 }

func (t *tail) get(index uint64) *raft.Log {
	if len(t.logs) == 0 || index < t.logs[0].Index || index > t.logs[len(t.logs)-1].Index {
		return nil
	}
	return t.logs[index-t.logs[0].Index]
}

func (t *tail) add(logs []*raft.Log) {
	if n := len(t.logs); n > 0 && t.logs[n-1].Index+1 != logs[0].Index {
		t.logs, t.bytes = nil, 0
	}
	for _, l := range logs {
		// A leader's entry is part of raft's future, so a pointer to it would keep the entry's result in memory too.
		t.logs = append(t.logs, new(*l))
		t.bytes += memoryOf(l)
	}
	i := 0
	for ; t.bytes > tailBytes && i < len(t.logs)-1; i++ {
		t.bytes -= memoryOf(t.logs[i])
		t.logs[i] = nil
	}
	t.logs = t.logs[i:]
}
