package cluster

import (
	"encoding/json"
	"math"
	"sync"
	"time"
)

// Every replica keeps the entries that another member lacks, so that the member can catch up without a snapshot. A
// follower does so too, because it may lead when the member returns.

const (
	// maxAbsence is how long the log is kept for a member without a connection. The log has data that the state may have
	// deleted since, and a node that is absent for longer is rarely just rebooting.
	maxAbsence = 24 * time.Hour
	// defaultLogLimit applies if the size of the disk is not known.
	defaultLogLimit = 2 << 30
)

// keptLog has what a replica knows about the needs of the other members.
type keptLog struct {
	mu sync.Mutex
	// reported has the last index that each server's log was known to share with the leader's. Only followers use it.
	reported map[string]uint64
	// truncation is the kind of the truncation in progress, or of the last one.
	truncation truncation
	// cutAt is when the log was last truncated regardless of the other members.
	cutAt time.Time
}

// DiskReserve returns the free bytes that a disk of a total size needs for flushes and compactions. That is a twentieth
// of the disk, but at least 512 MiB or, on a small disk, a quarter of it.
func DiskReserve(total uint64) uint64 { return max(total/20, min(512<<20, total/4)) }

// logSpace returns the size of the logs of all groups, and up to which size they are kept for other replicas. The limit
// is a third of the space that the state leaves above the reserve, because the state grows at the same time.
func (n *Node) logSpace() (used, limit uint64) {
	used = n.log.Metrics().DiskSpaceUsage()
	free, total, err := n.DiskSpace()
	if err != nil {
		return used, defaultLogLimit
	}

	room := used + free
	return used, (room - min(room, DiskReserve(total))) / 3
}

// lastUnneeded returns the index up to which no other member needs the log.
func (g *Group) lastUnneeded() uint64 {
	members := g.Members()
	peers := g.node.Peers()
	leads := g.IsLeader()

	g.kept.mu.Lock()
	defer g.kept.mu.Unlock()

	last := uint64(math.MaxUint64)
	if g.kept.truncation != truncateUnneeded {
		return last
	}

	for _, m := range members {
		// A member that was absent at the last cut needs a snapshot, and the log only from its return.
		peer := peers[m.Node]
		needsSnapshot := peer.Since.Before(g.kept.cutAt) || time.Since(peer.Since) > maxAbsence
		if m.Server == g.ServerID() || !peer.Connected && needsSnapshot {
			continue
		}

		has := m.Match
		if !leads {
			has = g.kept.reported[m.Server]
		}
		last = min(last, max(has, 1)-1) // raft reads the entry before the first one that it sends
	}
	return last
}

// hasKeptEntries reports whether the log has entries that only other members need.
func (g *Group) hasKeptEntries() bool {
	first, _ := g.logs.bounds()
	return first > 0 && first < g.snapshots.index()
}

// askLogEnds asks the other nodes how far their logs reach, and doesn't wait for the answers. A late answer only delays
// a truncation until the next snapshot.
func (n *Node) askLogEnds(groups []*Group) {
	var followed []GroupID
	for _, g := range groups {
		if !g.IsLeader() {
			followed = append(followed, g.id)
		}
	}
	if len(followed) == 0 {
		return
	}

	for node, peer := range n.Peers() {
		request, _ := jsonFrame(followed) // numbers don't fail
		n.mesh.Send(n.ctx, node, peer.Server, kindStanding, request, true, n.opt.HeartbeatTimeout,
			func(answer []byte, err error) {
				var standings map[GroupID]standing
				if err != nil || json.Unmarshal(answer, &standings) != nil {
					return
				}
				for _, g := range groups {
					g.noteLogEnd(peer.Server, standings[g.id].end())
				}
			})
	}
}

func (g *Group) noteLogEnd(server string, end logEnd) {
	if end.term != g.Term() {
		return // entries of an earlier term may not be in the leader's log
	}

	g.kept.mu.Lock()
	defer g.kept.mu.Unlock()
	g.kept.reported[server] = end.index
}
