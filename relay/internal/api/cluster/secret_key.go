package cluster

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// KeyRotation replaces the key that encrypts the secrets of webhooks. keyrotation.Rotator implements it.
type KeyRotation interface {
	// Rotate makes all nodes use a new key, and keep the old one to decrypt. It returns the number of webhooks whose
	// secrets it has encrypted again.
	Rotate(ctx context.Context) (webhooks int, err error)
	// Finish removes the old keys.
	Finish(ctx context.Context) (webhooks int, err error)
}

type secretKeysJSON struct {
	KeyID     string   `json:"key_id"`
	OldKeyIDs []string `json:"old_key_ids"` // keys that only decrypt
	Webhooks  int      `json:"webhooks"`
}

// RotateSecretKey serves POST /api/cluster/rotate-secret-key.
func (h Handler) RotateSecretKey() error {
	finish := false
	if err := h.ReadOptionalFields(decode.OnlyBool("finish", &finish)); err != nil {
		return err
	}
	do, target := h.KeyRotation.Rotate, ""
	if finish {
		do, target = h.KeyRotation.Finish, "finish"
	}
	if err := h.RecordAudit(target); err != nil {
		return err
	}
	webhooks, err := do(context.Background())
	if err != nil {
		return err
	}
	response := secretKeysJSON{KeyID: h.Node.Keyring.ID(), OldKeyIDs: []string{}, Webhooks: webhooks}
	for _, key := range h.Node.Keyring.Keys()[1:] {
		response.OldKeyIDs = append(response.OldKeyIDs, access.KeyID(key))
	}
	return h.Succeed(200, response)
}
