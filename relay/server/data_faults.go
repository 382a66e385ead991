package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// A node whose data must not be used records that and stops. At its next start it replaces damaged data by a copy from
// the other nodes. The other faults need an operator.

const seeDamagedData = "See /docs/damaged-data"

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

	fault := n.recordFault(err)
	if saved, _ := n.config.dir().ReadFault(); saved == nil || !n.config.dir().HasRecord() {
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
	case errors.Is(err, cluster.ErrConflict):
		fault.Kind = relay.ProblemConflict
	case errors.Is(err, cluster.ErrClone):
		fault.Kind = relay.ProblemClone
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
	case f.Kind == relay.ProblemClone:
		advice = "To add a node, start it with an empty data directory and a --node-id of its own"
	case f.Kind == relay.ProblemConflict:
		advice = conflictAdvice
	case !dir.HasRecord():
		advice = "Restore " + forOnlyCopy
	case record != nil && len(record.Members) == 1: // others may have joined it since
		advice = forMember + ". Only if the cluster has no other node, restore " + forOnlyCopy
	default:
		advice = forMember
	}
	return fmt.Errorf("%s. %s. %s", f.Reason, advice, seeDamagedData)
}

const conflictAdvice = "Keep the data directory of the node that has stopped: move it aside, and start that node " +
	"with an empty one. To deliver the events in it, use edgerelay cluster recover --alone"

// watchDamage ends the node if a check has found damage that it can live with, as soon as the others don't need it.
func (n *Node) watchDamage(context.Context) error {
	ctx, cancel := context.WithCancel(n.ctx)
	var watching sync.WaitGroup
	n.onStop(watching.Wait)
	n.onStop(cancel)

	watching.Go(func() {
		for {
			select {
			case <-cluster.AlignedTick(2 * time.Second):
			case <-ctx.Done():
				return
			}

			damage := n.cluster.DamagedTable()
			if damage == nil || len(n.knownPeers(ctx, n.joined.record)) == 0 { // it could not join again
				continue
			}
			if n.cluster.CheckRoomForCopy() == nil && n.replicas.Cluster.CanReplace(ctx, n.self.ID) == nil {
				n.replicas.Leaders.TransferAll(ctx)
				n.fail(damage)
			}
		}
	})
	return nil
}

// replaceDamagedData returns when the data directory has no recorded fault. It sets damaged data aside as soon as the
// other nodes can do without it, and lets the new databases have the node's name.
func (n *Node) replaceDamagedData(ctx context.Context, options *cluster.Options) error {
	dir := n.config.dir()
	fault, err := dir.ReadFault()
	if fault == nil {
		return err
	}
	record, err := dir.ReadRecord()
	if err != nil {
		return err
	}

	if fault.Kind != relay.ProblemDamage || record == nil || len(n.knownPeers(ctx, record)) == 0 {
		return n.explain(fault)
	}
	if fault.Node != "" {
		options.NodeID = fault.Node
	}

	began := time.Now()
	const logEvery = 10 // attempts
	for attempt := 0; ; attempt++ {
		var aside string
		err := askToReplace(ctx, options, n.knownPeers(ctx, record), record.Cluster)
		if err == nil {
			aside, err = dir.SetAside(n.machine.Disk, began)
		}
		if err == nil {
			n.log.Warn("set damaged data aside: copying it from the other nodes", "damage", fault.Reason, "aside", aside)
			return nil
		}

		if attempt%logEvery == 0 {
			n.log.Error("staying out of the cluster until the damaged data can be replaced. Keep the data directory. "+
				seeDamagedData, "damage", fault.Reason, "error", err)
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// askToReplace returns nil if some node confirms that the cluster works without this node's data.
func askToReplace(ctx context.Context, options *cluster.Options, addresses []string, clusterID string) (refusals error) {
	for _, address := range addresses {
		asking, cancel := context.WithTimeout(ctx, 3*time.Second)
		err := cluster.CallWithoutData(asking, *options, clusterID, address, peer.MethodCanReplace)
		cancel()

		if err == nil {
			return nil
		}
		refusals = errors.Join(refusals, err)
	}
	return refusals
}

// knownPeers returns the addresses of the other nodes by --join and by the cluster record.
func (n *Node) knownPeers(ctx context.Context, record *bootstrap.Record) []string {
	addresses := n.config.peers(ctx)
	for _, address := range record.Addresses() {
		addresses = append(addresses, address)
	}

	slices.Sort(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(a string) bool { return a == "" || a == n.self.Address })
}
