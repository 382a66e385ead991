package contract

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Exchange is a request with its response.
type Exchange struct {
	*Document
	Request        *http.Request
	Sent, Received []byte // the bodies
	Response       *http.Response
	Faults         []string
}

func (e *Exchange) fail(format string, args ...any) {
	e.Faults = append(e.Faults, fmt.Sprintf(format, args...))
}

// ErrorNames has the shared error responses, for requests that match no operation.
var ErrorNames = map[int]string{400: "Invalid", 401: "Unauthorized", 403: "Forbidden", 404: "NotFound", 405: "MethodNotAllowed", 408: "TooSlow", 413: "TooLarge", 415: "UnsupportedMediaType", 429: "Overloaded", 431: "HeadersTooLarge", 503: "Unavailable"}

// Check returns the operation of the request, if it has one, and the differences from the description.
func (e *Exchange) Check() (operation string, faults []string) {
	method := strings.ToLower(e.Request.Method)
	if method == "head" {
		method = "get"
	}
	path := e.path(method, e.Request.URL.EscapedPath())
	item := "#/paths/" + Escape(path)
	where := item + "/" + method
	if o, _ := e.ObjectAt(where); path != "" && o != nil && e.Request.Method == strings.ToUpper(e.Request.Method) {
		if e.Response.StatusCode < 300 {
			e.parameters(item, where)
			e.requestBody(where)
		}
		e.response(where)
		return strings.ToUpper(method) + " " + path, e.Faults
	}
	switch name := ErrorNames[e.Response.StatusCode]; {
	case method == "options" && e.Response.StatusCode == 204:
		if e.Response.Header.Get("Allow") == "" {
			e.fail("OPTIONS without Allow")
		}
	case name == "":
		e.fail("there is no such operation")
	default:
		e.CheckResponse("#/components/responses/" + name)
	}
	return "", e.Faults
}

// parameters checks the parameters of an accepted request.
func (e *Exchange) parameters(item, where string) {
	query := e.Request.URL.Query()
	for _, from := range []string{item, where} {
		o, _ := e.ObjectAt(from)
		list, _ := o["parameters"].([]any)
		for i := range list {
			p, at := e.ObjectAt(fmt.Sprintf("%s/parameters/%d", from, i))
			name, schema := p["name"].(string), at+"/schema"
			var values []string
			switch p["in"] {
			case "query":
				values = query[name]
				delete(query, name)
			case "header":
				values = e.Request.Header.Values(name)
			}
			for _, v := range values {
				if err := e.text(schema, v); err != nil {
					e.fail("parameter %s: %v", name, err)
				}
			}
		}
	}
	delete(query, "") // "?=" has no meaning
	for name := range query {
		e.fail("parameter %s is not described", name)
	}
}

func (e *Exchange) requestBody(where string) {
	o, at := e.ObjectAt(where + "/requestBody")
	if len(e.Sent) == 0 {
		if o["required"] == true {
			e.fail("a body is required, and nothing was sent")
		}
		return
	}
	if o == nil {
		return // the body of a GET is ignored
	}
	if err := e.content(at+"/content", e.Request.Header, e.Sent, e.Document); err != nil {
		e.fail("body: %v", err)
	}
}

// content validates a body by its media type, against each of the documents.
func (e *Exchange) content(pointer string, h http.Header, body []byte, documents ...*Document) error {
	mediaType, _, err := mime.ParseMediaType(h.Get("Content-Type"))
	if err != nil {
		return fmt.Errorf("Content-Type %q: %w", h.Get("Content-Type"), err)
	}
	pointer += "/" + Escape(mediaType)
	if o, _ := e.ObjectAt(pointer); o == nil {
		return fmt.Errorf("Content-Type %s is not described", mediaType)
	}
	if h.Get("Content-Encoding") == "gzip" {
		zr, err := gzip.NewReader(bytes.NewReader(body))
		if err != nil {
			return err
		}
		if body, err = io.ReadAll(zr); err != nil {
			return err
		}
	}
	var value any = string(body)
	if mediaType == "application/json" {
		if value, err = jsonschema.UnmarshalJSON(bytes.NewReader(body)); err != nil {
			return err
		}
	}

	for _, d := range documents {
		if err := d.Validate(pointer+"/schema", value); err != nil {
			return err
		}
	}
	return nil
}

func (e *Exchange) response(where string) {
	pointer := fmt.Sprintf("%s/responses/%d", where, e.Response.StatusCode)
	o, at := e.ObjectAt(pointer)
	if o == nil {
		e.fail("this status is not described")
		return
	}
	e.CheckResponse(at)
}

// commonHeaders has headers that every response may have.
var commonHeaders = []string{"Date", "Server", "Connection", "Content-Type", "Content-Length", "Content-Encoding", "Transfer-Encoding", "Vary", "Cache-Control", "X-Content-Type-Options", "Content-Security-Policy", "Referrer-Policy"}

// CheckResponse compares the response with the description at a JSON pointer, and adds to Faults.
func (e *Exchange) CheckResponse(at string) {
	o, at := e.ObjectAt(at)
	headers, _ := o["headers"].(Object)
	described := slices.Clone(commonHeaders)
	for name := range headers {
		described = append(described, http.CanonicalHeaderKey(name))
		h, where := e.ObjectAt(at + "/headers/" + Escape(name))
		values := e.Response.Header.Values(name)
		if len(values) == 0 && h["required"] == true {
			e.fail("header %s is missing", name)
		}
		for _, v := range values {
			if err := e.text(where+"/schema", v); err != nil {
				e.fail("header %s: %v", name, err)
			}
		}
	}
	for name := range e.Response.Header {
		if !slices.Contains(described, name) {
			e.fail("header %s is not described", name)
		}
	}
	if e.Request.Method == "HEAD" || e.Response.StatusCode == http.StatusNotModified {
		return
	}
	if err := e.content(at+"/content", e.Response.Header, e.Received, e.Document, e.served); err != nil {
		e.fail("response: %v", Detail(err))
	}
}

// Detail returns a validation error with all its causes.
func Detail(err error) string {
	if v, ok := errors.AsType[*jsonschema.ValidationError](err); ok {
		return fmt.Sprintf("%#v", v)
	}
	return err.Error()
}
