package bootstrap

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// joinRequest asks a member to add a node. Without TLS, Proof shows that the node has the secret key.
type joinRequest struct {
	Member
	Token []byte `json:"token,omitempty"` // as in hello
	Proof []byte `json:"proof,omitempty"`
}

// joinResponse is the response to a joinRequest.
type joinResponse struct {
	Record *Record `json:"founding,omitempty"`
	Secret []byte  `json:"secret,omitempty"` // only with TLS
	// Sealed has the content of secret.key without TLS, encrypted with the key that the node has proved to have.
	Sealed  *relay.Sealed `json:"sealed,omitempty"`
	Refused *relay.Error  `json:"refused,omitempty"`
}

// JoinTimeout is how long a node waits until it has been added. It is longer than a metadata lease, because the change
// has to apply on every node.
const JoinTimeout = 6 * time.Second

// ServeJoins starts to add nodes to the running cluster.
func (b *Bootstrapper) ServeJoins(c Joiner) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.joiner = c
}

// admit adds a node and returns what it needs to start.
func (b *Bootstrapper) admit(ctx context.Context, caller *joinRequest) (*joinResponse, error) {
	b.mu.Lock()
	f, secret, c := b.record, b.secret, b.joiner
	b.mu.Unlock()
	if f == nil || c == nil {
		return nil, errors.New("this node cannot add other nodes yet")
	}
	if !b.checkToken(caller.Member, caller.Token) {
		return &joinResponse{Refused: &relay.Error{Code: relay.CodeForbidden, Message: tokenMismatch}}, nil
	}
	proven := provenKey(caller, f.Cluster, secret)
	if !b.opt.Authenticated && proven == nil {
		return &joinResponse{Refused: &relay.Error{
			Code:    relay.CodeForbidden,
			Message: "the secret.key in its data directory belongs to another cluster, or its key was replaced; start it with an empty data directory",
		}}, nil
	}
	if err := c.AddNode(ctx, caller.Member); err != nil {
		if e, ok := relay.AsError(err); ok && e.RetryAfter == 0 {
			return &joinResponse{Refused: e}, nil
		}
		return nil, err
	}
	// The secret key may have been replaced before the node was a member, and then nobody else sends it the new one.
	secret, err := b.currentSecret(f)
	if err != nil {
		return nil, err
	}
	response := &joinResponse{Record: &Record{
		Format:     2,
		Cluster:    f.Cluster,
		Partitions: f.Partitions,
		Members:    c.Members(),
		Origin:     f.Origin,
	}}
	if b.opt.Authenticated {
		response.Secret = secret
		return response, nil
	}
	sealed, err := proven.SealKeys(rand.Reader, access.SplitKeys(secret))
	response.Sealed = &sealed
	return response, err
}

// currentSecret returns the content of secret.key. A cluster of one node has not stored its record yet, so that is
// saved first.
func (b *Bootstrapper) currentSecret(f *Record) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(f.Members) == 1 {
		if err := b.opt.Save(f, b.secret); err != nil {
			return nil, fmt.Errorf("save the cluster record: %w", err)
		}
	}
	return b.secret, nil
}

// provenKey returns a keyring with the key that a node has proved to have, or nil if it has none of the cluster's keys.
func provenKey(caller *joinRequest, cluster string, secret []byte) *access.Keyring {
	for _, key := range access.SplitKeys(secret) {
		if hmac.Equal(caller.Proof, joinProof(key[:], cluster, caller.RaftServerID)) {
			if ring, err := access.NewKeyring(key); err == nil {
				return ring
			}
		}
	}
	return nil
}

const tokenMismatch = "the join tokens differ; start all nodes with the same --join-token-file"

// checkToken reports whether a node has proved that it has the join token.
func (b *Bootstrapper) checkToken(m Member, token []byte) bool {
	own := b.ownToken()
	return len(own) == 0 || hmac.Equal(token, joinProof(own, m.Node.ID, m.RaftServerID))
}

// joinProof proves to anyone who knows the secret that the server knows it, too. The proof is of no use to another
// server.
func joinProof(secret []byte, what, server string) []byte {
	h := hmac.New(sha256.New, secret)
	fmt.Fprintf(h, "join %s as %s", what, server)
	return h.Sum(nil)
}

// join asks a member to add this node. If that is not possible now, it returns nil and no error, and the next round
// repeats it.
func (b *Bootstrapper) join(ctx context.Context, address string, member *hello) (*Record, []byte, error) {
	own := b.ownHello()
	request := joinRequest{Member: own.Member, Token: own.Token}
	var secret []byte
	if !b.opt.Authenticated {
		var err error
		if secret, err = b.opt.Secret(member.Dir); err != nil {
			return nil, nil, fmt.Errorf("to join the cluster of node %s without certificates this node must read its "+
				"key (%w): start it as the same user, copy secret.key into its data directory, "+
				"or give all nodes certificates (edgerelay cluster init-ca)", member.Node.ID, err)
		}
		request.Proof = joinProof(secret[:min(len(secret), access.KeySize)], member.Record.Cluster, request.RaftServerID)
	}
	body, err := json.Marshal(request)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, JoinTimeout)
	defer cancel()
	raw, err := b.opt.Node.CallAsNewcomer(ctx, address, MethodJoin, body)
	if err != nil {
		b.peerErrors[address] = err.Error()
		return nil, nil, nil
	}
	response, err := decode[joinResponse](raw)
	switch {
	case err != nil:
		return nil, nil, fmt.Errorf("read the answer of node %s: %w", member.Node.ID, err)
	case response.Refused != nil:
		return nil, nil, fmt.Errorf("node %s refuses to add this node: %s", member.Node.ID, response.Refused.Message)
	case response.Record == nil:
		return nil, nil, fmt.Errorf("node %s sent no cluster record: it may run another version", member.Node.ID)
	case b.opt.Authenticated:
		return response.Record, response.Secret, nil
	case response.Sealed == nil:
		return nil, nil, fmt.Errorf("node %s sent no secret keys", member.Node.ID)
	}
	ring, err := access.NewKeyring(access.SplitKeys(secret)...)
	if err != nil {
		return nil, nil, err
	}
	keys, err := ring.OpenKeys(*response.Sealed)
	return response.Record, access.JoinKeys(keys), err
}

// Rejoin asks a node of the cluster that was recovered from this node's own to add it, and saves the new record. It
// reports whether that was possible now.
func (b *Bootstrapper) Rejoin(ctx context.Context, to cluster.Stranger) (bool, error) {
	member := &hello{Member: Member{Node: relay.Node{ID: to.Node}}, Record: &Record{Cluster: to.Cluster}}
	f, secret, err := b.join(ctx, to.Address, member)
	if f == nil || err != nil {
		return false, err
	}
	return true, b.opt.Save(f, secret)
}

// decode decodes a request or response.
func decode[T any](b []byte) (*T, error) {
	v := new(T)
	return v, json.Unmarshal(b, v)
}
