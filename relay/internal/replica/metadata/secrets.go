package metadata

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// seal returns a webhook in the form in which it is stored. stored is the webhook before the change, or nil.
func (g *Group) seal(w, stored *relay.Webhook) (_ *relay.Webhook, err error) {
	keyring := g.opt.Keyring
	sealed := w.CloneSecrets()
	if stored != nil && stored.URL != w.URL {
		sealed.SealedURL = nil // the new URL replaces one that could not be decrypted
	}
	// What a wrong secret.key encrypts would be lost when the right one is back.
	if w.Secret.KeyID == "" || keyring.Has(w.Secret.KeyID) {
		if sealed, err = keyring.SealMasked(rand.Reader, sealed); err != nil {
			return nil, err
		}
	}
	// The state machine compares ciphertexts, and would give a new one a new revision.
	if stored != nil && slices.EqualFunc(keyring.OpenMasked(stored).Plugins, w.Plugins, metastate.SameChainEntry) {
		sealed.Plugins = stored.Plugins
	}
	return sealed, nil
}

// open returns a stored webhook in the form that it has in memory. The caller holds applying.
func (g *Group) open(stored *relay.Webhook) *relay.Webhook {
	if access.HasPlainSecrets(stored) {
		g.notePlainText()
	}
	return g.inMemory(stored)
}

// inMemory decrypts a stored webhook's masked secrets. If 0.6.0 or older has switched the webhook off, the result is
// simply not active. The next change stores it in that form, which these releases understand too.
func (g *Group) inMemory(stored *relay.Webhook) *relay.Webhook {
	w := g.opt.Keyring.OpenMasked(stored)
	if w.DisabledReason == "" {
		return w
	}

	off := *w
	off.Active = false
	off.DisabledReason = ""
	off.DisabledAt = 0
	return &off
}

// DecryptAgain reloads the in-memory copies, after the node has got keys that it lacked.
func (g *Group) DecryptAgain() error { return (*machine)(g).OnRestored() }

// openChain is open for a chain of a webhook.
func (g *Group) openChain(w *relay.Webhook, stored *relay.Chain) *relay.Chain {
	c := *stored
	c.Plugins = g.open(secretsOf(w, stored)).Plugins
	return &c
}

// secretsOf returns a webhook whose only secrets are those of one of its chains.
func secretsOf(w *relay.Webhook, c *relay.Chain) *relay.Webhook {
	return &relay.Webhook{Tenant: w.Tenant, ID: w.ID, Plugins: c.Plugins}
}

// ErrUnreadable means that a stored secret cannot be decrypted with the keys of this node.
var ErrUnreadable = errors.New("a secret cannot be decrypted")

// Reseal encrypts all secrets of a webhook with the current key, including those of its older chains. It is not a
// change that a user made, so it is not in the audit log and does not change the time of the last change.
func (c *Changes) Reseal(ctx context.Context, w *relay.Webhook) error {
	again, err := c.reseal(w)
	if err != nil {
		return err
	}
	if _, err := c.PutWebhook(ctx, again); err != nil {
		return err
	}
	chains, err := metastate.ChainsOf(c.group.View(), w.Ordinal)
	if err != nil {
		return fmt.Errorf("read chains: %w", err)
	}
	for _, chain := range chains {
		secrets := secretsOf(w, chain)
		if !c.group.Outdated(secrets) {
			continue
		}
		secrets, err = c.reseal(secrets)
		if errors.Is(err, ErrUnreadable) {
			continue // an earlier chain with a lost key: see metastate.LiveSecrets
		}
		if err != nil {
			return err
		}
		if secrets, err = c.group.opt.Keyring.SealMasked(rand.Reader, secrets); err != nil {
			return err
		}
		command := metastate.ResealChain{Tenant: w.Tenant, Webhook: w.Ordinal, Revision: chain.Revision, Plugins: secrets.Plugins}
		if _, err := c.group.Propose(ctx, &command); err != nil {
			return err
		}
	}
	return nil
}

// reseal returns a copy of a webhook whose encrypted values are encrypted with the current key.
func (c *Changes) reseal(w *relay.Webhook) (*relay.Webhook, error) {
	keyring := c.group.opt.Keyring
	return w.Reseal(func(field string, s relay.Sealed) (relay.Sealed, error) {
		aad := access.FieldAAD(w.Tenant, w.ID, field)
		plain, err := keyring.Open(s, aad)
		if err != nil {
			return s, fmt.Errorf("%w: %w", ErrUnreadable, err)
		}
		return keyring.Seal(rand.Reader, plain, aad)
	})
}

// Outdated reports whether Reseal has work to do for a stored webhook: a secret has an old key, or is plain text.
func (g *Group) Outdated(stored *relay.Webhook) bool {
	current := g.opt.Keyring.ID()
	return slices.ContainsFunc(stored.KeyIDs(), func(id string) bool { return id != current }) ||
		access.HasPlainSecrets(stored)
}
