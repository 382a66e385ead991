package jobs

import (
	"context"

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
