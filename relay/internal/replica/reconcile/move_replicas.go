package reconcile

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// The leader of a group adapts its members to the plan, one step at a time. A new server is added as a non-voter and
// promoted when it has caught up. Only then may an old one be removed. Each step may fail and can be repeated safely.

// step is the next change of a group's members.
type step struct {
	do     stepKind
	server string
}

type stepKind int

const (
	stepNone stepKind = iota // the members are as planned
	stepWait                 // a server is catching up, or an unreachable one is needed
	stepAdd
	stepVote
	stepRemove
	stepDemote
)

// aliveWithin is how recently a member must have been in contact to count as alive.
const aliveWithin = 3 * time.Second

// nextMemberStep returns the next step towards a group with the given voters and non-voters. All of them are server
// ids, and self is the leader. A server has caught up when it has the log up to index.
func nextMemberStep(members []cluster.Member, self string, voters, others []string, index uint64, now time.Time) step {
	byServer := map[string]*cluster.Member{}
	for i := range members {
		byServer[members[i].Server] = &members[i]
	}
	catchingUp := false // a future voter has no vote yet
	for _, s := range voters {
		switch m := byServer[s]; {
		case m == nil:
			return step{stepAdd, s}
		case !m.Voter && m.Match >= index && now.Sub(m.LastContact) < aliveWithin:
			return step{stepVote, s}
		case !m.Voter:
			catchingUp = true
		}
	}
	for _, s := range others {
		if byServer[s] == nil {
			return step{stepAdd, s}
		}
	}
	wait := catchingUp
	for _, m := range members {
		switch {
		case slices.Contains(voters, m.Server), slices.Contains(others, m.Server) && !m.Voter:
		case catchingUp && m.Voter && !isReplaced(members, m), m.Server == self, !quorumWithout(members, m.Server, now):
			wait = true // The server is still needed. If it is the leader itself, it transfers the leadership first.
		case slices.Contains(others, m.Server):
			return step{stepDemote, m.Server}
		default:
			return step{stepRemove, m.Server}
		}
	}
	if wait {
		return step{do: stepWait}
	}
	return step{}
}

// isReplaced reports whether another server of the same node votes. Then the node's previous disk was lost, and its
// server can be removed without waiting.
func isReplaced(members []cluster.Member, lost cluster.Member) bool {
	return slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Voter && m.Node == lost.Node && m.Server != lost.Server })
}

// quorumWithout reports whether a majority of the remaining voters is alive if a server is removed.
func quorumWithout(members []cluster.Member, server string, now time.Time) bool {
	voters, alive := 0, 0
	for _, m := range members {
		if !m.Voter || m.Server == server {
			continue
		}
		voters++
		if now.Sub(m.LastContact) < aliveWithin {
			alive++
		}
	}
	return alive > voters/2
}

// applyStep applies a membership step.
func applyStep(ctx context.Context, g *cluster.Group, s step) error {
	switch s.do {
	case stepAdd:
		return g.AddNonvoter(ctx, s.server)
	case stepVote:
		return g.AddVoter(ctx, s.server)
	case stepDemote:
		return g.Demote(ctx, s.server)
	case stepRemove:
		return g.Remove(ctx, s.server)
	}
	return nil
}

// servers returns the server ids of nodes. ok is false if one is not known yet.
func (h *host) servers(members []cluster.Member, nodes []string) (servers []string, ok bool) {
	for _, id := range nodes {
		n := h.Metadata.Members.Node(id)
		if n != nil && n.RaftServerID != "" {
			servers = append(servers, n.RaftServerID)
			continue
		}
		i := slices.IndexFunc(members, func(m cluster.Member) bool { return m.Node == id })
		if i < 0 {
			return nil, false
		}
		servers = append(servers, members[i].Server)
	}
	return servers, true
}

// nextStep returns the next membership step of a partition that this node leads.
func (h *host) nextStep(p *partition.Partition, index uint64) step {
	members := p.Raft().Members()
	voters, ok := h.servers(members, p.Placement().Replicas)
	if !ok {
		return step{do: stepWait}
	}
	return nextMemberStep(members, p.Raft().ServerID(), voters, nil, index, time.Now())
}

// memberVersion returns the version of the placement that the partition's members match, or 0 if they don't match yet
// or another node leads.
func (h *host) memberVersion(p *partition.Partition) uint64 {
	version := h.Metadata.Members.Placement().Version
	if !p.Leads() || h.nextStep(p, 0).do != stepNone {
		return 0
	}
	return version
}

// reconcileMembers takes the partition's next membership step.
func (r *Reconciler) reconcileMembers(p *partition.Partition) {
	if !p.Leads() || r.nextStep(p, 0).do == stepNone {
		delete(r.readIndexes, p.ID)
		return
	}
	r.attempt("change the members of a partition", func(ctx context.Context) error { return r.changeMembers(ctx, p) })
}

func (r *Reconciler) changeMembers(ctx context.Context, p *partition.Partition) error {
	index, err := p.Raft().ReadIndex(ctx)
	if err != nil {
		return err
	}
	// Under load, only the fastest replica ever has the newest entry. So a server counts as caught up if it has
	// everything up to the previous step.
	through, again := r.readIndexes[p.ID]
	if r.readIndexes[p.ID] = index; !again {
		through = index
	}
	s := r.nextStep(p, through)
	if s.do > stepWait {
		r.Logger.Info("moving partition", "partition", p.ID, "step", s.do.String(), "server", s.server)
	}
	return applyStep(ctx, p.Raft(), s)
}

func (k stepKind) String() string {
	return [...]string{"none", "wait", "add", "vote", "remove", "demote"}[k]
}

// errReplicaNeeded means that the group still depends on the replica.
var errReplicaNeeded = relay.TryAgain(1, "this replica is needed until another one has caught up")

// serveReleaseReplica removes a server of another node from the partition. The leader removes it again even if it is no
// longer a member, because an earlier removal without a response may not have been committed.
func (h *host) serveReleaseReplica(ctx context.Context, p *partition.Partition, server []byte) ([]byte, error) {
	if !p.Leads() {
		return nil, peer.ErrNoLeader
	}
	members := p.Raft().Members()
	voters, ok := h.servers(members, p.Placement().Replicas)
	if !ok || slices.Contains(voters, string(server)) {
		return nil, errReplicaNeeded
	}
	if s := nextMemberStep(members, p.Raft().ServerID(), voters, nil, 0, time.Now()); s != (step{}) && s != (step{stepRemove, string(server)}) {
		return nil, errReplicaNeeded
	}
	return nil, membershipError(p.Raft().Remove(ctx, string(server)))
}

// membershipError converts the error of a membership change. The next attempt shows whether the change was made.
func membershipError(err error) error {
	if err != nil && !errors.Is(err, cluster.ErrNotLeader) {
		return peer.ErrOutcomeUnknown()
	}
	return peer.APIError(err)
}
