package keyrotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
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
// unreadable names the webhooks that can't be decrypted.
func (r *Rotator) encryptAgain(ctx context.Context) (changed int, unreadable []string, err error) {
	for range maxRounds {
		if err := r.Metadata.CatchUp(ctx); err != nil {
			return 0, nil, err
		}
		outdated, err := r.outdated()
		if err != nil {
			return 0, nil, err
		}

		before := changed
		unreadable = nil
		for some := range slices.Chunk(outdated, writers) {
			done := make([]bool, len(some))
			errs := make([]error, len(some))
			var wg sync.WaitGroup
			for i, o := range some {
				wg.Go(func() { done[i], errs[i] = r.encrypt(ctx, o) })
			}
			wg.Wait()

			for i, err := range errs {
				switch {
				case done[i]:
					changed++
				case errors.Is(err, metadata.ErrUnreadable):
					unreadable = r.noteUnreadable(unreadable, some[i], err)
				case err != nil:
					return 0, nil, err
				}
			}
		}
		if changed == before {
			break
		}
	}
	return changed, unreadable, nil
}

// noteUnreadable appends the name of a webhook to a list, and logs the first ones.
func (r *Rotator) noteUnreadable(names []string, o owner, cause error) []string {
	name := o.id + " of tenant " + r.KeyStore.TenantName(o.tenant)
	if len(names) < maxLogged {
		r.Logger.Error("failed to encrypt the secrets of a webhook with the current key",
			"webhook", name, "error", cause)
	}
	return append(names, name)
}

// owner is a webhook or an inbound endpoint.
type owner struct {
	tenant uint32
	id     string
}

// outdated returns the owners of secrets that are not encrypted with the current key.
func (r *Rotator) outdated() (all []owner, err error) {
	err = metastate.LiveSecrets(r.Metadata.View(), r.Keyring.Has, func(w *relay.Webhook) {
		if r.Metadata.Outdated(w) {
			all = append(all, owner{w.Tenant, w.ID})
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read webhooks: %w", err)
	}
	return all, nil
}

// encrypt encrypts the secrets of an owner again. It reports false if the owner was deleted.
func (r *Rotator) encrypt(ctx context.Context, o owner) (changed bool, err error) {
	for try := 1; ; try++ {
		w := r.Registry.Find(o.tenant, o.id)
		if o.id == relay.CustomerRulesID {
			w = r.Registry.CustomerRules(o.tenant)
		}

		if w != nil {
			err = r.Changes.Reseal(ctx, w)
		} else if e := r.Metadata.Inbound.ByID(o.id); e != nil {
			err = r.Changes.ResealInbound(ctx, e.Inbound)
		} else {
			return false, nil
		}

		if err == nil {
			return true, nil
		}
		if errors.Is(err, metadata.ErrUnreadable) {
			return false, err
		}
		// Usually someone else has changed or deleted the webhook, or the leader was lost.
		if _, ok := relay.AsError(err); !ok || try == maxTries || ctx.Err() != nil {
			return false, err
		}
		time.Sleep(peer.LeaderRetry)
	}
}
