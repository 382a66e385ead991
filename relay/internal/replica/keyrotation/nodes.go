package keyrotation

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	// callTimeout is how long a node may take to answer, which includes a write to its disk.
	callTimeout = 10 * time.Second
	// connectTime is how long to try again if a node has no connection or no leader, as after a restart.
	connectTime = 5 * time.Second
	// maxRounds is how often a step is repeated because something has changed in the meantime.
	maxRounds = 10
)

// change is a change of the keys on all nodes, which are reserved for it.
type change struct {
	*Rotator
	id       string
	found    map[string]nodeKeys // what each node had at the start
	reserved map[string]bool     // by node
}

// nodeKeys are the keys of a node. If they are recent, requests in progress may have encrypted with any of them.
type nodeKeys struct {
	keys   keys
	recent bool
}

// onAllNodes reserves all nodes and calls do. If a node is down, it does nothing and returns an error that names the
// node.
func (r *Rotator) onAllNodes(ctx context.Context, do func(c *change) error) (err error) {
	if err := r.Metadata.CheckLease(); err != nil {
		return err
	}
	c := &change{Rotator: r, id: rand.Text(), reserved: map[string]bool{}}
	defer c.end()
	if c.found, err = c.readAll(ctx); err != nil {
		return err
	}
	return do(c)
}

// readAll returns the keys of every node, and reserves nodes that have joined.
func (c *change) readAll(ctx context.Context) (map[string]nodeKeys, error) {
	if err := c.Metadata.CatchUp(ctx); err != nil {
		return nil, err
	}
	all := map[string]nodeKeys{}
	for _, node := range c.nodes() {
		has, err := c.ask(ctx, node, nil)
		if err != nil {
			return nil, err
		}
		all[node] = has
	}
	return all, nil
}

// nodes returns the members of the cluster, also those that have not registered yet.
func (r *Rotator) nodes() []string {
	nodes := append(r.Metadata.OtherNodes(), metadata.NodesOf(r.Metadata.Raft())...)
	nodes = append(nodes, r.Self.ID)
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// replace gives every node the keys that want returns for its present ones. A node that joins gets the keys of a
// member, which may be from before the change. So replace ends only when it has found all nodes as they should be.
func (c *change) replace(ctx context.Context, want func(has keys) keys) error {
	for range maxRounds {
		found, err := c.readAll(ctx)
		if err != nil {
			return err
		}
		complete := true
		for _, node := range slices.Sorted(maps.Keys(found)) {
			has := found[node].keys
			next := want(has)
			if slices.Equal(next, has) {
				continue
			}
			complete = false
			if _, err := c.ask(ctx, node, next); err != nil {
				return err
			}
		}
		if complete {
			return nil
		}
	}
	return relay.TryAgain(5, "nodes joined all the time; repeat the request when they are up")
}

// record stores which keys belong to the cluster: those of the given ones that every node has.
func (c *change) record(ctx context.Context, all keys) error {
	for round := 1; ; round++ {
		if err := c.Metadata.CatchUp(ctx); err != nil {
			return err
		}
		stored, err := metastate.LoadSecretKeys(c.Metadata.View())
		if err != nil {
			return err
		}

		// readAll fails if another rotation has taken over. One that takes over later changes the version.
		found, err := c.readAll(ctx)
		if err != nil {
			return err
		}
		ids := access.KeyIDs(all)
		for _, node := range found {
			has := access.KeyIDs(node.keys)
			ids = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(has, id) })
		}

		_, err = c.Metadata.Propose(ctx, &metastate.PutSecretKeys{IDs: ids, Version: stored.Version})
		if peer.CodeOf(err) != relay.CodeConflict || round == maxRounds {
			return err
		}
	}
}

// ask returns the keys of a node, after replacing them if there are new ones.
func (c *change) ask(ctx context.Context, node string, replace keys) (has nodeKeys, err error) {
	current := c.Keyring.Keys()[0]
	q := request{Rotation: c.id, Reserve: !c.reserved[node]}
	if replace != nil {
		sealed, err := c.Keyring.SealKeys(rand.Reader, replace)
		if err != nil {
			return has, err
		}
		q.Keys = &sealed
	}
	resp, err := c.call(ctx, node, q)
	for begin := time.Now(); ctx.Err() == nil && peer.CodeOf(err) == relay.CodeUnavailable && time.Since(begin) < connectTime; {
		time.Sleep(peer.LeaderRetry)
		resp, err = c.call(ctx, node, q)
	}
	if err == nil {
		c.reserved[node] = true
		has.recent = resp.Recent
		has.keys, err = c.Keyring.OpenKeys(resp.Keys)
	}
	if err == nil && !slices.Contains(has.keys, current) {
		err = errors.New("its secret.key lacks the current key")
	}
	if err == nil || peer.CodeOf(err) == relay.CodeConflict {
		return has, err
	}
	c.Logger.Warn("failed to replace the secret key, because a node did not take part", "node", node, "error", err)
	return has, relay.Conflict(
		"node " + node + " can't be reached, or its log says why it can't change its secret.key; " +
			"repeat the request when all nodes are up, or remove the node first")
}

func (r *Rotator) call(ctx context.Context, node string, q request) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	var resp []byte
	if node == r.Self.ID {
		resp, err = r.handle(ctx, body)
	} else {
		resp, err = r.Metadata.Peers.Call(ctx, node, peer.MethodKeyRotation, body)
	}
	if err != nil {
		return nil, err
	}
	return peer.ReadJSON[response](resp)
}

// end ends the reservation of the nodes. A node that it does not reach waits until the reservation expires.
func (c *change) end() {
	for _, node := range c.nodes() {
		_, err := c.call(context.Background(), node, request{Rotation: c.id, End: true})
		if err != nil && peer.CodeOf(err) != relay.CodeConflict { // a conflict: it was not reserved
			c.Logger.Debug("a node stays reserved for a replacement of the secret key", "node", node, "error", err)
		}
	}
}
