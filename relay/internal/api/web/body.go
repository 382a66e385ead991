package web

import (
	"bytes"
	"errors"
	"fmt"
	"mime"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

func unsupported(message string) error { return &relay.Error{Code: CodeMedia, Message: message} }

// MediaType checks the Content-Type and Content-Encoding. A request without a body does not need them, and the body of
// a GET or DELETE is ignored.
func (r *Request) MediaType() (string, error) {
	h := &r.Request.Header
	if r.Route.MaxBody == 0 || h.ContentLength() <= 0 && h.ContentLength() != -1 {
		return "", nil
	}
	sent := string(h.ContentType())
	mediaType, charset := sent, ""
	if !slices.Contains(r.Route.MediaTypes, sent) { // the common case needs no parser
		var err error
		mediaType, _, err = mime.ParseMediaType(sent)
		charset = charsetOf(sent)
		if err != nil && !errors.Is(err, mime.ErrInvalidMediaParameter) || !slices.Contains(r.Route.MediaTypes, mediaType) {
			return "", unsupported("Content-Type must be " + strings.Join(r.Route.MediaTypes, " or "))
		}
	}
	if charset != "" && !isUTF8(charset) {
		return "", unsupported("the request body must be UTF-8; set charset=utf-8 in Content-Type, or no charset")
	}
	switch strings.ToLower(string(h.ContentEncoding())) {
	case "", "identity", "gzip", "x-gzip":
		return mediaType, nil
	}
	r.Response.Header.Set("Accept-Encoding", "gzip")
	return "", unsupported("Content-Encoding must be gzip, or left out")
}

// Body returns a request's text and its media type.
func (r *Request) Body() (body []byte, mediaType string, err error) {
	if body, mediaType, err = r.Payload(); err != nil {
		return nil, "", err
	}
	return body, mediaType, checkEncoding(body)
}

// ReadFields calls fn for each field of the request's body, a JSON object.
func (r *Request) ReadFields(fn func(key string, raw []byte) error) error {
	body, _, err := r.Body()
	if err != nil {
		return err
	}
	return decode.Fields(body, fn)
}

// ReadOptionalFields is like ReadFields, but the request may have no body.
func (r *Request) ReadOptionalFields(fn func(key string, raw []byte) error) error {
	if len(r.PostBody()) == 0 {
		return nil
	}
	return r.ReadFields(fn)
}

// Payload returns a request's decompressed body and its media type.
func (r *Request) Payload() (body []byte, mediaType string, err error) {
	if mediaType, err = r.MediaType(); err != nil {
		return nil, "", err
	}
	if r.isCompressed() {
		return r.plain, mediaType, nil
	}
	return r.PostBody(), mediaType, nil
}

func (r *Request) isCompressed() bool {
	encoding := string(r.Request.Header.ContentEncoding())
	return len(r.PostBody()) > 0 && encoding != "" && !strings.EqualFold(encoding, "identity")
}

// PrepareBody waits until the node has the memory to process the body, and decompresses it up to the limit of its
// route. It precedes the handler.
func (r *Request) PrepareBody(kind budget.Kind) error {
	size := len(r.PostBody())
	switch {
	case r.Route.MaxBody == 0:
		return nil
	case r.isCompressed():
		return r.gunzip(kind)
	case size > budget.SmallBody:
		return r.Claim().Process(r.Tenant, kind, size)
	}
	return nil
}

func (r *Request) gunzip(kind budget.Kind) error {
	var gzipErr error
	err := r.Claim().Unpack(r.Tenant, kind, len(r.PostBody()), r.Route.MaxBody, func(limit int) (int, bool) {
		r.plain, gzipErr = r.Request.BodyGunzipWithLimit(limit)
		return len(r.plain), !errors.Is(gzipErr, fasthttp.ErrBodyTooLarge)
	})

	switch {
	case err != nil:
		return err
	case errors.Is(gzipErr, fasthttp.ErrBodyTooLarge):
		return r.BodyTooLarge()
	case gzipErr != nil:
		return relay.Invalid("Content-Encoding",
			"is gzip, but the body is not complete gzip data; compress it again or send it uncompressed")
	}
	return nil
}

// checkEncoding rejects a body that is not UTF-8 text. JSON starts with two ASCII characters, which reveal the
// encoding.
func checkEncoding(body []byte) error {
	switch {
	case len(body) == 0:
		return relay.Invalid("", "the request body is empty; send JSON")
	case bytes.HasPrefix(body, []byte{0xfe, 0xff}), bytes.HasPrefix(body, []byte{0xff, 0xfe}), bytes.IndexByte(body[:min(2, len(body))], 0) >= 0:
		return relay.Invalid("", "the request body is UTF-16 or UTF-32; send it as UTF-8")
	case bytes.HasPrefix(body, []byte{0x1f, 0x8b}):
		return relay.Invalid("Content-Encoding", "is missing, but the body is gzip data; add the header Content-Encoding: gzip")
	}
	return nil
}

// TooLarge returns the error for a body of more than limit bytes.
func TooLarge(limit int) error {
	return &relay.Error{
		Code: relay.CodeTooLarge,
		Message: fmt.Sprintf("the request body is larger than the limit of %d bytes; "+
			"send less data per request", limit),
	}
}

// ModuleType is the media type of a compiled plugin.
const ModuleType = "application/wasm"

// BodyTooLarge returns the error for a body that exceeds the limit of its route.
func (r *Request) BodyTooLarge() error {
	if slices.Contains(r.Route.MediaTypes, ModuleType) {
		return &relay.Error{
			Code: relay.CodeTooLarge,
			Message: fmt.Sprintf("the plugin has more than %d bytes; make it smaller, or raise --plugin-module-bytes",
				r.Route.MaxBody),
		}
	}

	limit := max(r.Route.MaxBody, SmallBody)
	if limit != EventBody(r.Node.MaxEventBytes) {
		return TooLarge(limit)
	}

	return &relay.Error{
		Code: relay.CodeTooLarge,
		Message: fmt.Sprintf("the request body has more than %d bytes, too many for an event of at most %d bytes "+
			"(--max-event-bytes); shorten data", limit, r.Node.MaxEventBytes),
	}
}

// EventBody returns the maximum size of a request with one event. It has room for indentation and escape sequences,
// which are removed later.
func EventBody(maxEventBytes int) int { return 4*maxEventBytes + SmallBody }

// Maximum body sizes, in bytes.
const (
	SmallBody   = 64 << 10
	WebhookBody = 256 << 10
	TypeBody    = 4 << 20
	BatchBody   = 8 << 20
)
