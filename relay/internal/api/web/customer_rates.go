package web

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// CustomerRates limits how often each customer does something. The zero value is ready for use.
type CustomerRates struct {
	mu      sync.Mutex
	fullAt  map[relay.Owner]time.Time // when the customer has its whole burst again
	sweptAt time.Time
}

// take counts a request. If the request exceeds the limit, it is not counted, and take returns how long to wait.
func (c *CustomerRates) take(who relay.Owner, limit relay.RateLimit, now time.Time) (wait time.Duration) {
	interval := time.Duration(float64(time.Second) / limit.PerSecond)
	return c.Spend(who, interval, time.Duration(limit.Burst)*interval, now)
}

// Spend adds to a customer's debt, which shrinks as time passes. If the debt would exceed most, it stays as it is, and
// spend returns how long to wait.
func (c *CustomerRates) Spend(who relay.Owner, cost, most time.Duration, now time.Time) (wait time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fullAt == nil || c.sweptAt.Sub(now) > time.Minute { // the clock was set back
		c.fullAt, c.sweptAt = map[relay.Owner]time.Time{}, now
	}
	if now.Sub(c.sweptAt) >= time.Minute {
		maps.DeleteFunc(c.fullAt, func(_ relay.Owner, at time.Time) bool { return at.Before(now) })
		c.sweptAt = now
	}
	used := max(c.fullAt[who].Sub(now), 0) + cost
	if wait = used - most; wait > 0 {
		return wait
	}
	c.fullAt[who] = now.Add(used)
	return 0
}

// CheckCustomerRate returns an error if the sender is a customer and has exceeded a limit. limit may be nil. what names
// the limited requests.
func (r *Request) CheckCustomerRate(rates *CustomerRates, limit *relay.RateLimit, what string) error {
	if r.Principal.Customer == "" || limit == nil {
		return nil
	}
	wait := rates.take(r.Owner(), *limit, r.Node.Now())
	if wait == 0 {
		return nil
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    "you have sent too many " + what + "; wait a moment, then try again",
		RetryAfter: int(math.Ceil(wait.Seconds())),
	}
}
