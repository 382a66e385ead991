package keyrotation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const (
	// writers is how many webhooks are changed at the same time. Their changes share log writes.
	writers = 32
	// maxTries is how often a webhook is tried again because it was changed at the same time, or the leader was lost.
	maxTries = 100
)

// encryptAgain encrypts the secrets of all webhooks with the current key, and returns how many it has changed. Requests
// that began before the rotation may still store values with the previous key, so it looks until nothing is left.
func (r *Rotator) encryptAgain(ctx context.Context) (int, error) {
	var changed atomic.Int64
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
					done, err := r.encrypt(ctx, ordinal)
					if errs[i] = err; done {
						changed.Add(1)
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

// outdated returns the ordinals of the webhooks with a value that is not encrypted with the current key.
func (r *Rotator) outdated() (all []uint32, err error) {
	current := r.Keyring.ID()
	err = state.Webhooks(r.Metadata.View(), func(w *relay.Webhook) {
		if slices.ContainsFunc(w.KeyIDs(), func(id string) bool { return id != current }) {
			all = append(all, w.Ordinal)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read webhooks: %w", err)
	}
	return all, nil
}

// encrypt encrypts the secrets of a webhook again. It reports false if the webhook was deleted or cannot be decrypted.
// It is not a change that a user made, so it is not in the audit log and does not change the time of the last change.
func (r *Rotator) encrypt(ctx context.Context, ordinal uint32) (changed bool, err error) {
	for try := 1; ; try++ {
		w := r.Registry.Webhook(ordinal)
		if w == nil {
			return false, nil
		}
		again, err := w.Reseal(func(field string, s relay.Sealed) (relay.Sealed, error) {
			aad := access.FieldAAD(w.Store, w.ID, field)
			plain, err := r.Keyring.Open(s, aad)
			if err != nil {
				return s, err
			}
			return r.Keyring.Seal(rand.Reader, plain, aad)
		})
		if err != nil {
			r.Logger.Error("failed to encrypt the secrets of a webhook with the new key", "store", r.KeyStore.TenantName(w.Store), "webhook", w.ID, "error", err)
			return false, nil
		}
		if _, err = r.Changes.PutWebhook(ctx, again); err == nil {
			return true, nil
		}
		// Usually someone else has changed or deleted the webhook, or the leader was lost.
		if _, ok := relay.AsError(err); !ok || try == maxTries || ctx.Err() != nil {
			return false, err
		}
		time.Sleep(peer.LeaderRetry)
	}
}
