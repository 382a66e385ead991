package metastate

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// ClaimRefresh asks for the right to use a login's refresh token. Result.ClaimHolder says who has it afterwards. That
// is "" if the login has another version by now.
type ClaimRefresh struct {
	Claim     relay.RefreshClaim `json:"claim"`
	Abandoned string             `json:"abandoned,omitempty"` // a holder whose claim is taken over
}

// FinishRefresh ends a claim, and stores the provider's answer in all webhooks of the login. Without Tokens and
// RefusedAt, the webhooks don't change. Repeating the command has no effect.
type FinishRefresh struct {
	Claim     relay.RefreshClaim `json:"claim"`
	Tokens    *relay.Sealed      `json:"tokens,omitempty"`
	Rotated   bool               `json:"rotated,omitempty"`
	RefusedAt int64              `json:"refused_at,omitempty"`
}

// Encode writes the command.
func (c *ClaimRefresh) Encode() ([]byte, error) { return encodeJSON(kindClaimRefresh, c) }

// Encode writes the command.
func (f *FinishRefresh) Encode() ([]byte, error) { return encodeJSON(kindFinishRefresh, f) }

// loginRow exists as long as a webhook has the login.
type loginRow struct {
	Webhooks []uint32 `json:"webhooks"`
	Holder   string   `json:"holder,omitempty"` // of the claim; "": no refresh is in progress
}

// without returns the login's other webhooks.
func (r *loginRow) without(w *relay.Webhook) []uint32 {
	return slices.DeleteFunc(slices.Clone(r.Webhooks), func(ordinal uint32) bool { return ordinal == w.Ordinal })
}

func keyLogin(id string) []byte { return append([]byte{tableLogin}, id...) }

// FindLogin returns a tenant's login, or nil if no webhook has it.
func FindLogin(r state.Reader, tenant uint32, id string) (*relay.Login, error) {
	_, login, err := loadLogin(r, tenant, id)
	return login, err
}

// loadLogin is FindLogin that also returns the row.
func loadLogin(r state.Reader, tenant uint32, id string) (*loginRow, *relay.Login, error) {
	row, err := getJSON[loginRow](r, keyLogin(id))
	if row == nil {
		return nil, nil, err
	}

	// Outside of a command, the webhook may have changed since the row was read.
	first, err := getJSON[relay.Webhook](r, keyWebhook(tenant, row.Webhooks[0]))
	if first == nil || first.LoginID() != id {
		return nil, nil, err
	}
	return row, first.Auth.Login, nil
}

func claimRefresh(w state.Batch, c *ClaimRefresh) (*Result, error) {
	row, login, err := loadLogin(w, c.Claim.Tenant, c.Claim.Login)
	if login == nil || login.Version != c.Claim.Version {
		return &Result{}, err
	}

	if row.Holder == "" || row.Holder == c.Abandoned {
		row.Holder = c.Claim.Holder
		err = setJSON(w, keyLogin(login.ID), row)
	}
	return &Result{ClaimHolder: row.Holder}, err
}

func finishRefresh(w state.Batch, index uint64, c *FinishRefresh) (*Result, error) {
	row, login, err := loadLogin(w, c.Claim.Tenant, c.Claim.Login)
	if login == nil || login.Version != c.Claim.Version {
		return &Result{}, err
	}

	next := *login
	switch {
	case c.Tokens != nil: // also from a holder who has lost the claim, because these may be the only valid ones
		if err := checkSecretKeys(w, &relay.Webhook{Secret: *c.Tokens}); err != nil {
			return nil, err
		}
		next = relay.Login{ID: login.ID, Version: index, Tokens: c.Tokens, Rotated: c.Rotated}
	case row.Holder != c.Claim.Holder:
		return &Result{}, nil
	case login.RefusedAt == 0:
		next.RefusedAt = c.RefusedAt
	}

	row.Holder = ""
	if err := setJSON(w, keyLogin(login.ID), row); err != nil {
		return nil, err
	}
	if next == *login {
		return &Result{}, nil
	}

	changed, err := copyLogin(w, index, &next, c.Claim.Tenant, row.Webhooks)
	return &Result{Refreshed: changed}, err
}

// copyLogin stores a login in some webhooks, and returns them.
func copyLogin(w state.Batch, index uint64, login *relay.Login, tenant uint32, to []uint32) ([]*relay.Webhook, error) {
	var changed []*relay.Webhook
	for _, ordinal := range to {
		key := keyWebhook(tenant, ordinal)
		webhook, err := getJSON[relay.Webhook](w, key)
		if webhook == nil {
			return nil, cmp.Or(err, codec.ErrMalformed)
		}

		webhook.Auth.Login = login
		webhook.Version = index // so a change that has read the old tokens is refused
		if err := setJSON(w, key, webhook); err != nil {
			return nil, err
		}
		changed = append(changed, webhook)
	}
	return changed, nil
}

// changeLogin keeps all copies of a login equal when a webhook changes. It returns the other webhooks that it changed.
func changeLogin(w state.Batch, index uint64, stored, webhook *relay.Webhook) ([]*relay.Webhook, error) {
	if webhook.LoginID() != stored.LoginID() {
		if err := leaveLogin(w, stored); err != nil {
			return nil, err
		}
		return nil, joinLogin(w, webhook)
	}
	if webhook.NeedsLogin() == stored.NeedsLogin() {
		return nil, nil
	}

	row, err := getJSON[loginRow](w, keyLogin(webhook.LoginID()))
	if row == nil {
		return nil, err
	}
	return copyLogin(w, index, webhook.Auth.Login, webhook.Tenant, row.without(webhook))
}

// joinLogin adds a webhook to its login, if it has one. The webhook gets the tokens that the others have.
func joinLogin(w state.Batch, webhook *relay.Webhook) error {
	id := webhook.LoginID()
	if id == "" {
		return nil
	}

	row, shared, err := loadLogin(w, webhook.Tenant, id)
	switch {
	case err != nil:
		return err
	case shared == nil:
		row = &loginRow{}
	default:
		webhook.Auth.Login = shared
	}

	row.Webhooks = append(row.Webhooks, webhook.Ordinal)
	return setJSON(w, keyLogin(id), row)
}

func leaveLogin(w state.Batch, stored *relay.Webhook) error {
	if stored.LoginID() == "" {
		return nil
	}

	key := keyLogin(stored.LoginID())
	row, err := getJSON[loginRow](w, key)
	if row == nil {
		return err
	}

	row.Webhooks = row.without(stored)
	if len(row.Webhooks) == 0 {
		return w.Delete(key)
	}
	return setJSON(w, key, row)
}
