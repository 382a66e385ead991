package cluster

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// Of two processes with the same disk id, the second one is refused. That doesn't make it the copy: a copy may have
// started while the real node was down.

// ErrClone ends a node if another process runs with a copy of the same data directory, and was there first.
var ErrClone = errors.New("another process runs as this node, with a copy of the same data directory")

// ErrDisplaced accompanies ErrClone if the refused process is probably the real node. It may start again when
// CheckAbsent succeeds on all other nodes.
var ErrDisplaced = errors.New("this process has the node's usual address")

func isRival(known Status, p mux.Peer) bool {
	return known.Connected && known.Server == p.Server && known.Run != p.Run
}

// checkClone returns an error if another process with the same disk id is connected.
func (w *witness) checkClone(from mux.Peer) error {
	n := w.node
	known := n.Peers()[from.Node]
	if !isRival(known, from) {
		return nil
	}
	refusal := fmt.Errorf("node %s is still connected to another process of node %s", n.opt.NodeID, from.Node)

	// After a restart, the connection to the previous process may not have ended yet. Only an answer proves a clone.
	if mark, err := n.askMark(from.Node); err != nil || mark.Run != known.Run {
		if isRival(n.Peers()[from.Node], from) {
			return refusal
		}
		return nil
	}

	w.mu.Lock()
	w.clones[from.Node] = from.Run
	w.mu.Unlock()

	n.report(IncidentClone, from.Node, fmt.Sprintf(
		"two processes have copies of the data directory of %s: the one at %s was first, so the one at %s was refused",
		from.Node, known.Address, from.Address))
	return refusal
}

// yieldTo ends this node, because a witness is connected to another process of it at an address.
func (n *Node) yieldTo(address, witness string) error {
	reason := fmt.Errorf("%w: node %s is connected to it at %s", ErrClone, witness, address)

	// The other process votes and acknowledges in this node's name. So if this directory runs again, it starts in doubt.
	if err := n.log.Set(tables.NodeKey('d'), []byte(rand.Text()), pebble.Sync); err != nil {
		return n.withdraw(errors.Join(reason, err))
	}

	// A copy with the same settings advertises the usual address too, but the other process answers there.
	usual, _, err := tables.Get(n.log, tables.NodeKey('a'))
	if string(usual) == n.opt.Advertise && address != n.opt.Advertise {
		reason = fmt.Errorf("%w, but %w", reason, ErrDisplaced)
	}
	return n.withdraw(errors.Join(reason, err))
}

// recordAddress stores the node's usual address: the one at which it works with a majority. A run that has lost writes
// doesn't count, because it may be that of an older copy.
func (w *witness) recordAddress() error {
	n := w.node
	if w.addressRecorded || n.lostIn.Load() == n.run || !slices.ContainsFunc(n.progress.groupIDs(), n.isLed) {
		return nil
	}

	w.addressRecorded = true
	return n.log.Set(tables.NodeKey('a'), []byte(n.opt.Advertise), pebble.Sync)
}

// absentAfter is long enough that a restart or a broken connection doesn't hand a node's place to another process.
const absentAfter = 10 * time.Second

// CheckAbsent returns an error if this node has recently been connected to any process of another node. Call it for a
// process that has ended with ErrDisplaced: the incident is reported for as long as that one asks in vain.
func (n *Node) CheckAbsent(node string) error {
	known := n.Peers()[node]
	if known.Connected {
		message := fmt.Sprintf("%s runs at %s, and a second process waits at the node's earlier address", node, known.Address)
		n.report(IncidentClone, node, message)
		return errors.New(message)
	}

	if time.Since(known.Since) < absentAfter {
		return fmt.Errorf("the other process of %s has been gone for less than %v", node, absentAfter)
	}
	return nil
}
