package openapi

import "slices"

// riskyRoutes take the header Edgerelay-Ask-First.
var riskyRoutes = []string{
	"PUT /api/webhooks/{id}",
	"PATCH /api/webhooks/{id}",
	"PUT /api/settings",
	"PATCH /api/settings",
	"POST /api/webhooks/{id}/replay",
	"POST /api/webhooks/{id}/resend",
	"POST /api/webhooks/{id}/unsent/resend",
	"POST /api/failures/replay",
}

// addAskFirst describes the header Edgerelay-Ask-First, if the route takes it. Only the response names it, because
// another parameter would change the method signatures of generated Java clients.
func (r Route) addAskFirst(operation *Object) {
	if slices.Contains(riskyRoutes, r.Method+" "+r.Path) {
		operation.At("responses").Set("428", Ref("responses", "Unconfirmed"))
	}
}
