package inbound

import (
	"bytes"

	"github.com/omnisales/edgerelay/relay/internal/content"
)

// readContent reads the body, or the query if that takes its place.
func (v *Verified) readContent() {
	parameters := v.ownParameters()
	hasBody := len(bytes.TrimSpace(v.Body)) > 0

	mayBeData := v.endpoint.UsesToken() // a signature doesn't cover the query
	isQuery := !hasBody && len(parameters) > 0 && mayBeData
	if isQuery {
		v.content = content.ReadFields(parameters, "")
	} else {
		v.content = content.Read(string(v.Header.Peek("Content-Type")), v.Body)
	}

	v.isEvent = v.Method == "POST" || v.Method == "PUT" || v.Method == "GET" && mayBeData && (isQuery || hasBody)
	v.lacksQuery = len(parameters) > 0 && !isQuery
	for _, warning := range v.content.Warnings {
		v.Warn(warning)
	}
}

// ownParameters returns the parameters of the query, without those that have a secret.
func (v *Verified) ownParameters() (own []content.Field) {
	hidden := v.compiled.hidden
	for name, value := range parameters(v.Query) {
		// The first part of a secret with a question mark is not recognized by its text.
		isToken := name == "token" && v.endpoint.UsesToken() && v.endpoint.TokenHeader == ""
		if !isToken && !hidden.shownBy(name) && !hidden.shownBy(value) {
			own = append(own, content.Field{Name: name, Value: value})
		}
	}
	return own
}
