package server

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// resolveFault returns nil when the data directory has no recorded fault any more. It returns an error if the fault
// needs an operator.
func (n *Node) resolveFault(ctx context.Context, options *cluster.Options) error {
	dir := n.config.dir()
	fault, err := dir.ReadFault()
	if fault == nil {
		return err
	}
	record, err := dir.ReadRecord()
	if err != nil {
		return err
	}

	if fault.Node != "" {
		options.NodeID = fault.Node // for calls without data, and for new databases
		n.name.Store(fault.Node)    // for the next fault, if the databases don't open
	}

	switch {
	case fault.Kind == relay.ProblemDamage:
		return n.resolveDamage(ctx, options, fault, record)
	case n.mayResume(fault) && record != nil:
		return n.waitForCloneToEnd(ctx, options, record)
	default:
		return n.explain(fault)
	}
}

// logWaitEvery is the number of attempts after which a node logs again why it waits.
const logWaitEvery = 10

// resolveDamage keeps the data unless the damage is confirmed. Otherwise it sets the data aside as soon as the other
// nodes can do without it.
func (n *Node) resolveDamage(
	ctx context.Context, options *cluster.Options, fault *datadir.Fault, record *bootstrap.Record,
) error {
	dir := n.config.dir()
	began := time.Now()

	for attempt := 0; ; attempt++ {
		// If no table is known, running with the data is the second check. That is safe, because all reads have checksums.
		damaged := fault.Confirmed || fault.Table != "" && cluster.IsTableDamaged(ctx, *options, fault.Table)
		if !damaged {
			return n.dismissDamage(ctx, fault)
		}
		if record == nil || len(n.knownPeers(ctx, record)) == 0 {
			return n.explain(fault)
		}

		var aside string
		err := n.askAnyPeer(ctx, options, record, peer.MethodCanReplace)
		if err == nil {
			aside, err = dir.SetAside(n.machine.Disk, began)
		}
		if err == nil {
			n.log.Warn("set damaged data aside: copying it from the other nodes", "damage", fault.Reason, "aside", aside)
			return nil
		}

		if attempt%logWaitEvery == 0 {
			n.log.Error("staying out of the cluster until the damaged data can be replaced. Keep the data directory. "+
				seeDamagedData, "damage", fault.Reason, "error", err)
		}
		if !sleep.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// dismissDamage lets the node start with its data.
func (n *Node) dismissDamage(ctx context.Context, fault *datadir.Fault) error {
	// Without a pause, one short fault of the disk could fail two starts.
	if !sleep.For(ctx, 3*time.Second) {
		return ctx.Err()
	}

	n.log.Warn("starting with the data again, because its damage is not confirmed. Check the disk", "damage", fault.Reason)
	return n.config.dir().DismissFault(fault, time.Now())
}

// askAnyPeer returns nil if a call of the method succeeds on some node.
func (n *Node) askAnyPeer(ctx context.Context, options *cluster.Options, record *bootstrap.Record, method uint8) error {
	refusals := errors.New("no node in --join has agreed")
	for _, address := range n.knownPeers(ctx, record) {
		asking, cancel := context.WithTimeout(ctx, 3*time.Second)
		err := cluster.CallWithoutData(asking, *options, record.Cluster, address, method)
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
	addresses = slices.AppendSeq(addresses, maps.Values(record.Addresses()))

	slices.Sort(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(a string) bool { return a == "" || a == n.self.Address })
}
