package jobs

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

type countArgs struct {
	Job    *relay.ReplayJob
	Within time.Duration
}

type countResult struct {
	Count    int
	TimedOut bool
}

var countQuery = query.Define("jobs.count", func(s query.Source, args countArgs) (countResult, error) {
	ctx, cancel := context.WithTimeout(s.Context(), args.Within)
	defer cancel()

	n, err := wholePart(s, args.Job).count(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return countResult{n, true}, nil
	}
	return countResult{Count: n}, err
})

// maxCountTime ends a count before its calls to other nodes time out.
const maxCountTime = 20 * time.Second

// CountJob counts the deliveries that a job would start. complete is false if the deadline of ctx came first.
func (j *Jobs) CountJob(ctx context.Context, job *relay.ReplayJob) (count int, complete bool, err error) {
	args := countArgs{job, maxCountTime}
	if deadline, ok := ctx.Deadline(); ok {
		args.Within = min(args.Within, time.Until(deadline))
	}
	results, err := countQuery.Complete(j.ctx, j.events, args) // the partial counts come after the deadline

	complete = err == nil
	for part := range results.Values {
		count += part.Count
		complete = complete && !part.TimedOut
	}
	return count, complete, err
}

type failuresArgs struct {
	Job      *relay.ReplayJob
	Webhooks []uint32 // ascending
}

var failuresQuery = query.Define("jobs.failures", func(s query.Source, args failuresArgs) (map[uint32]int, error) {
	return wholePart(s, args.Job).countByWebhook(args.Webhooks)
})

// wholePart returns the part of a job that has not begun, with everything that is stored now.
func wholePart(s query.Source, job *relay.ReplayJob) *part {
	row := &partitionstate.JobProgressRow{Bound: math.MaxUint64, Last: math.MaxUint64}
	return newPart(s.Registry(), partition.Of(s), job, row)
}
