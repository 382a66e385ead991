package api

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// customerChanges limits a customer's requests that change something, on each node. Each of them is a write to the
// metadata group and to the audit log, which all tenants share.
var customerChanges = relay.RateLimit{PerSecond: 1, Burst: 100}

// customerRates limits how often each customer does something. The zero value is ready for use.
type customerRates struct {
	mu      sync.Mutex
	fullAt  map[customerOfTenant]time.Time // when the customer has its whole burst again
	sweptAt time.Time
}

type customerOfTenant struct {
	tenant   uint32
	customer string
}

// take counts a request. If the request exceeds the limit, it is not counted, and take returns how long to wait.
func (c *customerRates) take(who customerOfTenant, limit relay.RateLimit, now time.Time) (wait time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fullAt == nil || c.sweptAt.Sub(now) > time.Minute { // the clock was set back
		c.fullAt, c.sweptAt = map[customerOfTenant]time.Time{}, now
	}
	if now.Sub(c.sweptAt) >= time.Minute {
		maps.DeleteFunc(c.fullAt, func(_ customerOfTenant, at time.Time) bool { return at.Before(now) })
		c.sweptAt = now
	}
	interval := time.Duration(float64(time.Second) / limit.PerSecond)
	used := max(c.fullAt[who].Sub(now), 0) + interval
	if wait = used - time.Duration(limit.Burst)*interval; wait > 0 {
		return wait
	}
	c.fullAt[who] = now.Add(used)
	return 0
}

// checkCustomerRate returns an error if the sender is a customer and has exceeded a limit. limit may be nil. what names
// the limited requests.
func (r *request) checkCustomerRate(rates *customerRates, limit *relay.RateLimit, what string) error {
	if r.principal.Customer == "" || limit == nil {
		return nil
	}
	wait := rates.take(customerOfTenant{r.tenant, r.principal.Customer}, *limit, r.opt.Now())
	if wait == 0 {
		return nil
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    "you have sent too many " + what + "; wait a moment, then try again",
		RetryAfter: int(math.Ceil(wait.Seconds())),
	}
}
