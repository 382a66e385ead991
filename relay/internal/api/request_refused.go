package api

import (
	"strings"
)

// refuse responds with an error, and counts the request if it was meant to publish. The request may have ended before
// its route or its sender was known.
func (r *call) refuse(err error) {
	r.Fail(err)

	path := strings.TrimSuffix(string(r.Path()), "/")
	if !r.IsPost() || path != "/api/events" && path != "/api/events/batch" {
		return
	}

	if r.Tenant == 0 {
		if sender, err := r.opt.Authenticator.Authenticate(r.Access()); err == nil {
			r.Principal = sender
			r.Tenant = sender.Tenant.Ordinal
		}
	}
	r.opt.Judge.CountRefused(r.Tenant, r.opt.KeyStore.KeyIn(r.Access().Authorization), err)
}
