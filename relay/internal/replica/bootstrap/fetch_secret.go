package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
)

// FetchSecret returns the content of a member's secret.key, on the same conditions as for a node that joins. With TLS,
// this node proves that it has the join token. Without TLS, it reads the file in the member's directory with readDir.
func (b *Bootstrapper) FetchSecret(
	ctx context.Context, node string, readDir func(string) ([]byte, error),
) ([]byte, error) {
	request, err := json.Marshal(b.ownHello())
	if err != nil {
		return nil, err
	}
	response, err := b.opt.Node.Call(ctx, node, MethodHello, request)
	if err != nil {
		return nil, err
	}

	member, err := decode[hello](response)
	switch {
	case err != nil:
		return nil, err
	case !b.checkToken(member.Member, member.Token):
		return nil, errors.New(tokenMismatch)
	case !b.opt.Authenticated:
		return readDir(member.Dir)
	case len(member.Secret) == 0:
		return nil, errors.New("it has another join token")
	}
	return member.Secret, nil
}

// isMember reports whether a node with this disk is in the record, or has joined since. The caller holds mu.
func (b *Bootstrapper) isMember(m Member) bool {
	if b.record.includes(m) {
		return true
	}
	if b.joiner == nil || !b.opt.Authenticated {
		return false
	}
	current := Record{Members: b.joiner.Members()}
	return current.includes(m)
}
