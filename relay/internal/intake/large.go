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

	// readBytes is how much of a tenant's large requests is read during a burst. It is above burstEnds, so that the
	// burst lasts while requests wait unread.
	readBytes = 32 << 20
	// maxReadWait keeps slow uploads from blocking the tenant's other requests.
	maxReadWait = 5 * time.Second
)

// room limits the bytes of a tenant's large events.
type room struct {
	read    *semaphore.Weighted // see WaitToRead
	working *semaphore.Weighted // see waitForRoom
}

// WaitToRead delays the reading of a large request with one event during a burst, so that its body waits on the
// connection instead of in memory. It never refuses a request. The caller must call leave after Publish.
func (i *Intake) WaitToRead(ctx context.Context, tenant uint32, size int) (leave func()) {
	if !i.burst.isActive() {
		return func() {}
	}

	ctx, cancel := context.WithTimeout(ctx, maxReadWait)
	defer cancel()

	read := i.roomOf(tenant).read
	weight := int64(min(size, readBytes))
	if read.Acquire(ctx, weight) != nil {
		return func() {}
	}
	return func() { read.Release(weight) }
}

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

	working := i.roomOf(tenant).working
	weight := int64(min(size, MaxEventBytes))
	if working.Acquire(ctx, weight) != nil {
		return nil, errNoRoom
	}
	return func() { working.Release(weight) }, nil
}

func (i *Intake) roomOf(tenant uint32) *room {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.rooms[tenant] == nil {
		i.rooms[tenant] = &room{read: semaphore.NewWeighted(readBytes), working: semaphore.NewWeighted(roomBytes)}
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
