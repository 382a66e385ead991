package peer

import (
	"context"
	"errors"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

// ErrNoLeader means that nothing was proposed, because the group has no leader or the node that was asked does not lead
// it.
var ErrNoLeader = relay.TryAgain(1, "this node reaches no leader of the cluster at the moment")

// ErrOutcomeUnknown returns the error for a change that may have been made or not.
func ErrOutcomeUnknown() error {
	return &relay.Error{
		Code:       relay.CodeOutcomeUnknown,
		Message:    "it is not known whether this was accepted; send it again with the same id or Idempotency-Key",
		RetryAfter: 1,
	}
}

// Wait waits for a proposal and returns its error as an API error.
func Wait(ctx context.Context, p *cluster.Proposal) (any, error) {
	select {
	case <-p.Done():
	case <-ctx.Done():
		return nil, ErrOutcomeUnknown()
	}
	result, err := p.Wait()
	return result, APIError(err)
}

// APIError returns the error of a proposal as an API error.
func APIError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, cluster.ErrOverloaded):
		return relay.Overloaded(1, "this node is overloaded")
	case errors.Is(err, cluster.ErrNotLeader):
		return ErrNoLeader
	}
	return ErrOutcomeUnknown()
}

// CodeOf returns the code of an API error, or "".
func CodeOf(err error) string {
	if e, ok := relay.AsError(err); ok {
		return e.Code
	}
	return ""
}
