package jobs

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
)

// This file says which partitions have a part of a job.

// hasPart reports whether a job includes a partition. Jobs older than the partition set do not.
func (j *Jobs) hasPart(p *partition.Partition, job *relay.ReplayJob) bool {
	placement := p.Placement()
	return placement.Epoch <= j.meta.Members.Placement().PartitionSet && placement.ActiveSince < job.Number
}

// countParts returns how many partitions a job includes. All nodes that know the job get the same number.
func (j *Jobs) countParts(job *relay.ReplayJob) (n int) {
	placed := j.meta.Members.Placement()
	for _, p := range placed.Partitions[:placed.StartedCount()] {
		if p.ActiveSince < job.Number {
			n++
		}
	}
	return n
}

// unfinishedParts returns how many parts are unfinished in older partition sets and in that of p. The older ones go
// first, because they may have events with the same ordering keys. index is the place of p among the current ones.
func (j *Jobs) unfinishedParts(p *partition.Partition, job *relay.ReplayJob) (older, current, index int) {
	placed := j.meta.Members.Placement()
	for _, q := range placed.Partitions[:placed.StartedCount()] {
		_, ended := job.PartitionProgress(int(q.Group))
		switch {
		case ended || q.ActiveSince >= job.Number:
		case q.Epoch < p.Set:
			older++
		case q.Epoch == p.Set:
			if int(q.Group) == int(p.ID) {
				index = current
			}
			current++
		}
	}
	return older, current, index
}
