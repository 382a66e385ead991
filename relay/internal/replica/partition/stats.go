package partition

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
func (pa *Partitions) Stats() Stats {
	all := Stats{RefusedDisk: pa.opt.Disk.rejected.Load()}
	var err error
	if all.Disk, err = pa.opt.Disk.Space(); err != nil {
		pa.opt.Logger.Warn("failed to measure free disk space", "error", err)
	}
	all.ActivePartitions = len(pa.Active())
	all.Closed = len(pa.Started()) - all.ActivePartitions
	for _, p := range pa.Started() {
		if p.group == nil {
			continue
		}
		p.queue.mu.Lock()
		all.QueueBytes += p.queue.requests.TotalSize()
		all.QueueTenants += p.queue.requests.Tenants()
		all.RefusedQueue += p.queue.rejected
		p.queue.mu.Unlock()
		if p.Leads() {
			all.Backlog += p.backlog.total() // each partition is counted once, by its leader
			at, err := p.OldestPending()
			if err != nil {
				pa.opt.Logger.Warn("failed to find the oldest pending delivery", "partition", p.ID, "error", err)
			}
			if at != 0 && (all.OldestPending == 0 || at < all.OldestPending) {
				all.OldestPending = at
			}
		}
		p.backlog.mu.Lock()
		all.RefusedBacklog += p.backlog.rejected
		p.backlog.mu.Unlock()
	}
	return all
}
