package retention

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// expireRemains deletes the remains of deleted webhooks whose events have expired.
func (k *Keeper) expireRemains(ctx context.Context) error {
	keptSince, ok := k.Partitions.KeptSince()
	if !ok || !k.Metadata.Leads() {
		return nil
	}

	// Events expire in whole hours, so they can outlast their retention by one.
	command := &metastate.ExpireRemains{Before: keptSince - time.Hour.Milliseconds()}
	for {
		found, err := metastate.HasExpiredRemains(k.Metadata.View(), command.Before)
		if err != nil || !found {
			return err
		}
		if _, err := k.Metadata.Propose(ctx, command); err != nil {
			return err
		}
	}
}
