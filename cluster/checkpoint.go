package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

const (
	// checkpointLife is how long a checkpoint waits to be read, and how long a reader waits for it. It is short,
	// because SecureDelete waits for the files that a checkpoint uses.
	checkpointLife = 5 * time.Second
	// rowCost is added to the size of each row, because many small rows take longer to read than a few large ones.
	rowCost = 64
)

// ErrNoCheckpoint means that a replica has not reached a checkpoint in time, has skipped it by installing a snapshot,
// or has dropped it.
var ErrNoCheckpoint = errors.New("the replica doesn't have the checkpoint")

// Checkpoints keeps the state of groups as it was at a log entry, so that all replicas can read the same version while
// they apply later entries. Each group has at most one checkpoint. The zero value is ready for use. It must be closed
// before the Node.
type Checkpoints struct {
	mu      sync.Mutex
	byGroup map[GroupID]*Checkpoint
	added   chan struct{} // closed by the next Add; nil if nobody waits
	closed  bool
}

// Checkpoint is the state of a group at a log entry. It is an open iterator and not one of Pebble's snapshots, because
// those lose their keys when a replica is removed or replaced.
type Checkpoint struct {
	Index uint64 // of the entry

	id     uint64
	group  GroupID
	writes *pebble.Batch // of the earlier entries that were applied together with this one
	rows   *pebble.Iterator
	expiry *time.Timer
}

// Add keeps the state with the writes that the batch has so far. A StateMachine calls it while it applies the entry
// with the index. It reads nothing from disk.
func (c *Checkpoints) Add(b *Batch, index, id uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}

	point := &Checkpoint{Index: index, id: id, group: b.group}
	if err := point.open(b); err != nil {
		return fmt.Errorf("keep the state of group %d: %w", b.group, err)
	}
	point.expiry = time.AfterFunc(checkpointLife, func() { c.expire(point) })

	if older := c.byGroup[b.group]; older != nil {
		older.Close()
	}
	if c.byGroup == nil {
		c.byGroup = map[GroupID]*Checkpoint{}
	}
	c.byGroup[b.group] = point

	if c.added != nil {
		close(c.added)
		c.added = nil
	}
	return nil
}

func (c *Checkpoints) expire(point *Checkpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byGroup[point.group] == point {
		delete(c.byGroup, point.group)
		point.Close()
	}
}

// Take waits for a checkpoint and returns it. The caller must close it.
func (c *Checkpoints) Take(ctx context.Context, group GroupID, id uint64) (*Checkpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, checkpointLife)
	defer cancel()

	for {
		point, added := c.tryTake(group, id)
		if point != nil {
			return point, nil
		}
		select {
		case <-added:
		case <-ctx.Done():
			return nil, ErrNoCheckpoint
		}
	}
}

// tryTake returns the checkpoint, or else a channel that is closed when another one is added.
func (c *Checkpoints) tryTake(group GroupID, id uint64) (*Checkpoint, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if point := c.byGroup[group]; point != nil && point.id == id {
		delete(c.byGroup, group)
		return point, nil
	}

	if c.added == nil {
		c.added = make(chan struct{})
	}
	return nil, c.added
}

// Close drops the checkpoints that nobody has taken. Afterwards, Add does nothing.
func (c *Checkpoints) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, point := range c.byGroup {
		point.Close()
	}
	c.byGroup = nil
	c.closed = true
}

func (c *Checkpoint) open(b *Batch) error {
	view, err := b.view()
	if err != nil {
		return err
	}
	c.writes = b.node.state.NewIndexedBatch()
	if err := c.writes.Apply(b.indexed, nil); err != nil {
		return err
	}

	// The applied index is left out. It is written at the end of a batch, and each replica forms its own batches.
	lower := view.key(nil, append(appliedKey(), 0))
	_, upper := tables.GroupRange(c.group)
	c.rows, err = c.writes.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	return err
}

// Close releases the state.
func (c *Checkpoint) Close() {
	c.expiry.Stop()
	_ = c.rows.Close()   // Checksum has returned its error
	_ = c.writes.Close() // it only frees memory
}

// Checksum describes consecutive rows of a checkpoint. Nodes of different releases compare it, so the way in which it
// is computed must not change.
type Checksum struct {
	Sum   uint64 `json:"sum"`            // of the log index, the rows and Next
	Bytes int64  `json:"bytes"`          // of the keys and values
	Next  []byte `json:"next,omitempty"` // the key of the next row; nil if there is none
}

// Checksum reads about limit bytes of rows, starting at a key. Replicas with the same rows return the same result,
// however their tables are laid out.
func (c *Checkpoint) Checksum(from []byte, limit int64) (Checksum, error) {
	var result Checksum
	hash := xxhash.New()
	head := binary.AppendUvarint(nil, c.Index)
	_, _ = hash.Write(head) // writing to a hash never fails

	for ok := c.rows.SeekGE(View{group: c.group}.key(nil, from)); ok; ok = c.rows.Next() {
		key := c.rows.Key()[4:]
		if limit <= 0 {
			result.Next = bytes.Clone(key)
			break
		}
		value, err := c.rows.ValueAndErr()
		if err != nil {
			return Checksum{}, err
		}

		head = binary.AppendUvarint(head[:0], uint64(len(key)))
		head = binary.AppendUvarint(head, uint64(len(value)))
		head = append(head, key...)
		_, _ = hash.Write(head)
		_, _ = hash.Write(value)

		size := int64(len(key) + len(value))
		result.Bytes += size
		limit -= size + rowCost
	}

	_, _ = hash.Write(result.Next)
	result.Sum = hash.Sum64()
	return result, c.rows.Error()
}
