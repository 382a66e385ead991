package keyrotation

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

// The time between two steps of a migration. It grows, because a step reads all webhooks.
const (
	firstPause = 250 * time.Millisecond
	maxPause   = time.Minute
)

// Migrate encrypts the URLs and plugin configs that were stored in plain text because some node ran an older release,
// and removes the plain text from the files of this node. It runs until the node stops.
func (r *Rotator) Migrate() {
	for {
		select {
		case <-r.closing.Done():
			return
		case <-r.Metadata.PlainTextFound():
			r.migrate(r.closing)
		}
	}
}

// migrate returns when the plain text is gone, or when ctx ends.
func (r *Rotator) migrate(ctx context.Context) {
	for pause := firstPause; ; {
		if !sleep.For(ctx, pause) {
			return
		}
		if r.Metadata.CheckLease() != nil {
			continue
		}
		done, err := r.migrateOnce(ctx)
		if done {
			return
		}
		if err != nil && ctx.Err() == nil {
			r.Logger.Warn("failed to encrypt URLs and plugin configs that are stored in plain text", "error", err)
		}
		pause = min(2*pause, maxPause)
	}
}

func (r *Rotator) migrateOnce(ctx context.Context) (done bool, err error) {
	if r.Metadata.Leads() {
		_, _, err = r.encryptAgain(ctx)
	} else {
		err = r.Metadata.CatchUp(ctx)
	}
	if err != nil {
		return false, err
	}
	return r.Metadata.PurgePlainText(ctx)
}
