package keyrotation

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// inferKeys returns the keys that a node needs while the cluster has not recorded any, or nil if own are right.
func (g *Guard) inferKeys(own []string) ([]string, error) {
	stored, err := g.readWebhookKeys(own)
	if err != nil || stored.confirm() {
		return nil, err
	}

	votes := g.askKeys(own)
	outvoted := len(votes.known) <= len(votes.unknown)
	switch {
	case stored.total == 0 && !outvoted:
		return nil, nil
	case stored.total == 0 && len(votes.known) == len(votes.unknown):
		return []string{votes.unknown[0], own[0]}, nil // no node has both, so all wait for another vote
	case stored.total == 0:
		return votes.unknown[:1], nil
	case votes.overrule(stored):
		return nil, nil // the nodes agree, so an earlier release has stored these webhooks with a wrong key
	}
	return []string{stored.oldestKey}, nil
}

// webhookKeys says how well the keys of a node match the signing secrets of the webhooks.
type webhookKeys struct {
	total, readable int
	oldestKey       string // of the oldest webhook
	oldestReadable  bool
}

// confirm reports whether the webhooks show that the keys belong to the data.
func (k webhookKeys) confirm() bool { return k.oldestReadable || 2*k.readable > k.total }

func (g *Guard) readWebhookKeys(own []string) (k webhookKeys, err error) {
	var oldest uint32
	err = metastate.Webhooks(g.Metadata.View(), func(w *relay.Webhook) {
		if w.Secret.KeyID == "" {
			return
		}

		readable := slices.Contains(own, w.Secret.KeyID)
		if readable {
			k.readable++
		}
		if k.total == 0 || w.Ordinal < oldest {
			oldest = w.Ordinal
			k.oldestKey = w.Secret.KeyID
			k.oldestReadable = readable
		}
		k.total++
	})
	return k, err
}

// keyVotes has the id of the key that encrypts, for this node and each one that has answered.
type keyVotes struct {
	known, unknown []string // by whether this node has the key
	serving        bool     // another node serves with a known key
	silent         []string // the nodes that have not answered
	// files has the ids of all keys of each node that can decrypt what this node encrypts, and the other way round.
	files [][]string
}

// overrule reports whether the other nodes show that this node's keys are right, although the webhooks don't.
func (v keyVotes) overrule(stored webhookKeys) bool {
	if len(v.known) == 1 {
		return false
	}

	unanimous := len(v.unknown) == 0
	majority := len(v.known) > len(v.unknown)+len(v.silent)
	if stored.readable > 0 {
		return unanimous || majority
	}
	return unanimous && v.serving
}

// askKeys asks all members for their keys. It uses a rotation that ends at once.
func (g *Guard) askKeys(own []string) keyVotes {
	ctx, cancel := context.WithTimeout(g.closing, askTimeout)
	defer cancel()

	others := g.others()
	answers := make([]response, len(others))
	var wg sync.WaitGroup
	for i, node := range others {
		wg.Go(func() {
			if resp, err := g.call(ctx, node, request{Rotation: rand.Text(), Reserve: true, End: true}); err == nil {
				answers[i] = *resp
			}
		})
	}
	wg.Wait()

	votes := keyVotes{known: []string{own[0]}, files: [][]string{own}}
	for i, answer := range answers {
		switch id := answer.Keys.KeyID; {
		case id == "":
			votes.silent = append(votes.silent, others[i])
		case slices.Contains(own, id):
			votes.known = append(votes.known, id)
			votes.serving = votes.serving || !answer.NoLease
			if has, err := g.Keyring.OpenKeys(answer.Keys); err == nil && slices.Contains(access.KeyIDs(has), own[0]) {
				votes.files = append(votes.files, access.KeyIDs(has))
			}
		default:
			votes.unknown = append(votes.unknown, id)
		}
	}
	return votes
}

// recordFirst records the keys in use that the nodes share, if most members agree with this node.
func (g *Guard) recordFirst(ctx context.Context, own []string) error {
	stored, err := g.readWebhookKeys(own)
	if err != nil {
		return err
	}

	votes := g.askKeys(own)
	right := stored.total == 0 || stored.confirm() || votes.overrule(stored)
	if !right || 2*len(votes.files) <= len(g.nodes()) {
		return nil
	}

	needed, _, err := metastate.NeededKeys(g.Metadata.View(), own)
	if err != nil {
		return err
	}
	ids := distinct(nil, append(votes.known, needed...))
	for _, has := range votes.files {
		ids = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(has, id) })
	}
	if len(ids) > 1 && len(votes.silent) > 0 {
		return nil // a silent member may have only one of them
	}

	_, err = g.Metadata.Propose(ctx, &metastate.PutSecretKeys{IDs: ids})
	return err
}

// isWrongRecord reports whether the wrong keys were recorded: webhooks have secrets, and own decrypts all
// of them without a recorded key. That happens if all nodes had the same wrong file during the upgrade.
func (g *Guard) isWrongRecord(own, recorded []string) bool {
	if slices.ContainsFunc(recorded, func(id string) bool { return slices.Contains(own, id) }) {
		return false
	}
	needed, unreadable, err := metastate.NeededKeys(g.Metadata.View(), own)
	return err == nil && len(needed) > 0 && len(unreadable) == 0
}
