package partition

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// Serve starts to answer calls from other nodes.
func (p *Partitions) Serve() {
	p.opt.Node.SetExportBarrier(p.CatchUpGroup)
	p.Handle(peer.MethodReadIndex, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		return peer.ServeReadIndex(ctx, partition.group, request)
	})
	p.Handle(peer.MethodProposeReplay, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		return peer.JSON(partition.proposeHere(ctx, request))
	})
	p.Handle(peer.MethodRecord, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		all, err := peer.ReadJSON[[]*relay.Outcome](request)
		if err != nil {
			return nil, err
		}
		return nil, partition.outcomes.recordLocally(ctx, *all)
	})
	p.Handle(peer.MethodGet, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		return partition.localReader().serveGet(ctx, request)
	})
	p.Handle(peer.MethodScan, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		return partition.localReader().serveScan(ctx, request)
	})
	p.Handle(peer.MethodPurgePending, func(ctx context.Context, partition *Partition, _ []byte) ([]byte, error) {
		return peer.JSON(partition.waitPurged(ctx))
	})
	p.Handle(peer.MethodErase, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		args, err := peer.ReadJSON[eraseRequest](request)
		if err != nil {
			return nil, err
		}
		return nil, partition.erase(ctx, args.Sequence)
	})
	p.Handle(peer.MethodPurge, func(ctx context.Context, partition *Partition, request []byte) ([]byte, error) {
		args, err := peer.ReadJSON[purgeRequest](request)
		if err != nil {
			return nil, err
		}
		return nil, partition.purge(ctx, args)
	})
	p.Handle(peer.MethodFindIDs, serveFindIDs)
	p.peers.HandleLong(peer.MethodQuery, p.serveQuery)
}

// Handle registers the handler of a method whose requests begin with the index of a partition.
func (p *Partitions) Handle(method uint8, do func(ctx context.Context, partition *Partition, request []byte) ([]byte, error)) {
	p.peers.Handle(method, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		all := p.All()
		i := slices.IndexFunc(all, func(partition *Partition) bool { return len(request) > 0 && byte(partition.Index) == request[0] })
		if i < 0 || !all[i].HasReplica() {
			return nil, peer.ErrNoLeader // not open yet, or on other nodes only
		}
		return do(ctx, all[i], request[1:])
	})
}
