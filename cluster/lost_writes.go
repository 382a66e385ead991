package cluster

import (
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// A node has lost writes if its log database is older than its progress file, or than another node has seen it. Its
// replicas may then have forgotten entries and votes, so they are in doubt: see doubt.go.

// beginRun gives this start of the node an id, and checks the databases against the progress file.
func (n *Node) beginRun() error {
	n.run = rand.Text()

	lostIn, _, err := get(n.log, nodeKey('d'))
	if err != nil {
		return err
	}
	n.lostIn.Store(string(lostIn))

	stored, err := storedWrites(n.log)
	if err != nil {
		return err
	}
	n.progress.writes.Store(stored)
	n.firstWrite = stored + 1

	lost, err := n.isBehindProgress()
	if err != nil {
		return err
	}
	if lost {
		if err := n.admitLostWrites("a part of its write-ahead log is missing or damaged"); err != nil {
			return err
		}

		// If no other node has the lost entries either, the groups continue without them.
		for _, id := range append(n.progress.groupIDs(), nodeGroup) {
			if err := n.progress.clear(id); err != nil {
				return err
			}
		}
	}

	b := n.log.NewBatch()
	defer b.Close()
	return errors.Join(n.progress.commit(nodeGroup, b), n.progress.sync(), n.syncDir(n.opt.Dir))
}

// isBehindProgress reports whether the databases lack a write or an entry that the progress file has recorded.
func (n *Node) isBehindProgress() (bool, error) {
	for _, id := range n.progress.groupIDs() {
		_, last, err := n.LastEntry(id)
		if err != nil {
			return false, err
		}
		if last < n.progress.newest(id).Last {
			return true, nil
		}
	}
	return n.progress.lastWrite() >= n.firstWrite, nil
}

// isOlderThan reports whether this node lacks writes that another node has seen on its disk.
func (n *Node) isOlderThan(seen diskMark) bool {
	switch {
	case seen.Server != n.ServerID(), seen.Cluster != n.ClusterID():
		return false
	case seen.Run == n.run: // a virtual machine may go back together with its memory
		return seen.Write > n.progress.lastWrite()
	}
	return seen.Write >= n.firstWrite
}

func (n *Node) admitOlderCopy(witness string, seen diskMark) error {
	n.mu.Lock()
	groups := n.groups
	n.mu.Unlock()

	// For a replica that has found a leader since it went back, the evidence comes too late. If it abstained now, it
	// would only cost its group the majority.
	for _, g := range groups {
		if seen.Run != n.run && !g.inDoubt() && n.isLed(g.id) {
			g.promises.Store(&promises{lostIn: n.run})
		}
	}

	n.olderThan.Store(&witness)
	return n.admitLostWrites("its data directory is older than " + witness + " has seen it")
}

// admitLostWrites durably puts all replicas in doubt, including those that the node no longer knows about.
func (n *Node) admitLostWrites(evidence string) error {
	if n.lostIn.Load() == n.run {
		return nil
	}
	if err := n.log.Set(nodeKey('d'), []byte(n.run), pebble.Sync); err != nil {
		return fmt.Errorf("record the loss of writes: %w", err)
	}

	n.lostIn.Store(n.run)
	n.report(IncidentLostWrites, n.opt.NodeID, n.opt.NodeID+" has lost writes that it had confirmed: "+evidence)
	return nil
}

// watchDisks keeps the evidence of lost writes current, and leads replicas out of their doubt.
func (n *Node) watchDisks() {
	for {
		select {
		case <-AlignedTick(n.opt.HeartbeatTimeout):
		case <-n.ctx.Done():
			return
		}

		if err := errors.Join(n.progress.sync(), n.witness.collect(), n.resolveDoubts()); err != nil {
			n.opt.Fatal(err)
			return
		}
	}
}

// continueAfterState lets the log of a stopped replica continue after its state, if the log has lost entries that the
// state contains and no other server can send them again. New entries would otherwise be skipped as applied.
func (n *Node) continueAfterState(id GroupID, voters []string) error {
	a, err := readApplied(View{id, n.state})
	if err != nil {
		return err
	}
	end, err := n.logEnd(id)
	if err != nil || a.index <= end.index {
		return err
	}

	removed, err := n.removedEnd(id)
	if err != nil || end.before(removed) { // its configuration is an old one: see allowElection
		return err
	}
	info, err := n.InspectGroup(id)
	if err != nil {
		return err
	}

	alone := len(voters) == 1 && voters[0] == n.ServerID()
	if info != nil {
		alone = info.IsSoleVoter(n.ServerID())
	}
	if !alone {
		return nil
	}
	return n.ForceSingleVoter("", []GroupID{id}, nil)
}
