package partition

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Retention returns the longest retention of all nodes, as far as they have recorded it.
func (p *Partitions) Retention() time.Duration {
	longest, _ := p.longestRetention()
	return longest
}

// longestRetention also reports whether the retention of every node is known.
func (p *Partitions) longestRetention() (longest time.Duration, complete bool) {
	longest = p.opt.Retention()
	complete = true

	for _, r := range p.meta.OtherRetentions() {
		if r == nil {
			complete = false
			continue
		}
		longest = max(longest, time.Duration(r.AgeMS)*time.Millisecond)
	}
	return longest, complete
}

// capacityPercent is the part of its disk that a node fills for the sake of other nodes' limits. It leaves room below
// the limit of low disk space.
const capacityPercent = 80

// OwnRetention returns what this node would keep by its own settings, given its limit of bytes.
func (p *Partitions) OwnRetention(bytes int64) relay.NodeRetention {
	own := relay.NodeRetention{AgeMS: p.opt.Retention().Milliseconds(), Bytes: bytes, Capacity: bytes}

	if space, err := p.opt.Disk.Space(); err == nil {
		usable := min(space.Total/100*capacityPercent, space.Total-space.LowLimit-space.FullLimit)
		own.Capacity = max(bytes, int64(usable))
	}
	return own
}
