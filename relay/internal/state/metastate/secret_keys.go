package metastate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// SecretKeys says which keys belong to the cluster. Every node needs all of them in its secret.key, and encrypts with
// one of them.
type SecretKeys struct {
	IDs     []string `json:"ids"`
	Version uint64   `json:"version"` // 0: no keys are recorded yet
}

// PutSecretKeys records the cluster's keys, if Version is still that of the stored ones or Force is set.
type PutSecretKeys struct {
	IDs     []string `json:"ids"`
	Version uint64   `json:"version"`
	Force   bool     `json:"force,omitempty"`
}

// Encode writes the command.
func (p *PutSecretKeys) Encode() ([]byte, error) { return encodeJSON(kindPutSecretKeys, p) }

var rowSecretKeys = []byte{tableMeta, 'e'}

func putSecretKeys(w state.Batch, c *PutSecretKeys) (*Result, error) {
	stored, err := LoadSecretKeys(w)
	if err != nil {
		return nil, err
	}
	if c.Version != stored.Version && !c.Force {
		return nil, relay.Conflict("the secret key was changed by another request")
	}

	// No token may stay readable with a retired key. The nodes keep the tokens that they have in memory.
	if err := deleteAllAccessTokens(w); err != nil {
		return nil, err
	}
	return &Result{}, setJSON(w, rowSecretKeys, SecretKeys{IDs: c.IDs, Version: stored.Version + 1})
}

// LoadSecretKeys returns the recorded keys of the cluster.
func LoadSecretKeys(r state.Reader) (SecretKeys, error) {
	stored, err := getOrZero[SecretKeys](r, rowSecretKeys)
	return *stored, err
}

// checkSecretKeys refuses a webhook that is encrypted with a key that doesn't belong to the cluster. A stored webhook
// that already needs such a key can still be changed.
func checkSecretKeys(r state.Reader, w *relay.Webhook) error {
	known, err := LoadSecretKeys(r)
	if err != nil || known.Version == 0 {
		return err
	}

	for _, id := range w.KeyIDs() {
		if slices.Contains(known.IDs, id) {
			continue
		}
		stored, err := FindWebhook(r, w.Tenant, w.ID)
		if err != nil {
			return err
		}
		if stored == nil || !slices.Contains(stored.KeyIDs(), id) {
			return relay.TryAgain(1, "the secret.key of this node is not that of the cluster; repeat the request")
		}
	}
	return nil
}

// UnreadableWebhook is a webhook with a secret whose key is missing.
type UnreadableWebhook struct {
	Tenant, ID string
	KeyID      string // of the first missing key
}

// NeededKeys returns the available keys that stored secrets need, and the webhooks that need other keys.
func NeededKeys(r state.Reader, available []string) (needed []string, unreadable []UnreadableWebhook, err error) {
	var tenants []uint32
	hasKey := func(id string) bool { return slices.Contains(available, id) }
	err = LiveSecrets(r, hasKey, func(w *relay.Webhook) {
		missing := ""
		for _, id := range w.KeyIDs() {
			switch {
			case slices.Contains(needed, id):
			case hasKey(id):
				needed = append(needed, id)
			case missing == "":
				missing = id
			}
		}
		if missing != "" {
			unreadable = append(unreadable, UnreadableWebhook{ID: w.ID, KeyID: missing})
			tenants = append(tenants, w.Tenant)
		}
	})
	if err != nil {
		return nil, nil, err
	}

	for i, ordinal := range tenants {
		tenant, err := getJSON[relay.Tenant](r, keyTenant(ordinal))
		if err != nil {
			return nil, nil, err
		}
		unreadable[i].Tenant = relay.DefaultTenant.Name // this tenant has no row until its settings change
		if tenant != nil {
			unreadable[i].Tenant = tenant.Name
		}
	}
	return needed, unreadable, nil
}
