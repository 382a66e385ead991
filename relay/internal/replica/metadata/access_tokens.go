package metadata

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	// maxTokenCommands limits a node's commands for access tokens that are in progress. So a user's change never queues
	// behind thousands of them.
	maxTokenCommands = 32
	// tokenCommandTimeout is short because attempts wait for these commands, and can do without them.
	tokenCommandTimeout = 3 * time.Second
)

// Applied returns the index of the last command that this node has applied.
func (l Logins) Applied() uint64 { return l.Group.visibleIndex.Load() }

// LoadAccess returns a metastate.AccessToken as this node knows it. A token that can't be read counts as missing.
func (l Logins) LoadAccess(tenant uint32, client string) (token []byte, version uint64, holder string) {
	if l.Group.ctx.Err() != nil {
		return nil, 0, ""
	}

	id := l.accessID(client)
	row, _ := metastate.FindAccessToken(l.Group.View(), tenant, id)
	if row == nil {
		return nil, 0, ""
	}
	if row.Token != nil {
		token, _ = l.Group.opt.Keyring.Open(*row.Token, accessAAD(tenant, id))
	}
	return token, row.Version, row.Holder
}

// ClaimAccess commits a metastate.ClaimAccessToken.
func (l Logins) ClaimAccess(claim relay.RefreshClaim, webhook uint32, abandoned string) (won bool, err error) {
	claim.Login = l.accessID(claim.Login)
	result, err := l.proposeAccess(&metastate.ClaimAccessToken{Claim: claim, Webhook: webhook, Abandoned: abandoned})
	return err == nil && result.ClaimHolder == claim.Holder, err
}

// FinishAccess commits a metastate.FinishAccessToken.
func (l Logins) FinishAccess(claim relay.RefreshClaim, webhook uint32, token []byte) error {
	claim.Login = l.accessID(claim.Login)
	command := &metastate.FinishAccessToken{Claim: claim, Webhook: webhook}
	if token != nil {
		sealed, err := l.Group.opt.Keyring.Seal(rand.Reader, token, accessAAD(claim.Tenant, claim.Login))
		if err != nil {
			return err
		}
		command.Token = &sealed
	}

	_, err := l.proposeAccess(command)
	return err
}

// proposeAccess commits a command, and waits until this node has applied it.
func (l Logins) proposeAccess(command Command) (*metastate.Result, error) {
	ctx, cancel := context.WithTimeout(l.Group.ctx, tokenCommandTimeout)
	defer cancel()

	select {
	case l.Group.tokenCommands <- struct{}{}:
		defer func() { <-l.Group.tokenCommands }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	result, err := l.Group.Propose(ctx, command)
	if err != nil {
		return nil, err
	}
	return result, l.Group.CatchUp(ctx)
}

// accessID returns the id of a client's row. The hash has a key, so that a backup doesn't help to guess client secrets.
func (l Logins) accessID(client string) string {
	mac := hmac.New(sha256.New, l.Group.opt.Keyring.Keys()[0][:])
	mac.Write([]byte("edgerelay access token\x00" + client))
	return hex.EncodeToString(mac.Sum(nil))
}

func accessAAD(tenant uint32, id string) []byte { return access.FieldAAD(tenant, id, "access_token") }
