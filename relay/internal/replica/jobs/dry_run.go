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

var countQuery = query.Define("jobs.count", func(s query.Source, args countArgs) (relay.JobCount, error) {
	ctx, cancel := context.WithTimeout(s.Context(), args.Within)
	defer cancel()

	p := wholePart(s, args.Job)
	n, err := p.count(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return relay.JobCount{Count: n, ByStatus: p.byStatus, TimedOut: true}, nil
	}
	return relay.JobCount{Count: n, ByStatus: p.byStatus}, err
})

// maxCountTime ends a count before its calls to other nodes time out.
const maxCountTime = 20 * time.Second

// CountJob counts the deliveries that a job would start, until the deadline of ctx.
func (j *Jobs) CountJob(ctx context.Context, job *relay.ReplayJob) (sum relay.JobCount, _ error) {
	args := countArgs{job, maxCountTime}
	if deadline, ok := ctx.Deadline(); ok {
		args.Within = min(args.Within, time.Until(deadline))
	}
	results, err := countQuery.Complete(j.ctx, j.events, args) // the partial counts come after the deadline

	for part := range results.Values {
		sum.Count += part.Count
		sum.ByStatus.Add(part.ByStatus)
		sum.TimedOut = sum.TimedOut || part.TimedOut
	}
	return sum, err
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
