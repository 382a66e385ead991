package cluster

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

const (
	progressName = "progress"
	// slotSize divides the size of a sector, so that a slot is written whole or not at all.
	slotSize = 64
	// keptTerms is the length of a group's history.
	keptTerms = 64
)

// progressFile records how far the databases have come: the number of synced writes of the log, and the history
// of each group. It is a file of its own, because its purpose is to show what the databases have lost.
//
// A fact is written after it has become true, and is synced later. So after a power cut the file may know too little,
// but it is never wrong. The file is an array of slots. A slot with a wrong checksum is free.
type progressFile struct {
	file   vfs.File
	seed   uint32 // of the checksums; the file of another disk has only free slots
	dirty  atomic.Bool
	writes atomic.Uint64 // how many batches commit has synced to this disk

	mu     sync.Mutex
	groups map[GroupID][]progressSlot // oldest first; tables.NodeGroup has one, whose Last is the number of writes
	counts map[GroupID]uint64         // of each group's batches
	free   []int64
	size   int64
	buffer [slotSize]byte
}

type progressSlot struct {
	termSpan
	offset int64
}

func openProgress(fs FS, dir, diskID string) (*progressFile, error) {
	file, err := fs.OpenReadWrite(fs.PathJoin(dir, progressName), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(file)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}

	p := &progressFile{file: file, seed: crc32.Checksum([]byte(diskID), castagnoli), groups: map[GroupID][]progressSlot{}}
	for b := range slices.Chunk(content, slotSize) {
		if id, span, ok := p.decode(b); ok {
			p.groups[id] = append(p.groups[id], progressSlot{span, p.size})
		} else {
			p.free = append(p.free, p.size)
		}
		p.size += slotSize
	}

	for _, slots := range p.groups {
		slices.SortFunc(slots, func(a, b progressSlot) int { return cmp.Compare(a.Last, b.Last) })
	}
	return p, nil
}

// encode returns a slot: CRC-32C of the rest, group, and the fields of the span. It is valid until the next call.
func (p *progressFile) encode(id GroupID, s termSpan) []byte {
	b := p.buffer[:]
	binary.BigEndian.PutUint32(b[4:], uint32(id))
	binary.BigEndian.PutUint64(b[8:], s.Term)
	binary.BigEndian.PutUint64(b[16:], s.First)
	binary.BigEndian.PutUint64(b[24:], s.Last)
	binary.BigEndian.PutUint64(b[32:], s.Command)
	binary.BigEndian.PutUint32(b[40:], s.Sum)
	binary.BigEndian.PutUint32(b, crc32.Update(p.seed, castagnoli, b[4:]))
	return b
}

func (p *progressFile) decode(b []byte) (GroupID, termSpan, bool) {
	if len(b) < slotSize || binary.BigEndian.Uint32(b) != crc32.Update(p.seed, castagnoli, b[4:]) {
		return 0, termSpan{}, false
	}

	s := termSpan{
		Term:    binary.BigEndian.Uint64(b[8:]),
		First:   binary.BigEndian.Uint64(b[16:]),
		Last:    binary.BigEndian.Uint64(b[24:]),
		Command: binary.BigEndian.Uint64(b[32:]),
		Sum:     binary.BigEndian.Uint32(b[40:]),
	}
	return GroupID(binary.BigEndian.Uint32(b[4:])), s, true
}

// extend adds a span to the end of a group's history, unless the history reaches that far already.
func (p *progressFile) extend(id GroupID, s termSpan) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	slots := p.groups[id]
	last := len(slots) - 1
	switch {
	case s.Last == 0, last >= 0 && s.Last <= slots[last].Last:
		return nil
	case last >= 0 && s.Term == slots[last].Term:
		slots[last].Last = s.Last
		if s.Command != 0 {
			slots[last].Command = s.Command
			slots[last].Sum = s.Sum
		}
	case len(slots) >= keptTerms:
		slots = append(slots[1:], progressSlot{s, slots[0].offset})
	default:
		slots = append(slots, progressSlot{s, p.allocate()})
	}
	p.groups[id] = slots

	changed := slots[len(slots)-1]
	return p.write(p.encode(id, changed.termSpan), changed.offset)
}

func (p *progressFile) allocate() int64 {
	if len(p.free) == 0 {
		p.size += slotSize
		return p.size - slotSize
	}

	offset := p.free[0]
	p.free = p.free[1:]
	return offset
}

func (p *progressFile) write(slot []byte, offset int64) error {
	if _, err := p.file.WriteAt(slot, offset); err != nil {
		return fmt.Errorf("write the progress file: %w", err)
	}
	p.dirty.Store(true)
	return nil
}

// clear durably deletes the history of a group.
func (p *progressFile) clear(id GroupID) error {
	var err error

	p.mu.Lock()
	for _, s := range p.groups[id] {
		err = errors.Join(err, p.write(make([]byte, slotSize), s.offset))
		p.free = append(p.free, s.offset)
	}
	delete(p.groups, id)
	p.mu.Unlock()

	return errors.Join(err, p.file.SyncData())
}

// newest returns the end of a group's history, or the zero value if it has none.
func (p *progressFile) newest(id GroupID) termSpan {
	p.mu.Lock()
	defer p.mu.Unlock()

	slots := p.groups[id]
	if len(slots) == 0 {
		return termSpan{}
	}
	return slots[len(slots)-1].termSpan
}

func (p *progressFile) history(id GroupID) (h history) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, s := range p.groups[id] {
		h = append(h, s.termSpan)
	}
	return h
}

// groupIDs returns the groups that have a history.
func (p *progressFile) groupIDs() []GroupID {
	p.mu.Lock()
	defer p.mu.Unlock()

	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.groups)), func(id GroupID) bool { return id == tables.NodeGroup })
}

// lastWrite returns how many writes are known to be synced to the log database.
func (p *progressFile) lastWrite() uint64 { return p.newest(tables.NodeGroup).Last }

// commit counts and syncs a batch of the log database that a group must not forget. Each group has its own count,
// because only the writes of one group are committed in order. Pebble's sequence numbers would not do: its manifest can
// know those of a write-ahead log that is lost.
func (p *progressFile) commit(id GroupID, b *pebble.Batch) error {
	p.mu.Lock()
	p.counts[id]++
	count := p.counts[id]
	p.mu.Unlock()

	key := binary.BigEndian.AppendUint32(tables.NodeKey('w'), uint32(id))
	if err := b.Set(key, binary.BigEndian.AppendUint64(nil, count), nil); err != nil {
		return err
	}
	if err := b.Commit(pebble.Sync); err != nil {
		return err
	}
	return p.extend(tables.NodeGroup, termSpan{Last: p.writes.Add(1)})
}

// loadCounts reads the counts that commit has left in the log database.
func (p *progressFile) loadCounts(log *pebble.DB) error {
	it, err := log.NewIter(&pebble.IterOptions{LowerBound: tables.NodeKey('w'), UpperBound: tables.NodeKey('w' + 1)})
	if err != nil {
		return err
	}

	p.counts = map[GroupID]uint64{}
	for ok := it.First(); ok; ok = it.Next() {
		id := GroupID(binary.BigEndian.Uint32(it.Key()[5:]))
		p.counts[id] = binary.BigEndian.Uint64(it.Value())
		p.writes.Add(p.counts[id])
	}
	return it.Close()
}

func (p *progressFile) sync() error {
	if !p.dirty.Swap(false) {
		return nil
	}
	if err := p.file.SyncData(); err != nil {
		return fmt.Errorf("sync the progress file: %w", err)
	}
	return nil
}

func (p *progressFile) close() error { return errors.Join(p.sync(), p.file.Close()) }
