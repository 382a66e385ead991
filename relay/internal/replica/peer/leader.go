package peer

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// LeaderWait is how long to look for a leader. A planned leader change takes less time, an election more.
	LeaderWait  = time.Second
	LeaderRetry = 10 * time.Millisecond
	// leaderCheckEvery is how often a pending call checks whether the node still leads.
	leaderCheckEvery = 100 * time.Millisecond
)

// Group is a raft group whose leader may be on another node. metadata.Group and partition.Partition implement it.
type Group interface {
	// Leader returns the node that probably leads the group. ok is false if there is none.
	Leader() (node string, ok bool)
	// IsLocal reports whether this node has a replica that knows the leader. Otherwise Leader only guesses.
	IsLocal() bool
	// ForgetLeader is called when the node that Leader returned does not lead.
	ForgetLeader()
}

// AtLeader runs an operation on the group's leader: with here if this node leads, otherwise with one call to the
// leader. A node that does not lead has done nothing, so the leader is looked up again for up to LeaderWait.
func AtLeader[T any](
	ctx context.Context, t *Transport, g Group, here func() (T, error),
	method uint8, request func() []byte, read func([]byte) (T, error),
) (v T, err error) {
	var body []byte
	for deadline := time.Now().Add(LeaderWait); ; {
		err = ErrNoLeader
		to, ok := g.Leader()
		switch {
		case ok && to == t.self:
			v, err = here()
		case ok:
			if body == nil {
				body = request()
			}
			var response []byte
			if response, err = t.CallLeader(ctx, g, to, method, body); err == nil {
				if v, err = read(response); err != nil {
					return v, fmt.Errorf("read the answer of node %s: %w", to, err)
				}
			}
		}
		if err == nil || !errors.Is(err, ErrNoLeader) || time.Now().After(deadline) {
			return v, err
		}
		g.ForgetLeader()
		select {
		case <-time.After(LeaderRetry):
		case <-ctx.Done():
			return v, err
		case <-t.ctx.Done():
			return v, err
		}
	}
}

// CallLeader sends a request to the leader of a group. It gives up when another node leads, because the old leader may
// hang, as a stopped process does. The outcome is then unknown.
func (t *Transport) CallLeader(ctx context.Context, g Group, to string, method uint8, request []byte) ([]byte, error) {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var check func()
	check = func() {
		if !g.IsLocal() {
			return
		}
		if now, ok := g.Leader(); ok && now != to {
			giveUp()
		}
		if ctx.Err() == nil {
			time.AfterFunc(leaderCheckEvery, check)
		}
	}
	first := time.AfterFunc(leaderCheckEvery, check)
	defer first.Stop()
	return t.Call(ctx, to, method, request)
}
