package partition

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Events reads committed events and their deliveries, and sends them again. It implements api.EventStore.
type Events struct {
	*host
	partitions *Partitions
	peerCounts *peer.Cache[[]partitionCounts]
}

// NewEvents returns the events of all partitions.
func NewEvents(partitions *Partitions) *Events {
	peerCounts := peer.NewCache[[]partitionCounts](partitions.peers, peer.MethodDeliveryCounts)
	return &Events{&partitions.host, partitions, peerCounts}
}

// ReadLinearizable returns readers of all partitions, by index, with everything that was committed before the call. An
// error that is not a *relay.Error comes from the disk.
func (e *Events) ReadLinearizable(ctx context.Context) ([]state.Reader, error) {
	readers, missing, err := e.ReadBestEffort(ctx)
	if err == nil && len(missing) > 0 {
		return nil, peer.ErrPartitionNoLeader
	}
	return readers, err
}

// ReadBestEffort is like ReadLinearizable, for callers that prefer a partial result to none. If a partition has no
// leader, its reader shows the state of one of its replicas. The reader is nil if none answers.
func (e *Events) ReadBestEffort(ctx context.Context) ([]state.Reader, []relay.Warning, error) {
	for e.partitions.waitActive(ctx) != nil {
		all := e.partitions.Started()
		found := openReaders(ctx, all)
		if changed, err := e.setChanged(ctx, all[len(all)-1].Set, found); err != nil || !changed {
			readers := make([]state.Reader, len(all))
			for i, s := range found {
				readers[i] = s.reader
			}
			return withDropped(all, readers), warningsOf(found), err
		}
	}
	return nil, nil, peer.ErrNoLeader
}

// FindEvent calls find for one partition after the other until it returns true. It starts with the partitions that the
// id hashes to, so that the state of the others does not matter if the event is there.
func (e *Events) FindEvent(
	ctx context.Context, tenant uint32, orderingKey, id string,
	find func(index int, reader state.Reader) (ok bool, err error),
) ([]relay.Warning, error) {
	for e.partitions.waitActive(ctx) != nil {
		all := e.partitions.Started()
		var searched []partitionRead
		for _, partitions := range searchOrder(all, tenant, orderingKey, id) {
			found := openReaders(ctx, partitions)
			for i, s := range found {
				if s.reader == nil || e.ctx.Err() != nil {
					continue
				}
				if ok, err := find(s.Index, s.reader); ok || err != nil {
					return warningsOf(found[i : i+1]), err
				}
			}
			searched = append(searched, found...)
		}
		if changed, err := e.setChanged(ctx, all[len(all)-1].Set, searched); err != nil || !changed {
			if missing := warningsOf(searched); err == nil && len(missing) > 0 {
				err = &relay.Error{
					Code:       relay.CodeUnavailable,
					Message:    "not found, but some nodes are down: " + missing[0].Message,
					RetryAfter: 1,
				}
			}
			return nil, err
		}
	}
	return nil, peer.ErrNoLeader
}

// searchOrder returns the order in which to look for an event: first its partition in each set, newest set first, then
// all others at once. An event with an ordering key is among the others if the key is not given, because the key
// selects the partition.
func searchOrder(all []*Partition, tenant uint32, orderingKey, id string) (order [][]*Partition) {
	var others []*Partition
	for len(all) > 0 {
		rest := len(all) - all[len(all)-1].setSize
		set := all[rest:]
		i := relay.Partition(tenant, orderingKey, id, len(set))
		order = append(order, set[i:i+1])
		others = append(append(others, set[:i]...), set[i+1:]...)
		all = all[:rest]
	}
	return append(order, others)
}

// setChanged reports whether a newer partition set has become active since the partitions were read, and waits until
// this node has opened it. All partitions of the old set are closed before, so any one of them that was read from its
// leader can tell.
func (e *Events) setChanged(ctx context.Context, set uint32, found []partitionRead) (bool, error) {
	if e.ctx.Err() != nil {
		return false, peer.ErrNoLeader // the service is closing and must read nothing more
	}
	i := slices.IndexFunc(found, func(s partitionRead) bool { return s.Set == set && !s.stale })
	if i < 0 {
		return false, nil
	}
	closed, err := partitionstate.LoadClosed(found[i].reader)
	if err != nil || closed == nil {
		return false, err
	}
	if err := e.meta.CatchUp(ctx); err != nil {
		return false, err
	}
	placed, err := metastate.LoadPlacement(e.meta.View())
	if err != nil || placed.PartitionSet == set {
		return false, err // the new set is not active yet
	}
	if e.partitions.waitSet(ctx, placed.PartitionSet) == nil {
		return false, peer.ErrNoLeader
	}
	return true, nil
}

// partitionRead is a partition with the best reader that is available now.
type partitionRead struct {
	*Partition
	reader state.Reader // nil: no node answers
	stale  bool         // the reader may lack the newest entries
}

// openReaders returns a reader for each partition, with everything that was committed before the call. If a partition
// has no leader, the reader shows the state of one of its replicas.
func openReaders(ctx context.Context, all []*Partition) []partitionRead {
	found := make([]partitionRead, len(all))
	var wg sync.WaitGroup
	for i, p := range all {
		wg.Go(func() { found[i] = p.openReader(ctx) })
	}
	wg.Wait()
	return found
}

func (p *Partition) openReader(ctx context.Context) partitionRead {
	reader := p.Reader()
	if _, here := reader.(localReader); here {
		return partitionRead{p, reader, p.CatchUp(ctx) != nil}
	}
	if responds(reader) {
		return partitionRead{p, reader, false}
	}
	for _, node := range p.Placement().Replicas {
		if reader := (remote{p, node}); responds(reader) {
			return partitionRead{p, reader, true}
		}
	}
	return partitionRead{p, nil, true}
}

// readLinearizable returns readers of the given partitions with everything that was committed before the call.
func readLinearizable(ctx context.Context, all []*Partition) ([]state.Reader, error) {
	readers := make([]state.Reader, len(all))
	for i, s := range openReaders(ctx, all) {
		if readers[i] = s.reader; s.stale {
			return nil, peer.ErrPartitionNoLeader
		}
	}
	return readers, nil
}

func responds(r state.Reader) bool {
	_, _, err := r.Get([]byte{0})
	return err == nil
}

// warningsOf returns warnings about partitions that were not read or may lack the newest entries.
func warningsOf(found []partitionRead) (warnings []relay.Warning) {
	var old, none []string
	for _, s := range found {
		switch {
		case s.reader == nil:
			none = append(none, fmt.Sprint(s.ID))
		case s.stale:
			old = append(old, fmt.Sprint(s.ID))
		}
	}
	warn := func(message string, partitions []string) {
		if len(partitions) > 0 {
			warnings = append(warnings, relay.Warning{Code: "partition_unavailable", Message: fmt.Sprintf(message, strings.Join(partitions, ", "))})
		}
	}
	warn("data is missing: no node that holds partition %s can be reached", none)
	warn("the newest data may be missing: partition %s has no leader", old)
	return warnings
}

// ReadLocal returns readers of all partitions that ever accepted events, by index. They read the local replica without
// a barrier, or the leader if there is no local replica.
func (p *Partitions) ReadLocal() []state.Reader {
	all := p.Started()
	if len(all) == 0 {
		return nil
	}
	readers := make([]state.Reader, len(all))
	for i, partition := range all {
		readers[i] = partition.Reader()
	}
	return withDropped(all, readers)
}

// withDropped puts an empty reader in front for each dropped partition, so that a reader's position is the index of its
// partition.
func withDropped(all []*Partition, readers []state.Reader) []state.Reader {
	return append(slices.Repeat([]state.Reader{partitionstate.EmptyReader{}}, all[0].Index), readers...)
}
