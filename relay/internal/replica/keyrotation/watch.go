package keyrotation

import (
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// watchPause is the time between two steps of Watch that have work left, because a step reads all webhooks.
const watchPause = 5 * time.Second

const unreadableAdvice = "set their secrets again, or add the key: see /docs/backups#unreadable-webhooks"

// Watch records the keys of a cluster that has no record yet, and reports webhooks that can't be decrypted. It runs
// until the node stops.
func (g *Guard) Watch() {
	counted := -1 // the version of the record at the last count
	var next time.Time
	for {
		select {
		case <-g.closing.Done():
			return
		case <-g.checked:
		}
		own, recorded, err := g.readKeys()
		if err != nil || time.Now().Before(next) { // check reports the error
			continue
		}

		needsRecord := recorded.Version == 0 || g.isGivenUp(recorded)
		if needsRecord && g.Metadata.CheckLease() == nil {
			if err := g.recordOwn(own, recorded); err != nil {
				g.Logger.Debug("retrying: failed to record the ids of the secret keys", "error", err)
			}
			next = time.Now().Add(watchPause)
		}

		if counted != int(recorded.Version) || g.unreadable.Load() > 0 {
			counted = int(recorded.Version)
			g.countUnreadable()
		}
		if g.unreadable.Load() > 0 {
			next = time.Now().Add(watchPause)
		}
	}
}

// recordOwn records the keys of this node, in place of no record or of one with a lost key.
func (g *Guard) recordOwn(own []string, recorded metastate.SecretKeys) error {
	ctx, cancel := context.WithTimeout(g.closing, callTimeout)
	defer cancel()
	if !g.isGivenUp(recorded) {
		return g.recordFirst(ctx, own)
	}

	_, err := g.Metadata.Propose(ctx, &metastate.PutSecretKeys{IDs: own, Version: recorded.Version})
	return err
}

// countUnreadable counts the webhooks that need a missing key, and logs them if their number has changed.
func (g *Guard) countUnreadable() {
	_, found, err := metastate.NeededKeys(g.Metadata.View(), g.Keyring.IDs())
	if err != nil {
		g.Logger.Warn("failed to check the secrets of webhooks", "error", err)
		return
	}
	// A rotation may have added a key during the scan.
	found = slices.DeleteFunc(found, func(w metastate.UnreadableWebhook) bool { return g.Keyring.Has(w.KeyID) })

	before := g.unreadable.Swap(int64(len(found)))
	if before == int64(len(found)) {
		return
	}
	for _, w := range found[:min(len(found), maxLogged)] {
		g.Logger.Error("a webhook needs a key that secret.key lacks: its deliveries wait",
			"tenant", w.Tenant, "webhook", w.ID, "key", w.KeyID, "advice", unreadableAdvice)
	}
}
