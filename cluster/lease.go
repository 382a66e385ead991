package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
)

// leaderLease tracks until when no other leader can have been elected. A follower that answered a heartbeat votes for
// no other candidate until its own election timeout has passed. Answers from a majority therefore give a lease of half
// that time, counted from when the heartbeats were sent. Raft has such a check too, but it runs on the goroutine that
// writes the log and stops while the disk is slow.
type leaderLease struct {
	length    time.Duration
	started   time.Time
	soleVoter atomic.Bool
	// revokedUntil ends a revocation: there is no lease before it. It counts nanoseconds since started, so that changes
	// of the system clock have no effect.
	revokedUntil atomic.Int64
	current      atomic.Pointer[leaseEnd]
	roundTrip    atomic.Int64 // see Group.RoundTrip; it is updated with current

	mu   sync.Mutex
	term uint64
	acks map[raft.ServerID]ack // answers in that term
}

type leaseEnd struct {
	term  uint64
	until time.Time
}

type ack struct {
	sent  time.Time // when the newest successful request was sent
	match uint64    // the follower's log is known to equal the leader's up to here

	roundTrips roundTrips
}

func (l *leaderLease) begin(heartbeatTimeout time.Duration) {
	l.length, l.started = heartbeatTimeout/2, time.Now()
}

// onConfiguration is called with every new configuration of the group.
func (g *Group) onConfiguration(c raft.Configuration) {
	votes, others := false, false
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			votes, others = votes || s.ID == g.transport.server, others || s.ID != g.transport.server
		}
	}
	g.lease.soleVoter.Store(votes && !others && !g.rejoining.Load())
}

// forget discards what is known about a server that is added again, because it may have lost its log.
func (l *leaderLease) forget(server raft.ServerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.acks, server)
}

// LeaseValid reports whether this node leads the group and no other node can. The answer holds for one short step that
// starts immediately. The check costs two atomic loads.
func (g *Group) LeaseValid() bool {
	if !g.IsLeader() {
		return false
	}
	if g.lease.soleVoter.Load() {
		return true
	}
	end := g.lease.current.Load()
	if end == nil || end.term != g.raft.CurrentTerm() {
		return false
	}
	now := time.Now()
	return now.Before(end.until) && now.Sub(g.lease.started) > time.Duration(g.lease.revokedUntil.Load())
}

// revokeLease ends the lease before the leadership is transferred. The chosen successor starts an election without
// waiting for the lease to expire, and may receive the request late.
func (g *Group) revokeLease() {
	g.lease.revokedUntil.Store(int64(time.Since(g.lease.started) + 4*g.node.opt.HeartbeatTimeout))
}

// onAck records a follower's successful answer. It renews the lease once a quarter of it has passed.
func (g *Group) onAck(server raft.ServerID, term uint64, sent time.Time, match uint64) {
	l := &g.lease
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case term < l.term, g.raft == nil:
		return
	case term > l.term:
		l.term, l.acks = term, map[raft.ServerID]ack{}
	}
	a := l.acks[server]
	if sent.After(a.sent) {
		a.sent = sent
	}
	a.match = max(a.match, match)
	if heartbeat := match == 0; heartbeat {
		a.roundTrips.add(time.Since(sent))
	}
	l.acks[server] = a
	if end := l.current.Load(); end != nil && end.term == term && time.Until(end.until) > l.length*3/4 && !l.soleVoter.Load() {
		return
	}

	members := g.raft.GetConfiguration().Configuration()
	if from, ok := l.quorumSince(members, g.transport.server); ok {
		l.roundTrip.Store(int64(l.quorumRoundTrip(members)))
		l.current.Store(&leaseEnd{term, from.Add(l.length)})
		l.soleVoter.Store(false) // the configuration with the other voters may be applied much later
	}
}

// quorumSince returns when the newest heartbeats were sent that a majority of the voters has answered.
func (l *leaderLease) quorumSince(c raft.Configuration, self raft.ServerID) (time.Time, bool) {
	var voters int
	var times []time.Time // of the other voters, newest first
	for _, s := range c.Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		a, ok := l.acks[s.ID]
		if s.ID == self || !ok {
			continue
		}
		at := 0
		for at < len(times) && times[at].After(a.sent) {
			at++
		}
		times = append(times[:at], append([]time.Time{a.sent}, times[at:]...)...)
	}
	needed := voters / 2 // needed for a majority, in addition to this server
	if needed == 0 || len(times) < needed {
		return time.Time{}, false
	}
	return times[needed-1], true
}

// checkSender returns an error if this replica must not follow or elect the sender of a message.
func (g *Group) checkSender(command any) error {
	if err := g.checkGeneration(command); err != nil {
		return err
	}
	if err := g.checkPromises(command); err != nil {
		return err
	}
	return g.checkHistory(command)
}

// hooks returns the callbacks by which the group controls its transport.
func (g *Group) hooks() transportHooks {
	return transportHooks{
		muted:         g.node.disk.err,
		checkOutgoing: g.checkPromises,
		encodeEntry:   g.encodeForPeer,
		checkCommand: func(command any) error {
			if err := g.checkSender(command); err != nil {
				return err
			}
			var candidate logEnd
			transfer := false
			switch c := command.(type) {
			case *raft.RequestVoteRequest:
				candidate, transfer = logEnd{c.LastLogTerm, c.LastLogIndex}, c.LeadershipTransfer
			case *raft.RequestPreVoteRequest:
				candidate = logEnd{c.LastLogTerm, c.LastLogIndex}
			case *raft.TimeoutNowRequest:
				if _, leader := g.raft.LeaderWithID(); leader != raft.ServerID(c.ID) {
					return mux.ErrNotSent // the request is late: the current leader relies on its lease
				}
				return nil
			default:
				return nil
			}
			// Before its restart this replica may have answered a leader that still relies on its lease. Before its
			// removal it may have acknowledged entries that its log no longer has.
			early := !transfer && !g.lease.soleVoter.Load() && time.Since(g.lease.started) < g.lease.length
			if early || candidate.before(g.removedEnd) {
				return mux.ErrNotSent
			}
			return nil
		},
		knownVoter: func() (one raft.ServerID) {
			for _, s := range g.raft.GetConfiguration().Configuration().Servers {
				if s.Suffrage == raft.Voter && (one == "" || s.ID == g.transport.server) {
					one = s.ID
				}
			}
			return one
		},
		isFollower: func(term uint64) bool { return g.raft.State() == raft.Follower && g.raft.CurrentTerm() == term },
		leader: func() raft.ServerID {
			_, id := g.raft.LeaderWithID()
			return id
		},
		revokeLease:    g.revokeLease,
		snapshotEnd:    g.snapshots.installedBase,
		onRefusal:      g.noteRefusal,
		onAck:          g.onAck,
		openSnapshot:   g.openSnapshot,
		onSnapshotSent: func() { g.node.snapshotsSent.Add(1) },
	}
}
