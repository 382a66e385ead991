// Package query runs functions on the nodes that hold the partitions, and collects their results. DESIGN.md explains why.
package query

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Cluster runs queries. partition.Partitions implements it.
type Cluster interface {
	Run(ctx context.Context, q Runner, args any, scope Scope) (Results[any], error)
}

// Source is the partition in which a query runs. Package partition implements it.
type Source interface {
	state.Reader
	// Index returns the partition's position among all that ever existed.
	Index() int
	Registry() *registry.Registry
	// Context ends when nobody waits for the result any more.
	Context() context.Context
}

// Scope says where a query runs, and how current its data is.
type Scope struct {
	// Partitions has indexes. nil means all partitions that have accepted events.
	Partitions []int
	// Wait is how long a replica may take to get everything that was committed before the call. With 0, it may lack the
	// newest entries without a warning, which suits the later steps of a request.
	Wait time.Duration
}

// FullWait is the Scope.Wait that outlasts the election of a leader.
const FullWait = 5 * time.Second

// Results has the results of the partitions. Parts and Missing leave out dropped partitions.
type Results[R any] struct {
	Parts []Part[R] // ascending by partition
	Coverage
}

// Part is the result of one partition.
type Part[R any] struct {
	Partition int
	Value     R
	Stale     bool // the replica may lack the newest entries
}

// Coverage says which partitions a query has reached.
type Coverage struct {
	Count    int             // of all partitions that ever accepted events, whatever the scope
	Missing  []int           // partitions of which no replica has answered
	Warnings []relay.Warning // about missing and stale partitions
	Remote   bool            // other nodes were asked
}

// Values yields the results of the partitions.
func (r Results[R]) Values(yield func(R) bool) {
	for _, part := range r.Parts {
		if !yield(part.Value) {
			return
		}
	}
}

// ErrIncomplete means that the newest data of a partition can't be read.
var ErrIncomplete = relay.TryAgain(1, "this node reaches no leader for a partition of the data at the moment")

// Query is a function of a partition with the arguments A and the result R. Define creates it.
type Query[A, R any] struct {
	name string
	run  func(Source, A) (R, error)
}

// All runs the query on the current data of all partitions. It prefers a partial result with warnings to an error.
func (q *Query[A, R]) All(ctx context.Context, c Cluster, args A) (Results[R], error) {
	return q.In(ctx, c, args, Scope{Wait: FullWait})
}

// Complete is like All, but returns ErrIncomplete instead of warnings.
func (q *Query[A, R]) Complete(ctx context.Context, c Cluster, args A) (Results[R], error) {
	results, err := q.All(ctx, c, args)
	if err == nil && len(results.Warnings) > 0 {
		return Results[R]{}, ErrIncomplete
	}
	return results, err
}

// In runs the query in a scope. After an error, the results are empty.
func (q *Query[A, R]) In(ctx context.Context, c Cluster, args A, scope Scope) (Results[R], error) {
	untyped, err := c.Run(ctx, q, args, scope)
	if err != nil {
		return Results[R]{}, err
	}

	results := Results[R]{Coverage: untyped.Coverage}
	for _, part := range untyped.Parts {
		results.Parts = append(results.Parts, Part[R]{part.Partition, part.Value.(R), part.Stale})
	}
	return results, nil
}
