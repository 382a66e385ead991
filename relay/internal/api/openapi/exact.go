package openapi

import "strings"

// Route has the properties of a route that determine its shared parameters, headers and errors.
type Route struct {
	Method, Path   string
	Public         bool // needs no API key
	Body           bool // takes a body
	IdempotencyKey bool // takes a general Idempotency-Key
}

// Exact returns the document that allows only what this release accepts and returns, as JSON.
func Exact(routes []Route) ([]byte, error) {
	doc, err := assemble(routes)
	if err != nil {
		return nil, err
	}
	return doc.MarshalJSON()
}

func assemble(routes []Route) (*Object, error) {
	doc, err := Source()
	if err != nil {
		return nil, err
	}

	for _, route := range routes {
		operation := doc.At("paths", route.Path, strings.ToLower(route.Method))
		if operation == nil {
			continue // a test of package api names the route
		}

		route.addParameters(operation)
		route.addETag(doc, operation)
		route.addAskFirst(operation)
		route.addHeaders(operation.At("responses"))
		route.addErrors(operation.At("responses"))
	}

	Route{}.addHeaders(doc.At("components", "responses"))
	return doc, nil
}

func (r Route) addParameters(operation *Object) {
	parameters := append(operation.List("parameters"), Ref("parameters", "RequestId"))
	if !r.Public {
		parameters = append(parameters, Ref("parameters", "TenantHeader"), Ref("parameters", "Tenant"))
	}
	if r.IdempotencyKey {
		parameters = append(parameters, Ref("parameters", "IdempotencyKey"))
	}
	operation.Set("parameters", parameters)
}

func (r Route) addHeaders(responses *Object) {
	for _, response := range responses.Children() {
		if response.Has("$ref") {
			continue // the referenced response has the headers
		}

		headers := response.At("headers").Clone()
		headers.Set("X-Request-Id", Ref("headers", "X-Request-Id"))
		if r.IdempotencyKey {
			headers.Set("Idempotent-Replayed", Ref("headers", "Idempotent-Replayed"))
		}
		response.Set("headers", headers)
	}
}

// addErrors adds the errors that any request of this kind can get. Errors of a single route are in its description.
func (r Route) addErrors(responses *Object) {
	shared := []struct {
		status, name string
		possible     bool
	}{
		{"400", "Invalid", true},
		{"401", "Unauthorized", !r.Public},
		{"403", "Forbidden", !r.Public},
		{"404", "NotFound", !r.Public},
		{"408", "TooSlow", true},
		{"409", "Conflict", r.IdempotencyKey},
		{"413", "TooLarge", true},
		{"415", "UnsupportedMediaType", r.Body},
		{"429", "Overloaded", true},
		{"431", "HeadersTooLarge", true},
		{"500", "Internal", true},
		{"503", "Unavailable", true},
	}

	for _, e := range shared {
		if e.possible && !responses.Has(e.status) {
			responses.Set(e.status, Ref("responses", e.name))
		}
	}
}
