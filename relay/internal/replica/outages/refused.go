package outages

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Refused counts refused events. A node collects them in memory and adds them to the metadata every few seconds, so a
// flood of refusals causes no more writes than a trickle. Each tenant has one count for each of a fixed set of reasons.
type Refused struct {
	meta        *metadata.Group
	writing     peer.Mutex   // keeps store from adding counts again that were just dismissed
	earlyStores atomic.Int32 // that Collect has caused since the last regular one

	mu       sync.Mutex
	unstored refusedCounts
}

type refusedKey struct {
	tenant uint32
	reason string
}

type refusedCounts map[refusedKey]concern.RefusedEvents

func (c refusedCounts) add(e concern.RefusedEvents) {
	key := refusedKey{e.Tenant, e.Reason}
	c[key] = c[key].Plus(e)
}

// maxRefusedPerCommand keeps a command small, however many tenants there are.
const maxRefusedPerCommand = 1000

func newRefused(meta *metadata.Group) *Refused {
	return &Refused{meta: meta, writing: peer.NewMutex(), unstored: refusedCounts{}}
}

// Add counts refused events. It does no I/O.
func (r *Refused) Add(e concern.RefusedEvents) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unstored.add(e)
}

func (r *Refused) listUnstored() []concern.RefusedEvents {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.unstored))
}

// List returns the counts of the tenants from first to last in any order, including counts that have ended.
func (r *Refused) List(first, last uint32) ([]concern.RefusedEvents, error) {
	unstored := r.listUnstored() // first, so that a concurrent store hides nothing
	stored, err := metastate.RefusedEvents(r.meta.View(), first, last)

	all := refusedCounts{}
	for _, e := range append(stored, unstored...) {
		if first <= e.Tenant && e.Tenant <= last {
			all.add(e)
		}
	}
	return slices.Collect(maps.Values(all)), err
}

// maxEarlyStores keeps a flood of reads and refusals from becoming a flood of writes.
const maxEarlyStores = 10

// Serve starts to answer Collect of other nodes.
func (r *Refused) Serve() {
	r.meta.Peers.Handle(peer.MethodStoreRefused, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		if len(r.listUnstored()) > 0 && r.earlyStores.Add(1) <= maxEarlyStores {
			r.store(context.WithoutCancel(ctx)) // a proposal that is given up may be stored twice
		}
		return nil, nil
	})
}

// Collect makes the other nodes store their counts now, and waits until this node has them. It skips slow nodes.
func (r *Refused) Collect() {
	peer.AskOthers[struct{}](r.meta.Peers, peer.MethodStoreRefused, nil)

	ctx, cancel := context.WithTimeout(context.Background(), peer.LeaderWait/2)
	defer cancel()
	_ = r.meta.CatchUp(ctx) // without a leader, no count changes
}

// Dismiss deletes the counts of some tenants.
func (r *Refused) Dismiss(ctx context.Context, tenants []uint32) error {
	r.writing.Lock()
	defer r.writing.Unlock()

	if _, err := r.meta.Propose(ctx, &metastate.NoteRefusedEvents{Dismiss: tenants}); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.unstored, func(key refusedKey, _ concern.RefusedEvents) bool {
		return slices.Contains(tenants, key.tenant)
	})
	return nil
}

// store moves counts to the metadata. After an error, they stay for the next call.
func (r *Refused) store(ctx context.Context) {
	r.writing.Lock()
	defer r.writing.Unlock()

	counts := r.listUnstored()
	if len(counts) == 0 {
		return
	}
	counts = counts[:min(len(counts), maxRefusedPerCommand)]

	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	if _, err := r.meta.Propose(ctx, &metastate.NoteRefusedEvents{Add: counts}); err != nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, stored := range counts {
		key := refusedKey{stored.Tenant, stored.Reason}
		left := r.unstored[key]
		left.Count -= stored.Count
		r.unstored[key] = left
		if left.Count <= 0 {
			delete(r.unstored, key)
		}
	}
}
