package cluster

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// roundTrips are the times in which a follower has answered its last heartbeats. The shortest one is the network's
// delay, because a heartbeat waits for no disk.
type roundTrips struct {
	last  [8]time.Duration
	count int
}

func (r *roundTrips) add(took time.Duration) {
	r.last[r.count%len(r.last)] = took
	r.count++
}

func (r *roundTrips) shortest() time.Duration { return slices.Min(r.last[:min(r.count, len(r.last))]) }

// RoundTrip returns how long the network alone takes to commit an entry of this leader. It is 0 while that is unknown.
func (g *Group) RoundTrip() time.Duration {
	if g.lease.soleVoter.Load() {
		return 0
	}
	return time.Duration(g.lease.roundTrip.Load())
}

// quorumRoundTrip returns the round trip to the nearest majority of the voters that still answer.
func (l *leaderLease) quorumRoundTrip(c raft.Configuration) time.Duration {
	var voters int
	var times []time.Duration
	for _, s := range c.Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if a := l.acks[s.ID]; a.roundTrips.count > 0 && time.Since(a.sent) < 2*l.length {
			times = append(times, a.roundTrips.shortest())
		}
	}

	needed := voters / 2 // in addition to this server
	if needed == 0 || len(times) < needed {
		return 0
	}
	slices.Sort(times)
	return times[needed-1]
}
