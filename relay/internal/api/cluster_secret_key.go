package api

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/access"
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

func (h clusterHandler) rotateSecretKey() error {
	finish := false
	if err := h.readOptionalFields(func(key string, raw []byte) error {
		if key != "finish" {
			return unknownField(key)
		}
		return readBool(raw, key, &finish)
	}); err != nil {
		return err
	}
	do, target := h.opt.KeyRotation.Rotate, ""
	if finish {
		do, target = h.opt.KeyRotation.Finish, "finish"
	}
	if err := h.opt.Keys.RecordAudit(h.audited(target)); err != nil {
		return err
	}
	webhooks, err := do(context.Background())
	if err != nil {
		return err
	}
	response := secretKeysJSON{KeyID: h.opt.Keyring.ID(), OldKeyIDs: []string{}, Webhooks: webhooks}
	for _, key := range h.opt.Keyring.Keys()[1:] {
		response.OldKeyIDs = append(response.OldKeyIDs, access.KeyID(key))
	}
	return h.succeed(200, response)
}
