package reconcile

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// clockOffset returns how far another node's clock is ahead of this one's. ours was read when the response arrived,
// after the call took that long. The other clock was read somewhere in between, so the offset is accurate to half of
// that time. It returns nil if the call took too long or the node did not send its time.
func clockOffset(theirs int64, ours time.Time, took time.Duration) *time.Duration {
	if theirs == 0 || took > statusTimeout {
		return nil
	}
	d := time.UnixMilli(theirs).Sub(ours.Add(-took / 2))
	return &d
}

// relativeToMedian makes the offsets relative to the median clock, because the clock of the node that measured them may
// be wrong itself. With two nodes nobody knows which one is wrong, and the later clock is shown as ahead.
func relativeToMedian(nodes []relay.NodeStatus) {
	var all []time.Duration
	for _, n := range nodes {
		if n.ClockOffset != nil {
			all = append(all, *n.ClockOffset)
		}
	}
	slices.Sort(all)
	for _, n := range nodes {
		if n.ClockOffset != nil {
			*n.ClockOffset -= all[(len(all)-1)/2]
		}
	}
}

// clockOffsets has the clock offsets of all nodes, as measured by the metadata leader.
type clockOffsets struct {
	mu          sync.Mutex
	ahead       map[string]time.Duration // offset to the median clock, by node
	wrongChecks map[string]int           // how many checks in a row found the clock wrong, by node
}

// check logs a warning for each wrong clock, once until it is right again. It needs two checks, because a clock that is
// set while the nodes answer makes others look wrong once.
func (c *clockOffsets) check(nodes []relay.NodeStatus, logger *slog.Logger) {
	c.mu.Lock()
	defer c.mu.Unlock()
	by, off := map[string]time.Duration{}, map[string]int{}
	for _, n := range nodes {
		id := n.Node.ID
		off[id] = c.wrongChecks[id]
		if n.ClockOffset == nil {
			continue
		}
		by[id] = *n.ClockOffset
		switch far := n.ClockOffset.Abs(); {
		case far < relay.MaxClockSkew/2:
			off[id] = 0
		case far > relay.MaxClockSkew:
			off[id]++
		}
		if off[id] == 2 && c.wrongChecks[id] < 2 {
			logger.Warn("a node's clock is off: set it by NTP, or receivers refuse its signatures",
				"node", id, "ahead_of_others", n.ClockOffset.Round(time.Millisecond))
		}
	}
	c.ahead, c.wrongChecks = by, off
}

// ClockOffsets returns the offset of each node's clock to the median. It is empty except on the metadata leader.
func (s *Status) ClockOffsets() map[string]time.Duration {
	s.offsets.mu.Lock()
	defer s.offsets.mu.Unlock()
	return s.offsets.ahead
}
