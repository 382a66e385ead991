package partition

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

const (
	// frozenAfter is how long a node may be silent before the next replica is asked.
	frozenAfter = time.Second
	// askAgainAfter is the pause after all replicas of a partition were asked in vain.
	askAgainAfter = 50 * time.Millisecond
)

// queryRound finds a replica of each partition that answers a question.
type queryRound struct {
	question
	partitions  *Partitions
	targets     []*queryTarget
	encodedArgs []byte // nil until another node is asked
	remote      bool   // see query.Coverage
}

// queryTarget is a partition in a queryRound. In each step, one goroutine writes to it.
type queryTarget struct {
	*Partition
	asked  []string // nodes
	answer *answer  // nil: none yet
	// lags is true if the local replica has not caught up quickly. It is asked again after the others.
	lags bool
}

// newQueryRound returns a round for the partitions with the given indexes, or for all if indexes is nil.
func (p *Partitions) newQueryRound(q question, all []*Partition, indexes []int) *queryRound {
	r := &queryRound{question: q, partitions: p}
	for _, partition := range all {
		if indexes == nil || slices.Contains(indexes, partition.Index) {
			r.targets = append(r.targets, &queryTarget{Partition: partition})
		}
	}
	return r
}

// run asks until each partition has answered, or none of its replicas does.
func (r *queryRound) run(ctx context.Context) error {
	deadline := time.Now().Add(min(r.wait, peer.LeaderWait))
	unanswered := func(t *queryTarget) bool { return t.answer == nil && !t.isDropped() }

	for slices.ContainsFunc(r.targets, unanswered) && ctx.Err() == nil {
		if r.partitions.ctx.Err() != nil {
			return peer.ErrNoLeader
		}
		calls, err := r.nextCalls(ctx)
		if err != nil {
			return err
		}

		switch {
		case len(calls) > 0:
			runAll(calls)
		case !time.Now().Before(deadline):
			return nil
		default: // the replicas of a new or moving partition may be about to open
			time.Sleep(askAgainAfter)
			for _, t := range r.targets {
				t.asked = nil
			}
		}
	}
	return nil
}

// nextCalls returns the calls that ask the next replica of each partition without an answer.
func (r *queryRound) nextCalls(ctx context.Context) (calls []func(), err error) {
	self := r.partitions.peers.Self()
	byNode := map[string][]*queryTarget{}
	for _, t := range r.targets {
		current := r.partitions.At(t.Index)
		if t.answer != nil || current == nil {
			continue
		}
		t.Partition = current

		others := t.unasked()
		readsLocally := t.IsCurrent() && !t.lags || t.IsLocal() && len(others) == 0
		switch {
		case readsLocally && !slices.Contains(t.asked, self):
			calls = append(calls, func() { r.askHere(ctx, t, len(others) > 0) })
		case len(others) > 0:
			r.remote = true
			t.asked = append(t.asked, others[0])
			byNode[others[0]] = append(byNode[others[0]], t)
		}
	}

	for node, targets := range byNode {
		calls = append(calls, func() { r.askNode(ctx, node, targets) })
	}
	if len(byNode) > 0 && r.encodedArgs == nil {
		r.encodedArgs, err = query.Encode(r.args)
	}
	return calls, err
}

// askHere sets the answer of the local replica. If the leader is another node and could answer instead, the replica has
// only a short time to catch up.
func (r *queryRound) askHere(ctx context.Context, t *queryTarget, hasOthers bool) {
	self := r.partitions.peers.Self()
	q := r.question

	leader, hasLeader := t.Leader()
	switch {
	case t.lags:
		q.wait = 0 // the others have waited for a leader
	case hasOthers && hasLeader && leader != self && q.wait > frozenAfter:
		waiting, cancel := context.WithTimeout(ctx, frozenAfter)
		defer cancel()
		if t.CatchUp(waiting) != nil {
			t.lags = true
			t.updateLeaderHint(self, &queryReply{Leader: leader})
			return
		}
		q.wait = 0
	}

	t.asked = append(t.asked, self)
	t.answer = t.answerHere(ctx, q)
	if t.answer != nil && t.lags {
		t.answer.stale = true
	}
}

// unasked returns the otherReplicas that were not asked yet.
func (t *queryTarget) unasked() []string {
	return slices.DeleteFunc(t.otherReplicas(), func(node string) bool { return slices.Contains(t.asked, node) })
}

// runAll runs functions at the same time. The first runs on the caller's goroutine, whose stack has already grown.
func runAll(calls []func()) {
	if len(calls) == 0 {
		return
	}

	var running sync.WaitGroup
	for _, call := range calls[1:] {
		running.Go(call)
	}
	calls[0]()
	running.Wait()
}
