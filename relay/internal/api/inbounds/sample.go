package inbounds

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// sample is an unsigned request for a test.
type sample struct {
	method         string // "": POST
	headers, query map[string]string
	body           []byte
}

func sampleOf(e *inbound.Endpoint) sample {
	headers, body := e.SampleRequest()
	return sample{headers: headers, body: body}
}

func (s *sample) read(key string, raw []byte) error {
	name := "request." + key
	switch key {
	case "method":
		return decode.String(raw, name, &s.method, 20)
	case "headers":
		return s.readHeaders(raw, name)
	case "query":
		return readTexts(raw, name, &s.query)
	case "body":
		return s.readBody(raw, name)
	}
	return decode.UnknownField(name, "request.method", "request.headers", "request.query", "request.body")
}

func (s *sample) readHeaders(raw []byte, name string) error {
	if err := readTexts(raw, name, &s.headers); err != nil {
		return err
	}

	for header := range s.headers {
		if !relay.ValidHeaderName(header) {
			return relay.Invalid(name+"."+decode.Shorten(header), "is not a valid HTTP header name")
		}
	}
	return nil
}

func (s *sample) readBody(raw []byte, name string) error {
	if !json.Valid(raw) {
		return relay.Invalid(name, "must be JSON, or a string with the text of the body")
	}

	s.body = raw
	var text string
	if json.Unmarshal(raw, &text) == nil {
		s.body = []byte(text)
	}
	return nil
}

func readTexts(raw []byte, name string, to *map[string]string) error {
	const maxBytes = 16 << 10
	if len(raw) > maxBytes || json.Unmarshal(raw, to) != nil {
		return relay.Invalid(name, "must be an object of at most 16 KiB whose values are strings")
	}
	return nil
}

// call returns the sample as a parsed request to an endpoint.
func (s *sample) call(e *inbound.Endpoint, now time.Time) (*inbound.Call, error) {
	header := &fasthttp.RequestHeader{}
	for _, name := range slices.Sorted(maps.Keys(s.headers)) {
		header.Add(name, s.headers[name])
	}

	query := url.Values{}
	for name, value := range s.query {
		query.Set(name, value)
	}

	method := cmp.Or(strings.ToUpper(s.method), "POST")
	request := &inbound.Request{Method: method, Header: header, Query: []byte(query.Encode()), Body: s.body}
	v, err := e.Unchecked(request, now)
	if err != nil {
		return nil, err
	}
	return v.NewCall(), nil
}
