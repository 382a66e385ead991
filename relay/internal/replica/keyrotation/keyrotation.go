// Package keyrotation replaces the key that encrypts the secrets of webhooks, on all nodes of a running cluster.
//
// A rotation has three steps, and each is complete on every node before the next one begins:
//
//  1. Each node saves the new key, which only decrypts.
//  2. Each node encrypts with the new key, and keeps the old one to decrypt.
//  3. The secrets of all webhooks are encrypted again.
//
// So every node can read what any node writes, also if a rotation stops at any point. The next rotation then uses
// another new key, and encrypts again what the interrupted one has left. Old keys are removed by Finish or by a later
// rotation, once nothing needs them.
//
// The third step also encrypts what older releases have stored in plain text. Migrate takes it after an upgrade.
//
// The Guard keeps a node with other keys from serving.
package keyrotation

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Options configure a Rotator. All are required.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Changes          *metadata.Changes
	// Save writes the content of secret.key to disk and syncs it.
	Save func(content []byte) error
}

// Rotator replaces the keys of the cluster, and those of this node when another node asks for it. It implements
// api.KeyRotation.
type Rotator struct {
	Options
	closing context.Context
	running sync.WaitGroup // Rotate and Finish

	mu sync.Mutex
	// rotation is the one that may change the keys of this node. After reservedUntil, another one may reserve it.
	rotation      string
	reservedUntil time.Time
	replacedAt    time.Time // when another key began to encrypt
}

// New returns the Rotator of a node. When ctx ends, it stops what it does.
func New(ctx context.Context, opt Options) *Rotator { return &Rotator{Options: opt, closing: ctx} }

// Close waits until Rotate and Finish have stopped. The context of New must have ended.
func (r *Rotator) Close() { r.running.Wait() }

// run calls do with a context that also ends when the node stops.
func (r *Rotator) run(ctx context.Context, do func(context.Context) (int, error)) (webhooks int, err error) {
	r.running.Add(1)
	defer r.running.Done()
	if r.closing.Err() != nil {
		return 0, peer.ErrNoLeader
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.closing, cancel)()
	return do(ctx)
}

// keys are the content of secret.key. The first one encrypts.
type keys = [][access.KeySize]byte

// Rotate makes all nodes encrypt with a new key, and encrypts the secrets of all webhooks again. It returns the number
// of these webhooks. If some can't be decrypted, it finishes the others and returns an error that names them.
func (r *Rotator) Rotate(ctx context.Context) (webhooks int, err error) { return r.run(ctx, r.rotate) }

func (r *Rotator) rotate(ctx context.Context) (webhooks int, err error) {
	var fresh [access.KeySize]byte
	rand.Read(fresh[:]) // never fails: see crypto/rand
	err = r.onAllNodes(ctx, func(c *change) error {
		old, _, err := c.needed()
		if err != nil {
			return err
		}
		if err := c.record(ctx, old); err != nil {
			return err
		}
		if err := c.replace(ctx, func(has keys) keys { return distinct(keys{has[0], fresh}, old) }); err != nil {
			return err
		}
		if err := c.record(ctx, distinct(keys{fresh}, old)); err != nil {
			return err
		}
		return c.replace(ctx, func(keys) keys { return distinct(keys{fresh}, old) })
	})
	if err != nil {
		return 0, err
	}

	webhooks, unreadable, err := r.encryptAgain(ctx)
	if err != nil || len(unreadable) == 0 {
		return webhooks, err
	}
	return webhooks, &relay.Error{
		Code: relay.CodeConflict,
		Message: fmt.Sprintf("the nodes use the new key %s, but the rotation is incomplete, "+
			"because some webhooks can't be decrypted (%d in all): %s; %s", r.Keyring.ID(), len(unreadable),
			strings.Join(unreadable[:min(len(unreadable), maxLogged)], ", "), unreadableAdvice),
	}
}

// Finish removes the old keys from all nodes. It returns the number of webhooks that it had to encrypt again.
func (r *Rotator) Finish(ctx context.Context) (webhooks int, err error) { return r.run(ctx, r.finish) }

func (r *Rotator) finish(ctx context.Context) (webhooks int, err error) {
	if webhooks, _, err = r.encryptAgain(ctx); err != nil {
		return 0, err
	}
	return webhooks, r.onAllNodes(ctx, func(c *change) error {
		old, reasons, err := c.needed()
		if err != nil {
			return err
		}
		current := r.Keyring.Keys()[0]
		for _, key := range old {
			if key != current {
				return relay.Conflict("the old key can't be removed yet: " + reasons[access.KeyID(key)])
			}
		}
		if err := c.record(ctx, keys{current}); err != nil {
			return err
		}
		return c.replace(ctx, func(keys) keys { return keys{current} })
	})
}

// needed returns the keys of the nodes that something still needs, with the reason by key id.
func (c *change) needed() (all keys, reasons map[string]string, err error) {
	reasons = map[string]string{}
	responses, err := metastate.ResponseKeys(c.Metadata.View())
	if err != nil {
		return nil, nil, fmt.Errorf("read stored responses: %w", err)
	}
	for id, until := range responses {
		if until > c.Clock.Now().UnixMilli() {
			reasons[id] = "responses to requests with an Idempotency-Key need it until " + relay.FormatTime(until/1000+1)
		}
	}
	err = metastate.Secrets(c.Metadata.View(), func(w *relay.Webhook) {
		for _, id := range w.KeyIDs() {
			reasons[id] = "the webhook " + w.ID + " needs it; repeat the request, and if that fails too, look in the log of this node"
		}
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read webhooks: %w", err)
	}
	for _, has := range c.found {
		for i, key := range has.keys {
			id := access.KeyID(key)
			switch {
			case i == 0:
				reasons[id] = "a rotation was interrupted; rotate the key again"
			case has.recent && reasons[id] == "":
				reasons[id] = "requests that began before the rotation may need it for five minutes; repeat yours after that"
			}
			if reasons[id] != "" {
				all = distinct(all, keys{key})
			}
		}
	}
	return all, reasons, nil
}

// distinct returns the keys of both lists without duplicates.
func distinct[T comparable](first, more []T) []T {
	for _, key := range more {
		if !slices.Contains(first, key) {
			first = append(first, key)
		}
	}
	return first
}
