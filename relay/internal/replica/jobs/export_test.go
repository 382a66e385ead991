package jobs

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
)

// Rounds returns a function that takes one step of every job in a partition, as Run does again and again.
func (j *Jobs) Rounds(p *partition.Partition) func(context.Context) error {
	w := worker{jobs: j, p: p, parts: map[uint64]*part{}}
	return func(ctx context.Context) error {
		_, err := w.runOnce(ctx)
		return err
	}
}

// Advance takes one step of a job, without reading the job again.
func (j *Jobs) Advance(ctx context.Context, p *partition.Partition, job *relay.ReplayJob) error {
	w := worker{jobs: j, p: p, parts: map[uint64]*part{}}
	_, err := w.advance(ctx, job)
	return err
}
