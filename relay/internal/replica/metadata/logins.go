package metadata

import (
	"crypto/rand"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Logins stores the OAuth 2.0 tokens of webhooks. It implements token.Logins.
type Logins struct{ Group *Group }

// Load returns a login as this node knows it, or nil if no webhook has it. Tokens whose key was lost count as missing.
func (l Logins) Load(tenant uint32, id string) (login *relay.Login, tokens relay.Tokens, err error) {
	if err := l.Group.ctx.Err(); err != nil {
		return nil, tokens, err
	}

	keyring := l.Group.opt.Keyring
	login, err = metastate.FindLogin(l.Group.View(), tenant, id)
	if login == nil || login.Tokens == nil || !keyring.Has(login.Tokens.KeyID) {
		return login, tokens, err
	}

	plain, err := keyring.Open(*login.Tokens, tokensAAD(tenant))
	if err == nil {
		err = json.Unmarshal(plain, &tokens)
	}
	if err != nil {
		l.Group.opt.Logger.Error("failed to read a refresh token",
			"store", l.Group.opt.KeyStore.TenantName(tenant), "error", err)
	}
	return login, tokens, err
}

// Claim commits a metastate.ClaimRefresh.
func (l Logins) Claim(claim relay.RefreshClaim, abandoned string) (holder string, err error) {
	result, err := l.Group.Propose(l.Group.ctx, &metastate.ClaimRefresh{Claim: claim, Abandoned: abandoned})
	if err != nil {
		return "", err
	}

	if result.ClaimHolder == claim.Holder {
		_ = l.Group.CatchUp(l.Group.ctx) // so that Load shows a refusal that the previous holder has got
	}
	return result.ClaimHolder, nil
}

// Store ends a claim with new tokens.
func (l Logins) Store(claim relay.RefreshClaim, tokens relay.Tokens) error {
	err := l.store(claim, tokens)
	if err != nil {
		l.Group.opt.Logger.Warn("failed to store the tokens of a login; keep this node running, because only it has them",
			"store", l.Group.opt.KeyStore.TenantName(claim.Tenant), "error", err)
	}
	return err
}

func (l Logins) store(claim relay.RefreshClaim, tokens relay.Tokens) error {
	plain, err := json.Marshal(tokens)
	if err != nil {
		return err
	}
	sealed, err := l.Group.opt.Keyring.Seal(rand.Reader, plain, tokensAAD(claim.Tenant))
	if err != nil {
		return err
	}

	command := &metastate.FinishRefresh{Claim: claim, Tokens: &sealed, Rotated: tokens.Refresh != ""}
	_, err = l.Group.Propose(l.Group.ctx, command)
	return err
}

// Release ends a claim without new tokens. If the provider has refused the refresh token, the login's webhooks stop.
func (l Logins) Release(claim relay.RefreshClaim, refused bool) error {
	command := &metastate.FinishRefresh{Claim: claim}
	if refused {
		command.RefusedAt = l.Group.stamp()
	}

	_, err := l.Group.Propose(l.Group.ctx, command)
	return err
}

// Done returns a channel that is closed when the group has stopped.
func (l Logins) Done() <-chan struct{} { return l.Group.ctx.Done() }

func tokensAAD(tenant uint32) []byte { return access.FieldAAD(tenant, "", relay.FieldLoginTokens) }
