package partition

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Retention returns the longest retention of all nodes, as far as they have recorded it.
func (p *Partitions) Retention() time.Duration {
	longest := p.opt.Retention()
	for _, r := range p.meta.OtherRetentions() {
		if r != nil {
			longest = max(longest, time.Duration(r.AgeMS)*time.Millisecond)
		}
	}
	return longest
}

// capacityPercent is the part of its disk that a node fills for the sake of other nodes' limits. It leaves room below
// the limit of low disk space.
const capacityPercent = 80

// OwnRetention returns what this node would keep by its own settings, given its limit of bytes and its disk usage.
func (p *Partitions) OwnRetention(bytes, used int64) relay.NodeRetention {
	own := relay.NodeRetention{AgeMS: p.opt.Retention().Milliseconds(), Bytes: bytes, Capacity: bytes}

	if space, err := p.opt.Disk.Space(); err == nil {
		share := int64(space.Total / 100 * capacityPercent)
		room := used + int64(space.Free) - int64(space.LowLimit+space.FullLimit) // other data may be on the disk
		own.Capacity = max(bytes, min(share, room))
	}
	return own
}
