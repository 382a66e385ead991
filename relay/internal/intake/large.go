package intake

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
)

// MaxEventBytes is the default of --max-event-bytes, and its highest value.
const MaxEventBytes = 1 << 20

const (
	// roomBytes is how much of a tenant's large events a node works on at a time. The rooms of five nodes fit into the
	// tenant's share of a partition's queue.
	roomBytes = 7 << 20
	// maxRoomWait ends the wait if events are not being stored, or too slowly.
	maxRoomWait = 20 * time.Second
)

var errNoRoom = relay.Overloaded(2, "large events are being published faster than this node can store them")

// waitForRoom waits until the node can work on a single event whose request has size bytes. The caller must call leave
// when the event has been stored or refused. Small events never wait.
//
// An event is copied several times on its way to the disk, but a waiting request has only its body. And without the
// wait, a burst of 40 events would fill the partition's queue, which refuses the rest.
func (i *Intake) waitForRoom(ctx context.Context, tenant uint32, size int) (leave func(), err error) {
	if size <= cputurn.LargeEventBytes {
		return func() {}, nil
	}

	ctx, cancel := context.WithTimeout(ctx, maxRoomWait)
	defer cancel()

	i.burst.add(size)
	defer i.burst.add(-size)

	room := i.roomOf(tenant)
	weight := int64(min(size, MaxEventBytes))
	if room.Acquire(ctx, weight) != nil {
		return nil, errNoRoom
	}
	return func() { room.Release(weight) }, nil
}

func (i *Intake) roomOf(tenant uint32) *semaphore.Weighted {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.rooms[tenant] == nil {
		i.rooms[tenant] = semaphore.NewWeighted(roomBytes)
	}
	return i.rooms[tenant]
}

// checkSize returns an error if the event would be delivered with too many bytes.
func (i *Intake) checkSize(e *relay.Event) *relay.Error {
	size := bodySize(e)
	limit := i.opt.MaxEventBytes
	if size <= limit {
		return nil
	}

	remedy := "; shorten data, or raise --max-event-bytes"
	if limit >= MaxEventBytes {
		remedy = ", the most that --max-event-bytes allows; shorten data, or send a link to the rest"
	}

	message := fmt.Sprintf("the event would be delivered with %d bytes, more than the limit of %d%s", size, limit, remedy)
	return &relay.Error{Code: relay.CodeTooLarge, Field: "data", Message: message}
}
