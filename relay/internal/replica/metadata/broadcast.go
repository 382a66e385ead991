package metadata

import "sync"

// broadcast lets many goroutines wait for the next change.
type broadcast struct {
	mu   sync.Mutex
	next chan struct{} // closed at the next change
}

func (b *broadcast) wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

func (b *broadcast) notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}
