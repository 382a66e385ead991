package api

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// request is the state of one request. Its methods are those that all resources need: admission, parameters, the body,
// responses, audit records, idempotency and paging. Everything else belongs to the handler of a resource.
type request struct {
	*Server
	*fasthttp.RequestCtx
	route        *route
	methods      map[string]*route // of the path, by method
	principal    access.Principal
	tenant       uint32
	tenantNamed  bool          // the request names a tenant
	variables                  // of the path
	seededRandom *rand.ChaCha8 // set if there is an Idempotency-Key
	requestID    string        // the X-Request-Id
	code         string        // error code of the response
	published    int           // events that it published, without duplicates
	endSpan      EndPublish    // of a publish; nil: it has no span
	cause        error         // reason for a 5xx response, which is only logged
}

// owner returns whose shares the request uses.
func (r *request) owner() relay.Owner {
	return relay.Owner{Tenant: r.tenant, Customer: r.principal.Customer}
}

// seesSecrets reports whether the request's key may read the secrets of webhooks.
func (r *request) seesSecrets() bool { return r.principal.Role.Allows(manage) }

// readsLogs reports whether the request's key may read the logs of webhooks. Other keys learn how an attempt ended, but
// not what the endpoint or the network said.
func (r *request) readsLogs() bool { return r.principal.Role.Allows(read) }

// shownError returns an attempt's error as the sender may see it.
func (r *request) shownError(err string) string {
	if r.principal.Customer != "" {
		return relay.ErrorForCustomer(err)
	}
	return err
}

// shownURL returns a webhook's URL as the request's key may see it.
func (r *request) shownURL(w *relay.Webhook) string {
	if r.seesSecrets() {
		return w.URL
	}
	return destination.MaskURL(w.URL)
}

// readers returns a reader for each partition that can be read now, and warnings about the others.
func (r *request) readers() ([]state.Reader, []relay.Warning, error) {
	all, warnings, err := r.opt.Partitions.ReadBestEffort(context.Background())
	return slices.DeleteFunc(all, func(reader state.Reader) bool { return reader == nil }), warnings, err
}
