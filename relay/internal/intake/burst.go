package intake

import "sync"

// A burst begins and ends when the waiting requests have this many bytes.
const (
	burstBegins = 64 << 20
	burstEnds   = 16 << 20
)

// burstDetector counts the bytes of the requests that wait for room.
type burstDetector struct {
	notify func(active bool) // may be nil

	mu     sync.Mutex
	bytes  int
	active bool
}

func (b *burstDetector) add(bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.bytes += bytes
	active := b.bytes >= burstBegins || b.active && b.bytes > burstEnds
	if active != b.active && b.notify != nil {
		b.notify(active)
	}
	b.active = active
}

func (b *burstDetector) isActive() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.active
}
