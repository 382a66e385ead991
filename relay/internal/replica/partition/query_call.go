package partition

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// queryCall asks a node to run a query in some of its replicas. The response has a *queryReply for each, which is nil
// if the node has no such replica, or one that is behind its leader.
type queryCall struct {
	Name       string
	Args       []byte
	Partitions []int
	Wait       time.Duration
}

// queryReply is an answer on its way between nodes.
type queryReply struct {
	Value         []byte
	Error         string
	Stale, Closed bool
	Leader        string // "": unknown
}

// askNode sets the answers that a node gives for some partitions.
func (r *queryRound) askNode(ctx context.Context, node string, targets []*queryTarget) {
	replies, err := r.callNode(ctx, node, targets)
	if ctx.Err() != nil {
		return
	}
	if err != nil || len(replies) != len(targets) {
		r.partitions.opt.Logger.Debug("a node did not answer a query", "node", node, "error", err)
		replies = make([]*queryReply, len(targets))
	}

	for i, t := range targets {
		reply := replies[i]
		t.updateLeaderHint(node, reply)
		if reply == nil {
			continue
		}

		t.answer = &answer{stale: reply.Stale, closed: reply.Closed}
		if reply.Error != "" {
			t.answer.err = fmt.Errorf("read partition %d on node %s: %s", t.ID, node, reply.Error)
		} else {
			t.answer.value, t.answer.err = r.query.DecodeResult(reply.Value)
		}
	}
}

func (r *queryRound) callNode(ctx context.Context, node string, targets []*queryTarget) ([]*queryReply, error) {
	call := queryCall{Name: r.query.Name(), Args: r.encodedArgs, Wait: r.wait}
	silence := frozenAfter
	for _, t := range targets {
		call.Partitions = append(call.Partitions, t.Index)
		if len(t.unasked()) == 0 {
			silence = peer.ReadTimeout // a slow answer is better than none
		}
	}

	request, err := query.Encode(call)
	if err != nil {
		return nil, err
	}
	response, err := r.partitions.peers.CallLong(ctx, node, peer.MethodQuery, request, silence)
	if err != nil {
		return nil, err
	}
	return query.Decode[[]*queryReply](response)
}

// updateLeaderHint chooses the node for the next call. reply is nil if node has not answered.
func (t *queryTarget) updateLeaderHint(node string, reply *queryReply) {
	replicas := t.Placement().Replicas
	next := max(0, slices.Index(replicas, node))
	switch {
	case reply == nil:
		next++
	case slices.Contains(replicas, reply.Leader) && !slices.Contains(t.asked, reply.Leader):
		next = slices.Index(replicas, reply.Leader)
	}
	t.leaderHint.Store(uint32(next))
}

// serveQuery answers a queryCall.
func (p *Partitions) serveQuery(ctx context.Context, request []byte) ([]byte, error) {
	call, err := query.Decode[queryCall](request)
	if err != nil {
		return nil, err
	}
	q := question{query: query.Named(call.Name), wait: call.Wait}
	if q.query == nil {
		return nil, fmt.Errorf("unknown query %q", call.Name)
	}
	q.args, err = q.query.DecodeArgs(call.Args)
	if err != nil {
		return nil, err
	}

	replies := make([]*queryReply, len(call.Partitions))
	var calls []func()
	for i, index := range call.Partitions {
		if partition := p.At(index); partition != nil && partition.IsLocal() {
			calls = append(calls, func() { replies[i] = partition.reply(ctx, q) })
		}
	}
	runAll(calls)
	return query.Encode(replies)
}

// reply is answerHere for another node.
func (p *Partition) reply(ctx context.Context, q question) *queryReply {
	_, hasLeader := p.Leader()
	if hasLeader && p.IsBehind() {
		return nil // the caller asks the next replica
	}

	// The previous step of the request may have run on a replica that applies entries sooner than this one.
	if q.wait == 0 && hasLeader {
		q.wait = peer.LeaderWait
	}

	a := p.answerHere(ctx, q)
	if a == nil {
		return nil
	}

	reply := &queryReply{Stale: a.stale, Closed: a.closed}
	reply.Leader, _ = p.Leader()
	if a.err == nil {
		reply.Value, a.err = query.Encode(a.value)
	}
	if a.err != nil {
		reply.Error = a.err.Error()
	}
	return reply
}
