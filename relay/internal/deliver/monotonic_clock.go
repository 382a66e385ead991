package deliver

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// monotonicClock is a wall clock that never goes back, so whatever was due stays due. It continues from the latest time
// it returned or found in the partition's log. While it is ahead of the system clock it runs at half speed, because the
// next leader's clock will not be ahead by that much.
type monotonicClock struct {
	wall   func() time.Time
	mu     sync.Mutex
	last   time.Time
	lastAt time.Time // when last was returned
}

func (m *monotonicClock) now() time.Time { return m.advanceTo(0) }

// advanceTo moves the clock to the time of a committed entry if that is later, so that whatever the entry made due at
// once is due.
func (m *monotonicClock) advanceTo(stamp int64) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	// Round(0) removes the monotonic reading. The time that has passed is measured with lastAt.
	wall, at := m.wall().Round(0), time.Now()
	m.last, m.lastAt = health.Later(health.Later(m.last.Add(at.Sub(m.lastAt)/2), wall), time.UnixMilli(stamp)), at
	return m.last
}
