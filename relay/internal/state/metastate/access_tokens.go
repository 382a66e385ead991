package metastate

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// AccessToken is the row of an OAuth 2.0 client without a refresh token. It belongs to the webhook that first needed
// it, and a webhook owns at most one. The row can be deleted at any time, because the provider issues another token.
// See relay/internal/deliver/token/DESIGN.md.
type AccessToken struct {
	Token   *relay.Sealed `json:"token,omitempty"`
	Version uint64        `json:"version,omitempty"` // metadata index at which Token was stored
	Holder  string        `json:"holder,omitempty"`  // of the claim; "": no request is in progress
}

// ClaimAccessToken asks for the right to request a client's next token. Claim.Login is the id of the AccessToken.
// Result.ClaimHolder says who has the claim afterwards. That is "" if a newer token is stored.
type ClaimAccessToken struct {
	Claim     relay.RefreshClaim `json:"claim"`
	Webhook   uint32             `json:"webhook"`
	Abandoned string             `json:"abandoned,omitempty"` // a holder whose claim is taken over
}

// FinishAccessToken ends a claim. A Token is stored even without the claim, because it may have revoked the stored one.
type FinishAccessToken struct {
	Claim   relay.RefreshClaim `json:"claim"`
	Webhook uint32             `json:"webhook"`
	Token   *relay.Sealed      `json:"token,omitempty"`
}

// Encode writes the command.
func (c *ClaimAccessToken) Encode() ([]byte, error) { return encodeJSON(kindClaimAccessToken, c) }

// Encode writes the command.
func (f *FinishAccessToken) Encode() ([]byte, error) { return encodeJSON(kindFinishAccessToken, f) }

func keyAccessToken(tenant uint32, id string) []byte {
	return state.KeyByName(tableAccessToken, tenant, id)
}

func keyTokenOwner(webhook uint32) []byte { return state.KeyByOrdinal(tableTokenOwner, webhook) }

// FindAccessToken returns the row of a tenant's client, or nil if there is none.
func FindAccessToken(r state.Reader, tenant uint32, id string) (*AccessToken, error) {
	return getJSON[AccessToken](r, keyAccessToken(tenant, id))
}

func claimAccessToken(w state.Batch, c *ClaimAccessToken) (*Result, error) {
	row, err := ensureAccessToken(w, c.Claim, c.Webhook)
	if err != nil || row.Version > c.Claim.Version {
		return &Result{}, err
	}

	if row.Holder == "" || row.Holder == c.Abandoned {
		row.Holder = c.Claim.Holder
		err = setJSON(w, keyAccessToken(c.Claim.Tenant, c.Claim.Login), row)
	}
	return &Result{ClaimHolder: row.Holder}, err
}

func finishAccessToken(w state.Batch, index uint64, c *FinishAccessToken) (*Result, error) {
	row, err := ensureAccessToken(w, c.Claim, c.Webhook)
	if err != nil {
		return nil, err
	}

	if c.Token != nil {
		row.Token = c.Token
		row.Version = index
	}
	if row.Holder == c.Claim.Holder {
		row.Holder = ""
	}
	return &Result{Urgent: true}, setJSON(w, keyAccessToken(c.Claim.Tenant, c.Claim.Login), row)
}

// ensureAccessToken returns the row of a claim. If there is none, it makes the webhook the owner of an empty row, which
// the caller must write.
func ensureAccessToken(w state.Batch, claim relay.RefreshClaim, webhook uint32) (*AccessToken, error) {
	row, err := FindAccessToken(w, claim.Tenant, claim.Login)
	if row != nil || err != nil {
		return row, err
	}

	owner, err := getJSON[relay.Webhook](w, keyWebhook(claim.Tenant, webhook))
	if err = orNotFound(owner, err, "no such webhook"); err != nil {
		return nil, err
	}
	return &AccessToken{}, cmp.Or(deleteAccessToken(w, owner), setJSON(w, keyTokenOwner(webhook), claim.Login))
}

// deleteAccessToken deletes the row that a webhook owns, if there is one.
func deleteAccessToken(w state.Batch, owner *relay.Webhook) error {
	id, err := getJSON[string](w, keyTokenOwner(owner.Ordinal))
	if id == nil {
		return err
	}
	return cmp.Or(w.Delete(keyAccessToken(owner.Tenant, *id)), w.Delete(keyTokenOwner(owner.Ordinal)))
}

func deleteAllAccessTokens(w state.Batch) error {
	return cmp.Or(
		w.DeleteRange([]byte{tableAccessToken}, []byte{tableAccessToken + 1}),
		w.DeleteRange([]byte{tableTokenOwner}, []byte{tableTokenOwner + 1}),
	)
}
