package keyrotation

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

const (
	// reservation is how long a node waits for the next request of a rotation before another rotation may reserve it.
	reservation = time.Minute
	// requestTime is longer than any API request takes. For so long after a rotation, one may store a value that it has
	// encrypted with the previous key.
	requestTime = 5 * time.Minute
)

// request reserves a node for a rotation, and asks for its keys.
type request struct {
	Rotation string        `json:"rotation"`       // a random id
	Reserve  bool          `json:"reserve"`        // set until the rotation has reserved the node
	Keys     *relay.Sealed `json:"keys,omitempty"` // replace the node's keys
	End      bool          `json:"end,omitempty"`  // ends the reservation
}

// response has the keys of a node.
type response struct {
	Keys   relay.Sealed `json:"keys"`
	Recent bool         `json:"recent"` // requests in progress may have encrypted with any of them
	// NoLease means that the node doesn't serve, so its keys may be unchecked.
	NoLease bool `json:"no_lease,omitempty"`
}

// Serve starts to answer the other nodes.
func (r *Rotator) Serve() {
	r.Metadata.Peers.Handle(peer.MethodKeyRotation, func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return r.handle(ctx, body)
	})
}

// handle responds to a node that rotates the key. Keys can only be replaced by the rotation for which this node is
// reserved. Because a rotation has to reserve all nodes first, there is only one at a time. A rotation that was delayed
// can't reserve a node again after another one had it, because the keys that it has read are outdated.
func (r *Rotator) handle(ctx context.Context, body []byte) ([]byte, error) {
	q, err := peer.ReadJSON[request](body)
	if err != nil {
		return nil, err
	}
	if q.Keys != nil { // this node may still have webhooks that need a key that it is about to lose
		if err := r.Metadata.CatchUp(ctx); err != nil {
			return nil, err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	free := r.rotation == "" || !now.Before(r.reservedUntil)
	if r.rotation != q.Rotation && !(free && q.Reserve) {
		return nil, relay.Conflict(
			"the secret key is being replaced by another request; wait a minute, then repeat yours")
	}
	if r.rotation, r.reservedUntil = q.Rotation, now.Add(reservation); q.End {
		r.rotation = ""
	}
	if q.Keys != nil {
		if err := r.replace(*q.Keys); err != nil {
			return nil, err
		}
	}
	sealed, err := r.Keyring.SealKeys(rand.Reader, r.Keyring.Keys())
	return peer.JSON(response{
		Keys:    sealed,
		Recent:  now.Before(r.replacedAt.Add(requestTime)),
		NoLease: r.Metadata.CheckLease() != nil,
	}, err)
}

// replace replaces the keys of this node, first on disk.
func (r *Rotator) replace(sealed relay.Sealed) error {
	next, err := r.Keyring.OpenKeys(sealed)
	if err != nil {
		return err
	}
	return r.setKeys(next)
}

// setKeys saves keys and starts to use them. The caller holds mu.
func (r *Rotator) setKeys(next keys) error {
	if err := r.Save(access.JoinKeys(next)); err != nil {
		return fmt.Errorf("save the keys that encrypt secrets: %w", err)
	}
	before := r.Keyring.ID()
	if err := r.Keyring.Replace(next...); err != nil {
		return err
	}
	if r.Keyring.ID() != before {
		r.replacedAt = time.Now()
	}
	r.Logger.Info("changed the keys that encrypt secrets", "key", r.Keyring.ID(), "old_keys", len(next)-1)
	return nil
}
