package retention

import (
	"context"
	"maps"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// deletedFailures counts the failures and unsent events that this node has deleted since its start, by reason.
type deletedFailures struct {
	mu       sync.Mutex
	byReason map[string]int
}

// DeletedFailures returns how many open failures and unsent events this node has deleted, by reason.
func (k *Keeper) DeletedFailures() map[string]int {
	k.deleted.mu.Lock()
	defer k.deleted.mu.Unlock()
	all := map[string]int{relay.DeletedForSpace: 0, relay.DeletedByAge: 0, relay.DeletedWithWebhook: 0}
	maps.Copy(all, k.deleted.byReason)
	return all
}

// maxLoggedWebhooks is how many webhooks a log line about deleted failures names.
const maxLoggedWebhooks = 10

// deleteFailures commits a command that may delete failures. Their events will never arrive, so it reports them in the
// log, in the metrics and in the metadata group. It has its own timeout, so that the end of a round loses no report.
func (k *Keeper) deleteFailures(p *partition.Partition, reason string, command []byte) (*partitionstate.Result, error) {
	ctx, cancel := context.WithTimeout(k.ctx, retainEvery)
	defer cancel()

	result, err := p.Propose(ctx, command)
	if err != nil || result.Dropped == 0 {
		return result, err
	}
	var webhooks []string
	for ordinal, change := range result.Failed {
		if w := k.Registry.Webhook(ordinal); w != nil && change < 0 && len(webhooks) < maxLoggedWebhooks {
			webhooks = append(webhooks, w.ID)
		}
	}
	k.Logger.Warn("deleted failed deliveries that were never replayed",
		"reason", reason, "deliveries", result.Dropped, "partition", p.ID, "webhooks", webhooks)
	k.countDeleted(reason, result.Dropped)
	return result, nil
}

// reportDeletedUnsent reports deleted unsent events like deleted failures, until the node stops.
func (k *Keeper) reportDeletedUnsent() {
	for {
		select {
		case <-k.ctx.Done():
			return
		case deleted := <-k.Partitions.DeletedUnsent():
			var count int
			var webhooks []string
			for ordinal, n := range deleted.ByWebhook {
				count += n
				if w := k.Registry.Webhook(ordinal); w != nil && len(webhooks) < maxLoggedWebhooks {
					webhooks = append(webhooks, w.ID)
				}
			}

			k.Logger.Warn("deleted unsent events that were never resent",
				"reason", deleted.Reason, "deliveries", count, "webhooks", webhooks)
			k.countDeleted(deleted.Reason, count)
		}
	}
}

// countDeleted adds deliveries that will never arrive to the metrics and to the metadata group.
func (k *Keeper) countDeleted(reason string, count int) {
	k.deleted.mu.Lock()
	k.deleted.byReason[reason] += count
	k.deleted.mu.Unlock()

	note := &metastate.NoteDeletedFailures{Stamp: k.stamp(), Reason: reason, Count: count}
	err := k.withTimeout(func(ctx context.Context) error {
		_, err := k.Metadata.Propose(ctx, note)
		return err
	})
	if err != nil {
		k.Logger.Warn("failed to record deleted failures for edgerelay doctor", "error", err)
	}
}
