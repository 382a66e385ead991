package cluster

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// A node has lost writes if its log database is older than its progress file, or than another node has seen it. Its
// replicas may then have forgotten entries and votes, so they are in doubt: see doubt.go.

// lossAdmitted replaces the number of writes of a run whose loss is known, so that further evidence of it is ignored.
const lossAdmitted = math.MaxUint64

// runKey returns the key of the row that says how many writes this disk had at the end of a run.
func runKey(run string) []byte { return append(tables.NodeKey('e'), run...) }

// beginRun gives this start of the node an id, and checks the databases against the progress file.
func (n *Node) beginRun() error {
	n.run = rand.Text()

	lostIn, _, err := tables.Get(n.log, tables.NodeKey('d'))
	if err != nil {
		return err
	}
	n.lostIn.Store(string(lostIn))

	previous, _, err := tables.Get(n.log, tables.NodeKey('n'))
	if err := errors.Join(err, n.progress.loadCounts(n.log)); err != nil {
		return err
	}
	writes := n.progress.writes.Load()

	lost, err := n.isBehindProgress()
	if err != nil {
		return err
	}
	if lost {
		writes = lossAdmitted
		if err := n.admitLostWrites("a part of its write-ahead log is missing or damaged"); err != nil {
			return err
		}

		// If no other node has the lost entries either, the groups continue without them.
		for _, id := range append(n.progress.groupIDs(), tables.NodeGroup) {
			if err := n.progress.clear(id); err != nil {
				return err
			}
		}
	}

	b := n.log.NewBatch()
	defer b.Close()
	return errors.Join(
		b.Set(runKey(string(previous)), binary.BigEndian.AppendUint64(nil, writes), nil),
		b.Set(tables.NodeKey('n'), []byte(n.run), nil),
		n.progress.commit(tables.NodeGroup, b),
		n.progress.sync(),
		n.syncDir(n.opt.Dir),
	)
}

// isBehindProgress reports whether the databases lack a write or an entry that the progress file has recorded.
func (n *Node) isBehindProgress() (bool, error) {
	for _, id := range n.progress.groupIDs() {
		_, last, err := n.LastEntry(id)
		if err != nil {
			return false, err
		}
		recorded := n.progress.newest(id).Last
		if last >= recorded {
			continue
		}

		// After a rollback, an older release may have removed the replica. It doesn't know the progress file.
		removed, err := n.removedEnd(id)
		if err != nil {
			return false, err
		}
		if removed.index < recorded {
			return true, nil
		}
		if err := n.progress.clear(id); err != nil {
			return false, err
		}
	}
	return n.progress.lastWrite() > n.progress.writes.Load(), nil
}

// isOlderThan reports whether this node lacks writes that another node has seen on its disk.
func (n *Node) isOlderThan(seen diskMark) (bool, error) {
	switch {
	case seen.Server != n.ServerID(), seen.Cluster != n.ClusterID():
		return false, nil
	case seen.Run == n.run: // a virtual machine may go back together with its memory
		return seen.Write > n.progress.lastWrite(), nil
	}

	writes, known, err := tables.Get(n.log, runKey(seen.Run))
	if err != nil {
		return false, err
	}
	return !known || seen.Write > binary.BigEndian.Uint64(writes), nil
}

// checkMark puts the replicas in doubt if a witness has seen a newer state of this disk. metBefore says whether the two
// have already compared their marks in this run.
func (n *Node) checkMark(witness string, seen diskMark, metBefore bool) error {
	if older, err := n.isOlderThan(seen); !older {
		return err
	}

	n.mu.Lock()
	groups := n.groups
	n.mu.Unlock()

	// For a replica that has found a leader since it went back, the evidence comes too late. If it abstained now, it
	// would only cost its group the majority. But a leader that it knows from restored memory proves nothing.
	memoryWentBack := metBefore || seen.Run == n.run
	for _, g := range groups {
		if !memoryWentBack && !g.inDoubt() && n.isLed(g.id) {
			g.promises.Store(&promises{lostIn: n.run})
		}
	}

	n.olderThan.Store(&witness)
	if err := n.admitLostWrites("its data directory is older than " + witness + " has seen it"); err != nil {
		return err
	}
	return n.log.Set(runKey(seen.Run), binary.BigEndian.AppendUint64(nil, lossAdmitted), pebble.Sync)
}

// admitLostWrites durably puts all replicas in doubt, including those that the node no longer knows about.
func (n *Node) admitLostWrites(evidence string) error {
	if n.lostIn.Load() == n.run {
		return nil
	}
	if err := n.log.Set(tables.NodeKey('d'), []byte(n.run), pebble.Sync); err != nil {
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

		err := errors.Join(n.progress.sync(), n.witness.collect(), n.witness.recordAddress(), n.resolveDoubts())
		if err != nil {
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
