package partition

import "github.com/omnisales/edgerelay/relay/internal/state/partitionstate"

// These are for the tests.
const (
	DiskEvery  = diskEvery
	EntryBytes = entryBytes
)

// CountFitting returns how many of the events fit into one call between nodes.
func CountFitting(events []partitionstate.NewEvent) int { return countFitting(events) }

// Restored does the same as after the state was replaced by a snapshot, and waits until the deliveries are counted.
func (p *Partition) Restored() error {
	defer p.Counts.WaitForRecount()
	return (*machine)(p).OnRestored()
}

// RestoredDuring is Restored, but calls do before it waits.
func (p *Partition) RestoredDuring(do func()) (inBackground bool, err error) {
	err = (*machine)(p).OnRestored()
	do()
	return p.Counts.WaitForRecount(), err
}

// LimitQueue sets how many bytes of publish requests may be queued.
func (p *Partition) LimitQueue(bytes int) {
	p.queue.mu.Lock()
	defer p.queue.mu.Unlock()
	p.queue.limit = bytes
}

// ForgetLast undoes the opening of the last partition, which must have no replica on this node. It is reopened soon.
func (p *Partitions) ForgetLast() {
	all := p.All()
	all = all[:len(all)-1]
	p.all.Store(&all)
}

// Unopened returns a partition as it is before its local replica is opened.
func (p *Partitions) Unopened(id Identity) *Partition { return p.newPartition(id) }

// CommitQueued commits events as if they had waited in the queue.
func (p *Partition) CommitQueued(events ...partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	return p.proposeEvents([]*publishRequest{{events: events}}, len(events))()
}

// IDFilter returns the partition's current filter, or nil.
func (p *Partition) IDFilter() []byte {
	if ids := p.currentIDs(); ids != nil {
		return ids.Filter
	}
	return nil
}

// SetIDFilter replaces the partition's filter.
func (p *Partition) SetIDFilter(generation uint32, filter []byte) {
	p.closedIDs.Store(&closedIDs{generation, len(filter), filter})
}
