package partition

import "github.com/omnisales/edgerelay/relay"

// Stats are metrics of the partitions on this node.
type Stats struct {
	QueueBytes               int // of queued publish requests
	QueueTenants             int // tenants with queued publish requests
	Backlog                  int // pending deliveries
	RefusedQueue             uint64
	RefusedBacklog           uint64
	RefusedDisk              uint64
	OldestPending            int64 // when the event of the oldest pending delivery was accepted, unix ms; 0: none is pending
	Disk                     DiskSpace
	ActivePartitions, Closed int // partitions of the cluster that accept events, and those that only deliver
}

// Stats returns the current values.
func (p *Partitions) Stats() Stats {
	all := Stats{RefusedDisk: p.opt.Disk.rejected.Load()}
	var err error
	if all.Disk, err = p.opt.Disk.Space(); err != nil {
		p.opt.Logger.Warn("failed to measure free disk space", "error", err)
	}
	all.ActivePartitions = len(p.Active())
	all.Closed = len(p.Started()) - all.ActivePartitions
	for _, partition := range p.Started() {
		if partition.group == nil {
			continue
		}
		partition.queue.mu.Lock()
		all.QueueBytes += partition.queue.memory.Total()
		all.QueueTenants += partition.queue.memory.Tenants()
		all.RefusedQueue += partition.queue.rejected
		partition.queue.mu.Unlock()
		if partition.Leads() {
			all.Backlog += partition.Counts.Pending() // each partition is counted once, by its leader
			at, err := partition.Counts.OldestPending(partition.group.View())
			if err != nil {
				p.opt.Logger.Warn("failed to find the oldest pending delivery", "partition", partition.ID, "error", err)
			}
			all.OldestPending = relay.Earliest(all.OldestPending, at)
		}
		all.RefusedBacklog += partition.Counts.Refused()
	}
	return all
}
