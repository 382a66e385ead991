package keyrotation

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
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
	if err := r.Metadata.RequireFormat(state.Needs{Format: state.Format5}); err != nil {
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
func (c *change) nodes() []string {
	nodes := append(c.Metadata.OtherNodes(), metadata.NodesOf(c.Metadata.Raft())...)
	nodes = append(nodes, c.Self.ID)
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
	return &relay.Error{Code: relay.CodeUnavailable, Message: "nodes joined all the time; repeat the request when they are up", RetryAfter: 5}
}

// ask returns the keys of a node, after replacing them if there are new ones.
func (c *change) ask(ctx context.Context, node string, replace keys) (has nodeKeys, err error) {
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
	if err == nil || peer.CodeOf(err) == relay.CodeConflict {
		return has, err
	}
	c.Logger.Warn("failed to replace the secret key, because a node did not take part", "node", node, "error", err)
	return has, &relay.Error{
		Code: relay.CodeConflict,
		Message: "node " + node + " can't be reached, or its log says why it can't change its secret.key; " +
			"repeat the request when all nodes are up, or remove the node first",
	}
}

func (c *change) call(ctx context.Context, node string, q request) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	var resp []byte
	if node == c.Self.ID {
		resp, err = c.handle(ctx, body)
	} else {
		resp, err = c.Metadata.Peers.Call(ctx, node, peer.MethodKeyRotation, body)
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
