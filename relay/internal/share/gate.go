package share

import (
	"sync"

	"github.com/omnisales/edgerelay/relay"
)

// Gate limits how many of something are open at once, such as streams. It is safe for concurrent use.
type Gate struct {
	Resource relay.Resource
	Refusals *Refusals

	mu   sync.Mutex
	pool Pool
}

// Enter takes one unit for an owner, who must call Leave afterwards. If that exceeds a share, Enter notes the refusal
// and returns false.
func (g *Gate) Enter(o relay.Owner, limit Limit) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if who, exceeds := limit.Exceeds(o, g.pool.Usage(o), 1); exceeds {
		g.Refusals.Note(who, g.Resource)
		return false
	}
	g.pool.Add(o, 1)
	return true
}

// Leave returns a unit.
func (g *Gate) Leave(o relay.Owner) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pool.Add(o, -1)
}

// Open returns how many units are in use.
func (g *Gate) Open() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.pool.Total()
}
