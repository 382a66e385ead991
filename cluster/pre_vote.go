package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// RequestPreVote implements raft.WithPreVote: raft first asks whether it could win an election. Without that, a node
// that was disconnected would come back with a higher term and depose the leader.
//
// A server refuses while it still believes in the leader. If it then becomes a candidate with a shorter log, as a spare
// does, it is asked again. Otherwise neither could win before the next election timeout.
func (t *transport) RequestPreVote(
	id raft.ServerID, _ raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	t.resetCandidate(args.Term - 1)

	candidacy := t.rivals.watch(id)
	err := t.call(id, args, resp)
	if err != nil || resp.Granted || resp.Term > args.Term {
		return err
	}

	select {
	case end := <-candidacy:
		if end.before(logEnd{args.LastLogTerm, args.LastLogIndex}) {
			return t.call(id, args, resp)
		}
	case <-time.After(2 * t.heartbeat): // raft has asked again by now
	case <-t.ctx.Done():
	}
	return nil
}

// rivals tells a candidate when other servers become candidates too.
type rivals struct {
	watched sync.Map // raft.ServerID -> chan logEnd
}

// watch returns a channel that gets the end of a server's log when that server next asks for a pre-vote.
func (r *rivals) watch(server raft.ServerID) <-chan logEnd {
	candidacy := make(chan logEnd, 1)
	r.watched.Store(server, candidacy)
	return candidacy
}

// note is called with each request for a pre-vote that arrives.
func (r *rivals) note(request *raft.RequestPreVoteRequest) {
	if candidacy, ok := r.watched.LoadAndDelete(raft.ServerID(request.ID)); ok {
		candidacy.(chan logEnd) <- logEnd{request.LastLogTerm, request.LastLogIndex}
	}
}

// resetCandidate makes raft a follower again if it is a candidate and still believes in a leader. Otherwise it would
// never vote for anyone else. This happens if it hears from the leader at the moment when it starts an election.
func (t *transport) resetCandidate(term uint64) {
	leader := []byte(t.hooks.leader())
	if len(leader) == 0 {
		return
	}
	h := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: leader, Addr: leader}
	select {
	case t.consume <- raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: h, Term: term}, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // raft will try again
	}
}
