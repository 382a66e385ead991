package partition

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// question is a query with its arguments.
type question struct {
	query query.Runner
	args  any
	wait  time.Duration // see query.Scope
}

// answer is what a replica has returned for a question.
type answer struct {
	value  any
	err    error
	stale  bool // the replica may lack the newest entries
	closed bool // the partition accepts no new events
}

// Run implements query.Cluster.
func (p *Partitions) Run(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
	for p.waitActive(ctx) != nil {
		all := p.Started()
		newest := all[len(all)-1]

		round := p.newQueryRound(question{q, args, scope.Wait}, all, scope.Partitions)
		if err := cmp.Or(round.run(ctx), ctx.Err()); err != nil {
			return query.Results[any]{}, err
		}

		// All partitions of a set are closed before the next set becomes active, so any one of them can tell.
		closed := slices.ContainsFunc(round.targets, func(t *queryTarget) bool {
			return t.Set == newest.Set && t.answer != nil && t.answer.closed && !t.answer.stale
		})
		if closed && scope.Partitions == nil && scope.Wait > 0 {
			changed, err := p.followNewerSet(ctx, newest.Set)
			if err != nil {
				return query.Results[any]{}, err
			}
			if changed {
				continue
			}
		}
		return round.results(newest.Index + 1)
	}
	return query.Results[any]{}, peer.ErrNoLeader
}

// followNewerSet reports whether a newer partition set has become active, and waits until this node has opened it.
func (p *Partitions) followNewerSet(ctx context.Context, set uint32) (bool, error) {
	if err := p.meta.CatchUp(ctx); err != nil {
		return false, err
	}
	placed, err := metastate.LoadPlacement(p.meta.View())
	if err != nil || placed.PartitionSet == set {
		return false, err
	}

	if p.waitSet(ctx, placed.PartitionSet) == nil {
		return false, peer.ErrNoLeader
	}
	return true, nil
}

// results returns the answers of a round that has ended. count is query.Coverage.Count.
func (r *queryRound) results(count int) (query.Results[any], error) {
	results := query.Results[any]{Coverage: query.Coverage{Count: count, Remote: r.remote}}
	var missing, stale []string
	for _, t := range r.targets {
		switch a := t.answer; {
		case a == nil && t.isDropped():
		case a == nil:
			results.Missing = append(results.Missing, t.Index)
			missing = append(missing, fmt.Sprint(t.ID))
		case a.err != nil:
			return query.Results[any]{}, a.err
		default:
			results.Parts = append(results.Parts, query.Part[any]{Partition: t.Index, Value: a.value, Stale: a.stale})
			if a.stale {
				stale = append(stale, fmt.Sprint(t.ID))
			}
		}
	}

	warn := func(format string, partitions []string) {
		if len(partitions) > 0 {
			message := fmt.Sprintf(format, strings.Join(partitions, ", "))
			results.Warnings = append(results.Warnings, relay.Warning{Code: "partition_unavailable", Message: message})
		}
	}
	warn("data is missing: no node that holds partition %s can be reached", missing)
	warn("the newest data may be missing: no leader of partition %s can be reached", stale)
	return results, nil
}

// answerHere answers a question from the local replica. It returns nil if the replica is gone.
func (p *Partition) answerHere(ctx context.Context, q question) *answer {
	stale := p.IsBehind()
	if q.wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, q.wait)
		stale = p.CatchUp(waiting) != nil
		cancel()
	}

	if p.ctx.Err() != nil {
		return nil // the node is stopping and must read nothing more
	}
	if !p.IsLocal() {
		return nil // the replica has moved during the wait, so its counts in memory may be outdated
	}

	reader := p.localReader()
	reader.ctx = ctx

	a := answer{stale: stale, closed: p.IsClosed()}
	a.value, a.err = q.query.Run(source{reader, p, ctx}, q.args)
	if errors.Is(a.err, peer.ErrNoLeader) {
		return nil
	}
	return &a
}

// source implements query.Source.
type source struct {
	partitionstate.Finder
	p   *Partition
	ctx context.Context
}

func (s source) Index() int                   { return s.p.Index }
func (s source) Registry() *registry.Registry { return s.p.opt.Registry }
func (s source) Context() context.Context     { return s.ctx }

// Of returns the partition in which a query runs.
func Of(s query.Source) *Partition { return s.(source).p }
