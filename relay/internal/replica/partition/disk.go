package partition

import (
	"context"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// Disk watches the free space and decides how this node reacts when its disk fills up. Outcomes, flushes and
// compactions still need cluster.DiskReserve, and a failed write ends the process.
//
//   - Below twice the reserve, the node has low disk space, until there is half a reserve more. It transfers its
//     leaderships to nodes with enough space, and gets only those that no other node can take.
//   - The partitions that it still leads accept fewer pending deliveries, down to none at the reserve. So the tenants
//     with the most pending deliveries are rejected first.
//   - Below the reserve, the node accepts no events.
//
// Outcomes are always recorded.
type Disk struct {
	free   func() (free, total uint64, err error)
	logger *slog.Logger
	// Changed has a value after IsLow has changed.
	Changed  chan struct{}
	low      atomic.Bool
	full     atomic.Bool
	pressure atomic.Int64 // 0 to maxDiskPressure
	rejected atomic.Uint64
}

// NewDisk returns a Disk that measures the free space with the given function.
func NewDisk(free func() (free, total uint64, err error), logger *slog.Logger) *Disk {
	return &Disk{free: free, logger: logger, Changed: make(chan struct{}, 1)}
}

const (
	// maxDiskPressure is the value of Disk.pressure at the reserve. It is 0 at twice the reserve.
	maxDiskPressure = 1 << 20
	diskEvery       = time.Second
)

// Watch checks the disk every second until ctx ends. It needs a goroutine of its own, because deleting data may take
// minutes.
func (d *Disk) Watch(ctx context.Context) {
	for cluster.WaitAlignedTick(ctx, diskEvery) {
		d.check()
	}
}

// check measures the free space.
func (d *Disk) check() {
	free, total, err := d.free()
	if err != nil {
		d.logger.Warn("failed to measure free disk space", "error", err)
		return
	}
	minFree := cluster.DiskReserve(total)
	wasLow := d.low.Load()
	if low := free < 2*minFree || wasLow && free < 2*minFree+minFree/2; low != wasLow {
		d.low.Store(low)
		if low {
			d.logger.Warn("low disk space: leadership moves to nodes with more space, if there are any", "free_bytes", free)
		} else {
			d.logger.Info("disk space is sufficient again", "free_bytes", free)
		}
		queue.Wake(d.Changed)
	}
	// At the first check with low space nothing is rejected, however fast the disk filled up: other nodes may lead by
	// the second.
	if !wasLow {
		free = max(free, 2*minFree)
	}
	d.pressure.Store(int64(maxDiskPressure * (2*minFree - min(max(free, minFree), 2*minFree)) / max(minFree, 1)))
	full := free < minFree
	switch wasFull := d.full.Swap(full); {
	case full && !wasFull:
		d.logger.Warn("disk almost full: rejecting new events. Free some space, or lower --retention-bytes", "free_bytes", free)
	case wasFull && !full:
		d.logger.Info("accepting new events again", "free_bytes", free)
	}
}

// DiskSpace has numbers of bytes. Below LowLimit of free space, other nodes take over the node's partitions. Below
// FullLimit, the node accepts no events.
type DiskSpace struct{ Free, Total, LowLimit, FullLimit uint64 }

// Space measures the disk.
func (d *Disk) Space() (DiskSpace, error) {
	free, total, err := d.free()
	reserve := cluster.DiskReserve(total)
	return DiskSpace{free, total, 2 * reserve, reserve}, err
}

// Free returns the free space in bytes.
func (d *Disk) Free() (uint64, error) {
	free, _, err := d.free()
	return free, err
}

// IsLow reports whether other nodes should lead because of the disk.
func (d *Disk) IsLow() bool { return d.low.Load() }

// IsFull reports whether the partitions that this node leads accept no events.
func (d *Disk) IsFull() bool { return d.full.Load() }

var errDiskFull = relay.TryAgain(30, "the server is temporarily out of storage")

// CheckFull returns an error if the disk is full.
func (d *Disk) CheckFull() error {
	if d.full.Load() {
		return errDiskFull
	}
	return nil
}

// pendingLimit returns how many deliveries may be pending, of at most the given number.
func (d *Disk) pendingLimit(most int) int {
	if most == 0 {
		return math.MaxInt32 // far below an overflow of the sums
	}
	return int(float64(most) * (1 - float64(d.pressure.Load())/maxDiskPressure))
}
