package server

import (
	"testing"
	"time"
)

// The metrics of a published and delivered event must cost next to nothing, compared with the 20 µs or more that the rest
// takes.
func BenchmarkEventMetrics(b *testing.B) {
	m := newEventMetrics()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			m.Published(1, 3*time.Millisecond)
			m.Committed(nil, 2*time.Millisecond)
			m.Delivered(9 * time.Millisecond)
		}
	})
}
