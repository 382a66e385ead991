package web

import (
	"math"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// CheckCustomerRate returns an error if the sender is a customer and has exceeded a limit. limit may be nil. what names
// the limited requests.
func (r *Request) CheckCustomerRate(rates *ratelimit.ByOwner, limit *relay.RateLimit, what string) error {
	if r.Principal.Customer == "" || limit == nil {
		return nil
	}
	wait := rates.Take(r.Owner(), *limit, r.Node.Now())
	if wait == 0 {
		return nil
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    "you have sent too many " + what + "; wait a moment, then try again",
		RetryAfter: int(math.Ceil(wait.Seconds())),
	}
}
