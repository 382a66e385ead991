package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/spelling"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// authenticate finds out who sent the request, and for which tenant.
func (r *call) authenticate() (err error) {
	if err := r.checkHeaders(); err != nil {
		return err
	}
	if err := r.checkAuthFresh(); err != nil {
		return err
	}
	a := r.Access()
	a.OrDeleted = r.route != nil && r.route.ofDeleted
	if c, ok := r.Conn().(*drainConn); ok && r.opt.Authenticator.IsOpen() {
		a.Proxy = cmp.Or(c.proxy(), a.Proxy)
	}
	r.Principal, err = r.opt.Authenticator.Authenticate(a)
	if err != nil {
		return err
	}

	r.Tenant, r.TenantNamed = r.Principal.Tenant.Ordinal, a.Tenant != ""
	return nil
}

// checkAuthFresh returns an error if this node cannot check API keys, because its copy of them may be outdated.
func (r *call) checkAuthFresh() error {
	if r.route != nil && r.route.allowStale {
		return r.opt.Lease.CheckReplayed()
	}
	return r.opt.Lease.CheckLease()
}

// wrongRole returns the error for a sender whose role may not use the route.
func (r *call) wrongRole() error {
	format := "this request needs an API key with the role %s; yours has the role %s"
	if r.Principal.IsPerson() {
		format = "this request needs the role %s; your groups have the role %s in this tenant"
	}
	return &relay.Error{Code: relay.CodeForbidden, Message: fmt.Sprintf(format, r.route.roles(), r.Principal.Role)}
}

// roles returns the roles whose keys may use the route, the least powerful first.
func (r *route) roles() string {
	var names []string
	for _, role := range slices.Backward(relay.Roles) {
		if r.permits(role) {
			names = append(names, string(role))
		}
	}
	return strings.Join(names, " or ")
}

// checkHeaders rejects an ambiguous tenant or Idempotency-Key, because a change must not happen in the wrong tenant or
// twice.
func (r *call) checkHeaders() error {
	for _, name := range []string{"Edgerelay-Tenant", "Edgerelay-Store", "Idempotency-Key"} {
		switch values := r.Header().PeekAll(name); {
		case len(values) > 1:
			return relay.Invalid(name, "is given twice; send it once")
		case len(values) == 1 && len(values[0]) == 0:
			return relay.Invalid(name, "is empty; give it a value or leave it out")
		}
	}

	named := web.NamedTenants(r.Header(), r.QueryArgs())
	for _, name := range named {
		if name != "" && name != cmp.Or(named[:]...) {
			return relay.InvalidBecause("store", "the request's headers and parameters name different tenants; "+
				"name the tenant only once")
		}
	}
	return nil
}

// respondAllowed returns a handler that names the allowed methods. It does not support browsers on other sites: the API
// sends no CORS headers.
func respondAllowed(methods string) handlerFunc {
	return func(r *web.Request) error {
		r.Response.Header.Set("Allow", methods)
		r.SetStatusCode(fasthttp.StatusNoContent)
		return nil
	}
}

// allowed returns the documented methods of the path.
func (r *call) allowed() string {
	methods := []string{fasthttp.MethodOptions}
	for method, to := range r.methods {
		if to.ofPattern {
			continue
		}
		if methods = append(methods, method); method == fasthttp.MethodGet {
			methods = append(methods, fasthttp.MethodHead)
		}
	}
	slices.Sort(methods)
	return strings.Join(methods, ", ")
}

// mayBeEmpty lists the parameters that have a meaning when they are empty: the first page, a stream from now on,
// events without an ordering key, and the manual's index instead of a search.
var mayBeEmpty = []string{"cursor", "last_event_id", "ordering_key", "q"}

// checkQuery rejects unknown, repeated and empty parameters. If a misspelled filter were ignored, the response would
// contain everything.
func (r *call) checkQuery() error {
	if r.route.anyQuery {
		return nil
	}

	var seen []string
	for name, value := range r.QueryArgs().All() {
		n := string(name)
		namesTenant := n == "tenant" && !r.route.public
		switch {
		case !namesTenant && !slices.Contains(r.route.query, n):
			return r.route.unknownParameter(decode.Shorten(n))
		case slices.Contains(seen, n):
			return relay.Invalid(n, "is given twice; send it once")
		case len(value) == 0 && !slices.Contains(mayBeEmpty, n):
			return relay.Invalid(n, "is empty; give it a value or leave it out")
		case !utf8.Valid(value):
			return relay.Invalid(n, "is not valid UTF-8; percent-encode its UTF-8 bytes")
		}
		seen = append(seen, n)
	}
	return nil
}

func (r *route) unknownParameter(name string) error {
	known := slices.Clone(r.query)
	if !r.public {
		known = append(known, "tenant")
	}
	message := fmt.Sprintf("unknown query parameter %q%s; this request takes ", name, spelling.DidYouMean(name, slices.Values(known)))
	if len(known) == 0 {
		return relay.InvalidBecause(name, message+"none")
	}
	return relay.InvalidBecause(name, message+strings.Join(known, ", "))
}
