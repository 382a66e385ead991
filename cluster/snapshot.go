package cluster

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// snapshotStore implements raft's SnapshotStore for one group. A local snapshot is only a row that says how far the
// state on disk is; the data stays where it is. A received snapshot is a set of SSTables until install moves them into
// the state database.
type snapshotStore struct {
	g       *Group
	writing chan struct{} // held while a row is written; a channel, because that waits for the disk

	mu   sync.Mutex
	meta snapshotMeta // the newest snapshot; zero: there is none
}

// snapshotMeta is stored under 'm', as JSON after a version byte.
type snapshotMeta struct {
	Index              uint64 `json:"index"`
	Term               uint64 `json:"term"`
	Configuration      []byte `json:"configuration"`
	ConfigurationIndex uint64 `json:"configuration_index"`
	// Applied is the last command that the state contains at Index. Entries that are not commands, such as the first of
	// a new leader, only change Index.
	Applied uint64 `json:"applied"`
	// Parts are the files of a received snapshot that is not installed yet.
	Parts []string `json:"parts,omitempty"`
}

func (m *snapshotMeta) id() string { return fmt.Sprintf("%d-%d", m.Term, m.Index) }

// readSnapshotMeta returns the metadata of a group's newest snapshot, or the zero value if there is none.
func readSnapshotMeta(from tables.Getter, id GroupID) (m snapshotMeta, err error) {
	v, ok, err := tables.Get(from, tables.GroupKey(id, 'm'))
	if err != nil || !ok {
		return m, err
	}
	if len(v) == 0 || v[0] != 0 {
		return m, fmt.Errorf("snapshot row has version %d, which is newer than this program: upgrade it", v[:min(1, len(v))])
	}
	if err := json.Unmarshal(v[1:], &m); err != nil {
		return m, fmt.Errorf("read snapshot row: %w", err)
	}
	return m, nil
}

func openSnapshots(g *Group) (*snapshotStore, error) {
	m, err := readSnapshotMeta(g.node.log, g.id)
	if err != nil {
		return nil, err
	}
	s := &snapshotStore{g: g, writing: make(chan struct{}, 1), meta: m}
	// If a crash interrupted an installation, it is completed here.
	if err := s.install(); err != nil {
		return nil, err
	}
	return s, g.node.removeStaleParts(g.id)
}

// newest returns the newest snapshot, or the zero value if there is none.
func (s *snapshotStore) newest() snapshotMeta {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.meta
}

func (s *snapshotStore) index() uint64 { return s.newest().Index }

func (s *snapshotStore) applied() uint64 { return s.newest().Applied }

func (s *snapshotStore) base() (index, term uint64) {
	m := s.newest()
	return m.Index, m.Term
}

// installedBase is like base, but returns zeros while a received snapshot is not installed yet.
func (s *snapshotStore) installedBase() (index, term uint64) {
	if m := s.newest(); len(m.Parts) == 0 {
		return m.Index, m.Term
	}
	return 0, 0
}

// checkNewest returns an error if m is older than the newest snapshot. That happens if another node's snapshot arrived
// after m was started.
func (s *snapshotStore) checkNewest(m *snapshotMeta) error {
	if at := s.index(); m.Index < at {
		return fmt.Errorf("snapshot at %d is older than the newest, at %d", m.Index, at)
	}
	return nil
}

// put stores m as the newest snapshot and syncs it.
func (s *snapshotStore) put(m *snapshotMeta) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	if err := s.checkNewest(m); err != nil {
		return err
	}
	row, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := s.g.node.log.Set(tables.GroupKey(s.g.id, 'm'), append([]byte{0}, row...), pebble.Sync); err != nil {
		err = fmt.Errorf("write snapshot row: %w", err)
		s.g.node.opt.Fatal(err)
		return err
	}
	s.mu.Lock()
	s.meta = *m
	s.mu.Unlock()
	return nil
}

// Create starts a snapshot, either the group's own or one that another node sends.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if version != 1 {
		return nil, fmt.Errorf("snapshot version %d is unknown", version)
	}
	m := &snapshotMeta{Index: index, Term: term, Configuration: raft.EncodeConfiguration(c), ConfigurationIndex: configurationIndex}
	if err := s.checkNewest(m); err != nil {
		return nil, err
	}
	return &sink{store: s, meta: m}, nil
}

// List returns the newest snapshot, because only that one is kept.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	m := s.newest()
	if m.Index == 0 {
		return nil, nil
	}
	return []*raft.SnapshotMeta{m.raft()}, nil
}

func (m *snapshotMeta) raft() *raft.SnapshotMeta {
	return &raft.SnapshotMeta{Version: 1, ID: m.id(), Index: m.Index, Term: m.Term, Configuration: raft.DecodeConfiguration(m.Configuration), ConfigurationIndex: m.ConfigurationIndex}
}

// Open returns the snapshot without its data. fsm.Restore installs the parts of a received snapshot. The transport
// reads the data of an outgoing snapshot, because raft does not tell here which server needs it.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	m := s.newest()
	if m.id() != id {
		return nil, nil, fmt.Errorf("snapshot %s is gone: a newer one took its place", id)
	}
	return m.raft(), io.NopCloser(emptyReader{}), nil
}

type emptyReader struct{}

func (emptyReader) Read([]byte) (int, error) { return 0, io.EOF }

// sink receives a snapshot. Nothing is written to it for a local one.
type sink struct {
	store    *snapshotStore
	meta     *snapshotMeta
	receiver *receiver
	closed   bool
}

// ID implements raft.SnapshotSink.
func (k *sink) ID() string { return k.meta.id() }

// Write receives the next part of a stream that another node sends.
func (k *sink) Write(p []byte) (int, error) {
	if k.receiver == nil {
		k.receiver = newReceiver(k.store.g, k.meta)
	}
	return k.receiver.write(p)
}

// Close stores the snapshot as the newest one. It is on disk when Close returns.
func (k *sink) Close() error {
	if k.closed {
		return nil
	}
	k.closed = true
	if k.receiver != nil {
		if err := k.receiver.finish(); err != nil {
			return err
		}
	}
	return k.store.put(k.meta)
}

// Cancel deletes what was received.
func (k *sink) Cancel() error {
	if k.closed {
		return nil
	}
	k.closed = true
	if k.receiver != nil {
		return k.receiver.drop()
	}
	return nil
}
