package render

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Request has the parts of a request that depend on the webhook's plugins.
type Request struct {
	Method  string
	Path    string      // for relay.JoinPath
	Headers [][2]string // set by plugins; they replace those of the webhook
	Body    []byte
}

// NewRequest returns the request for an event's JSON. chain is the result of the webhook's plugins, or nil if it has
// none. A raw body is not put into the webhook's format, and its type replaces any other Content-Type. ui is as for
// Body.
func NewRequest(w *relay.Webhook, event []byte, chain *relay.ChainResult, ui string) Request {
	if chain == nil && w.Method == relay.MethodGet {
		return Request{Method: w.Method}
	}
	if chain == nil {
		return Request{Method: cmp.Or(w.Method, "POST"), Body: Body(w, event, ui)}
	}

	r := Request{cmp.Or(chain.Method, w.Method, "POST"), chain.Path, chain.Headers, chain.Body}
	switch {
	case r.Method == relay.MethodGet, destination.KindOf(w.URL).IsTombstone(chain.Method):
		r.Body = nil
	case chain.ContentType == "":
		r.Body = Body(w, r.Body, ui)
	default:
		others := slices.DeleteFunc(slices.Clone(r.Headers), IsContentType)
		r.Headers = append(others, [2]string{"Content-Type", chain.ContentType})
	}
	return r
}

// IsEvent reports whether the result of NewRequest has the event's JSON as its body, whatever else changes later.
func IsEvent(w *relay.Webhook, chain *relay.ChainResult) bool {
	return chain == nil && w.Format == "" && w.Method != relay.MethodGet
}

// Hash returns a hash of the parts of a request that the log shows. It is never 0. Attempts store it, so the result
// must be the same in all releases.
func (r *Request) Hash() uint64 {
	var h xxhash.Digest
	h.Reset()
	add := func(text string) { // writes to a Digest cannot fail
		_, _ = h.WriteString(text)
		_, _ = h.WriteString("\n")
	}

	add(r.Method)
	add(r.Path)
	add(r.ContentType())
	for _, header := range r.Headers {
		add(header[0]) // the values are masked
	}
	add("")
	_, _ = h.Write(r.Body)
	return max(h.Sum64(), 1)
}

// Matches reports whether two requests differ at most in their bodies.
func (r *Request) Matches(other *Request) bool {
	return r.Method == other.Method && r.Path == other.Path && slices.Equal(r.Headers, other.Headers)
}

// ContentType returns the Content-Type that plugins have set, or "".
func (r *Request) ContentType() string {
	if i := slices.IndexFunc(r.Headers, IsContentType); i >= 0 {
		return r.Headers[i][1]
	}
	return ""
}

// IsContentType reports whether a header is Content-Type. It is the only header of a plugin that is not a secret.
func IsContentType(header [2]string) bool { return strings.EqualFold(header[0], "Content-Type") }
