package partition

import (
	"context"
	"log/slog"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// The pending limit shrinks to 0 as the disk fills, and then nothing is accepted. This starts at the second check, and
// ends when there is space again.
func TestPendingLimitShrinksAsTheDiskFills(t *testing.T) {
	const gb = 1 << 30
	free := uint64(0)
	d := NewDisk(func() (uint64, uint64, error) { return free, 100 * gb, nil }, slog.New(slog.DiscardHandler))
	opt := Options{Options: metadata.Options{Registry: registry.New(), Clock: clock.New(nil)}, MaxPending: 1000, Disk: d}
	opt.Types = catalogue.New()
	partitions := &Partitions{host: host{opt: opt, meta: &metadata.Group{}}}
	p := partitions.newPartition(Identity{})
	p.leading.dispatcher = struct{ partitionstate.Dispatcher }{}
	for _, c := range []struct {
		free           uint64
		first, want    int
		firstFull, low bool
	}{{50 * gb, 1000, 1000, false, false}, {10 * gb, 1000, 1000, false, false}, {1 * gb, 1000, 0, false, true}, {7.5 * gb, 500, 500, false, true}, {11 * gb, 1000, 1000, false, true}, {13 * gb, 1000, 1000, false, false}} {
		free = c.free
		d.check()
		if got := d.pendingLimit(1000); got != c.first || d.full.Load() != c.firstFull {
			t.Errorf("at the first check with %d GB free the limit is %d, want %d", free/gb, got, c.first)
		}
		d.check()
		if got := d.pendingLimit(1000); got != c.want || d.low.Load() != c.low {
			t.Errorf("with %d GB free the limit is %d, want %d", free/gb, got, c.want)
		}
		_, err := p.admit(context.Background(), []partitionstate.NewEvent{{Event: &relay.Event{Tenant: 1, ID: "evt_1"}}})
		// An admitted event reaches Enqueue, which finds that this node does not lead.
		if refused := err == error(errDiskFull); refused != (free < 5*gb) || !refused && err != error(peer.ErrNoLeader) {
			t.Errorf("with %d GB free: %v", free/gb, err)
		}
	}
}
