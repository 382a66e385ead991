package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// A node whose data must not be used records that and stops. Its next start checks the fault again: see
// resolve_fault.go.

const seeDamagedData = "See /docs/recovery#damaged-data"

// errConfirmed marks damage that needs no further check.
var errConfirmed = errors.New("repeated reads have failed")

// onStorageError implements cluster.Options.Fatal.
func (n *Node) onStorageError(err error) {
	fault := n.recordFault(err)
	if fault != nil && fault.Kind != relay.ProblemDamage {
		n.fail(n.explain(fault))
		return
	}

	if fault != nil {
		err = n.explain(fault)
	}
	n.log.Error("stopping: fatal storage error", "error", err)
	os.Exit(1) // databases that have failed may never close
}

// restartIfDamaged returns the error with which the node ends.
func (n *Node) restartIfDamaged(err error) error {
	if !errors.Is(err, cluster.ErrDamaged) {
		return err
	}

	dir := n.config.dir()
	if !dir.HasRecord() {
		// A single node has no other copy, and finds this damage before it accepts events. So every start may try.
		dir.ForgetDismissed()
		return n.explain(n.recordFault(err))
	}

	fault := n.recordFault(err)
	if saved, _ := dir.ReadFault(); saved == nil {
		return n.explain(fault)
	}
	return fmt.Errorf("%w: %w", err, ErrRestart)
}

// recordFault keeps the node from starting with its data, if the error says that the data is wrong. Otherwise it
// returns nil.
func (n *Node) recordFault(err error) *datadir.Fault {
	fault := &datadir.Fault{Reason: err.Error()}
	fault.Node, _ = n.name.Load().(string)

	switch {
	case errors.Is(err, cluster.ErrDamaged):
		fault.Kind = relay.ProblemDamage
		fault.Confirmed = errors.Is(err, errConfirmed) || n.config.dir().RepeatsDismissed(fault, time.Now())

		if table, ok := errors.AsType[*cluster.TableError](err); ok {
			fault.Table = table.Name
		}
	case errors.Is(err, cluster.ErrConflict):
		fault.Kind = relay.ProblemConflict
	case errors.Is(err, cluster.ErrClone):
		fault.Kind = relay.ProblemClone
		if errors.Is(err, cluster.ErrDisplaced) {
			fault.ResumeAt = n.self.Address
		}
	default:
		return nil
	}

	n.savingFault.Do(func() {
		if err := n.config.dir().SaveFault(fault); err != nil {
			n.log.Error("failed to record that the data must not be used", "error", err)
		}
	})
	return fault
}

// explain returns the reason of a fault with its remedy.
func (n *Node) explain(f *datadir.Fault) error {
	dir := n.config.dir()
	record, _ := dir.ReadRecord()

	const forMember = "A member that is started again with --join copies the data from the other nodes. " +
		"Don't give it a backup or a snapshot of its disk"
	forOnlyCopy := "the newest backup into a new directory (edgerelay cluster restore). " +
		"To start with the damaged data anyway, delete " + dir.FaultPath()

	var advice string
	switch {
	case n.mayResume(f):
		advice = "Keep this data directory. If the other process is the copy, stop it and start this node again"
	case f.Kind == relay.ProblemClone:
		advice = "This directory stays refused after that process has ended. If this is the real node, keep its data, " +
			"stop the other process, and delete only " + dir.FaultPath() + ". " +
			"To add a node, start it with a new data directory and a --node-id of its own"
	case f.Kind == relay.ProblemConflict:
		advice = conflictAdvice + ". If the other node belongs to a copy of the cluster, " +
			"stop that copy instead, and delete only " + dir.FaultPath()
	case !dir.HasRecord():
		advice = "Restore " + forOnlyCopy
	case record != nil && len(record.Members) == 1: // others may have joined it since
		advice = forMember + ". Only if the cluster has no other node, restore " + forOnlyCopy
	default:
		advice = forMember
	}

	if f.Kind == relay.ProblemDamage && !f.Confirmed {
		advice = "The next start checks the data again, and keeps it if it is intact. If it is not: " + advice
	}
	return fmt.Errorf("%s. %s. %s", f.Reason, advice, seeDamagedData)
}

const conflictAdvice = "Keep the data directory of the node that has stopped: move it aside, and start that node " +
	"with an empty one. To deliver the events in it, use edgerelay cluster recover --alone"

// watchDamage ends the node if checks keep finding damage that it can live with, as soon as the others don't need it.
func (n *Node) watchDamage(context.Context) error {
	n.runUntilStop(n.ctx, func(ctx context.Context) {
		for {
			select {
			case <-cluster.AlignedTick(2 * time.Second):
			case <-ctx.Done():
				return
			}

			damage := n.cluster.ConfirmDamage(ctx)
			if damage == nil || len(n.knownPeers(ctx, n.joined.record)) == 0 { // it could not join again
				continue
			}
			if n.cluster.CheckRoomForCopy() == nil && n.replicas.Cluster.CanReplace(ctx, n.self.ID) == nil {
				n.replicas.Leaders.TransferAll(ctx)
				n.fail(fmt.Errorf("%w: %w", damage, errConfirmed))
			}
		}
	})
	return nil
}
