package partition

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// Serve starts to answer calls from other nodes.
func (pa *Partitions) Serve() {
	pa.opt.Node.SetExportBarrier(pa.CatchUpGroup)
	pa.Handle(peer.MethodReadIndex, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		return peer.ServeReadIndex(ctx, p.group, request)
	})
	pa.Handle(peer.MethodProposeReplay, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		result, err := p.Propose(ctx, request)
		if err != nil {
			return nil, err
		}
		return peer.JSON(result.Replayed, nil)
	})
	pa.Handle(peer.MethodRecord, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		all, err := peer.ReadJSON[[]*relay.Outcome](request)
		if err != nil {
			return nil, err
		}
		return nil, p.outcomes.recordLocally(ctx, *all)
	})
	pa.Handle(peer.MethodGet, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		return p.localReader().serveGet(ctx, request)
	})
	pa.Handle(peer.MethodScan, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		return p.localReader().serveScan(ctx, request)
	})
	pa.Handle(peer.MethodReadLocal, func(_ context.Context, p *Partition, request []byte) ([]byte, error) {
		return p.localReader().serveLocalRead(request)
	})
	pa.Handle(peer.MethodFindText, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		return p.localReader().serveFindText(ctx, request)
	})
	pa.Handle(peer.MethodErase, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		args, err := peer.ReadJSON[eraseRequest](request)
		if err != nil {
			return nil, err
		}
		return nil, p.erase(ctx, args.Sequence)
	})
	pa.Handle(peer.MethodPurge, func(ctx context.Context, p *Partition, request []byte) ([]byte, error) {
		args, err := peer.ReadJSON[purgeRequest](request)
		if err != nil {
			return nil, err
		}
		return nil, p.purge(ctx, args)
	})
	pa.peers.Handle(peer.MethodDeliveryCounts, pa.serveDeliveryCounts)
}

// Handle registers the handler of a method whose requests begin with the index of a partition.
func (pa *Partitions) Handle(method uint8, do func(ctx context.Context, p *Partition, request []byte) ([]byte, error)) {
	pa.peers.Handle(method, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		all := pa.All()
		i := slices.IndexFunc(all, func(p *Partition) bool { return len(request) > 0 && byte(p.Index) == request[0] })
		if i < 0 || all[i].group == nil {
			return nil, peer.ErrNoLeader // not open yet, or on other nodes only
		}
		return do(ctx, all[i], request[1:])
	})
}
