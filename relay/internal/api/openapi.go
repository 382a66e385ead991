package api

import (
	"sync"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

// ExactDocument returns the exact OpenAPI document as JSON. Tests check requests and responses against it.
func ExactDocument() ([]byte, error) {
	return openapi.Exact(documentRoutes(routes(&Options{}, &resources{})))
}

// openAPI returns a function that builds the served OpenAPI document at the first call.
func openAPI(all []route) func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) { return openapi.Served(documentRoutes(all)) })
}

func documentRoutes(all []route) []openapi.Route {
	described := make([]openapi.Route, len(all))
	for i, r := range all {
		described[i] = openapi.Route{
			Method:         r.method,
			Path:           r.path,
			Public:         r.public,
			Body:           len(r.types) > 0,
			IdempotencyKey: r.takesIdempotencyKey(),
		}
	}
	return described
}

// takesIdempotencyKey reports whether requests accept a general Idempotency-Key.
func (r *route) takesIdempotencyKey() bool { return r.method == "POST" && !r.keyIsEventID }
