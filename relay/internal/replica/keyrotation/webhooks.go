package keyrotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const (
	// writers is how many webhooks are changed at the same time. Their changes share log writes.
	writers = 32
	// maxTries is how often a webhook is tried again because it was changed at the same time, or the leader was lost.
	maxTries = 100
	// maxLogged is how many webhooks are logged that cannot be decrypted. With a wrong secret.key, none can be.
	maxLogged = 10
)

// encryptAgain encrypts the secrets of all webhooks with the current key, and returns how many it has changed. Requests
// that began before the rotation may still store values with the previous key, so it looks until nothing is left.
func (r *Rotator) encryptAgain(ctx context.Context) (int, error) {
	var changed, unreadable atomic.Int64
	for range maxRounds {
		if err := r.Metadata.CatchUp(ctx); err != nil {
			return 0, err
		}
		outdated, err := r.outdated()
		if err != nil {
			return 0, err
		}
		before := changed.Load()
		for some := range slices.Chunk(outdated, writers) {
			errs := make([]error, len(some))
			var wg sync.WaitGroup
			for i, ordinal := range some {
				wg.Go(func() {
					switch done, err := r.encrypt(ctx, ordinal); {
					case done:
						changed.Add(1)
					case !errors.Is(err, metadata.ErrUnreadable):
						errs[i] = err
					case unreadable.Add(1) <= maxLogged:
						r.Logger.Error("failed to encrypt the secrets of a webhook with the current key", "error", err)
					}
				})
			}
			wg.Wait()
			if err := errors.Join(errs...); err != nil {
				return 0, err
			}
		}
		if changed.Load() == before {
			break
		}
	}
	return int(changed.Load()), nil
}

// outdated returns the ordinals of the webhooks with a secret that is not encrypted with the current key.
func (r *Rotator) outdated() (all []uint32, err error) {
	err = state.Secrets(r.Metadata.View(), func(w *relay.Webhook) {
		if r.Metadata.Outdated(w) {
			all = append(all, w.Ordinal)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read webhooks: %w", err)
	}
	return all, nil
}

// encrypt encrypts the secrets of a webhook again. It reports false if the webhook was deleted.
func (r *Rotator) encrypt(ctx context.Context, ordinal uint32) (changed bool, err error) {
	for try := 1; ; try++ {
		w := r.Registry.Webhook(ordinal)
		if w == nil {
			return false, nil
		}
		if err = r.Changes.Reseal(ctx, w); err == nil {
			return true, nil
		}
		if errors.Is(err, metadata.ErrUnreadable) {
			return false, fmt.Errorf("webhook %s of tenant %s: %w", w.ID, r.KeyStore.TenantName(w.Store), err)
		}
		// Usually someone else has changed or deleted the webhook, or the leader was lost.
		if _, ok := relay.AsError(err); !ok || try == maxTries || ctx.Err() != nil {
			return false, err
		}
		time.Sleep(peer.LeaderRetry)
	}
}
