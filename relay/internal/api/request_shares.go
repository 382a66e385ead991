package api

import (
	"context"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// requestLimit limits the requests that a node works on at once. Some of them take long, such as a test event to a
// receiver that hangs.
var requestLimit = share.Limit{Total: 4096, Rule: share.Half}

var errTooManyRequests = &relay.Error{
	Code:       relay.CodeOverloaded,
	Message:    "too many of your requests are in progress; wait for their responses, then try again",
	RetryAfter: 1,
}

// enter counts the request as in progress until leave is called. Publishes don't count, because they have the shares of
// the publish queue. Requests of admins don't count either, because they must get through to find the cause.
func (r *request) enter() (leave func(), err error) {
	if r.tenant == 0 || r.route.role == publish || r.principal.Role == relay.RoleAdmin {
		return func() {}, nil
	}
	owner := r.owner()
	if !r.requests.Enter(owner, requestLimit) {
		return nil, errTooManyRequests
	}
	return func() { r.requests.Leave(owner) }, nil
}

// customerChanges limits a customer's requests that change something, on each node. Each of them is a write to the
// metadata group and to the audit log, which all tenants share.
var customerChanges = relay.RateLimit{PerSecond: 1, Burst: 100}

// customerRates limits how often each customer does something. The zero value is ready for use.
type customerRates struct {
	mu      sync.Mutex
	fullAt  map[relay.Owner]time.Time // when the customer has its whole burst again
	sweptAt time.Time
}

// take counts a request. If the request exceeds the limit, it is not counted, and take returns how long to wait.
func (c *customerRates) take(who relay.Owner, limit relay.RateLimit, now time.Time) (wait time.Duration) {
	interval := time.Duration(float64(time.Second) / limit.PerSecond)
	return c.spend(who, interval, time.Duration(limit.Burst)*interval, now)
}

// spend adds to a customer's debt, which shrinks as time passes. If the debt would exceed most, it stays as it is, and
// spend returns how long to wait.
func (c *customerRates) spend(who relay.Owner, cost, most time.Duration, now time.Time) (wait time.Duration) {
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

// checkCustomerRate returns an error if the sender is a customer and has exceeded a limit. limit may be nil. what names
// the limited requests.
func (r *request) checkCustomerRate(rates *customerRates, limit *relay.RateLimit, what string) error {
	if r.principal.Customer == "" || limit == nil {
		return nil
	}
	wait := rates.take(r.owner(), *limit, r.opt.Now())
	if wait == 0 {
		return nil
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    "you have sent too many " + what + "; wait a moment, then try again",
		RetryAfter: int(math.Ceil(wait.Seconds())),
	}
}

// A customer's reads may run plugins for rebuildTime at once, and then for one part in pluginTimeShare of the time.
const pluginTimeShare = 20

// pluginRunLimit limits the plugin runs of customers that wait. It leaves a tenant room in its queue for such runs.
var pluginRunLimit = share.Limit{Total: 24, Rule: share.Half}

var errPluginTime = &relay.Error{
	Code:       relay.CodeOverloaded,
	Message:    "you have asked for too many request bodies in a short time; wait a moment, then try again",
	RetryAfter: 1,
}

// replayChain runs the plugin chain of a delivery again. For a customer, that counts against its shares.
func (b *bodies) replayChain(ctx context.Context, e *relay.Event, revision uint32, attemptAt int64) (*relay.ChainResult, error) {
	owner := b.owner()
	if owner.Customer == "" {
		return b.opt.Deliveries.ReplayChain(ctx, b.webhook, e, revision, attemptAt, b.steps)
	}
	if b.pluginTime.spend(owner, 0, pluginTimeShare*rebuildTime, b.opt.Now()) > 0 {
		b.opt.Refusals.Note(owner, relay.ResourcePluginTime)
		return nil, errPluginTime
	}
	if !b.pluginRuns.Enter(owner, pluginRunLimit) {
		return nil, errPluginTime
	}
	defer b.pluginRuns.Leave(owner)
	out, err := b.opt.Deliveries.ReplayChain(ctx, b.webhook, e, revision, attemptAt, b.steps)
	for i := 0; out != nil && i < len(out.Steps); i++ {
		took := time.Duration(out.Steps[i].DurationUS) * time.Microsecond
		b.pluginTime.spend(owner, pluginTimeShare*took, math.MaxInt64, b.opt.Now())
	}
	return out, err
}
