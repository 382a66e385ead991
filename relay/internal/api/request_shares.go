package api

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// requestLimit limits the requests that a node works on at once. Some of them take long, such as a test event to a
// receiver that hangs.
var requestLimit = share.Limit{Total: 4096, Rule: share.Half}

var errTooManyRequests = relay.Overloaded(1,
	"too many of your requests are in progress; wait for their responses, then try again")

// enter counts the request as in progress until leave is called. Publishes don't count, because they have the shares of
// the publish queue. Requests of admins don't count either, because they must get through to find the cause.
func (r *call) enter() (leave func(), err error) {
	if r.Tenant == 0 || r.route.role == send || r.Principal.Role == relay.RoleAdmin {
		return func() {}, nil
	}
	owner := r.Owner()
	if !r.requests.Enter(owner, requestLimit) {
		return nil, errTooManyRequests
	}
	return func() { r.requests.Leave(owner) }, nil
}

// customerChanges limits a customer's requests that change something, on each node. Each of them is a write to the
// metadata group and to the audit log, which all tenants share.
var customerChanges = relay.RateLimit{PerSecond: 1, Burst: 100}
