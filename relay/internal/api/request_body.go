package api

import (
	"bytes"
	"errors"
	"mime"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
)

func unsupported(message string) error { return &relay.Error{Code: codeMedia, Message: message} }

// mediaType checks the Content-Type and Content-Encoding. A request without a body does not need them, and the body of
// a GET or DELETE is ignored.
func (r *request) mediaType() (string, error) {
	h := &r.Request.Header
	if r.route.body == 0 || h.ContentLength() <= 0 && h.ContentLength() != -1 {
		return "", nil
	}
	sent := string(h.ContentType())
	mediaType, charset := sent, ""
	if !slices.Contains(r.route.types, sent) { // the common case needs no parser
		var err error
		mediaType, _, err = mime.ParseMediaType(sent)
		charset = charsetOf(sent)
		if err != nil && !errors.Is(err, mime.ErrInvalidMediaParameter) || !slices.Contains(r.route.types, mediaType) {
			return "", unsupported("Content-Type must be " + strings.Join(r.route.types, " or "))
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

// body returns a request's text and its media type.
func (r *request) body() (body []byte, mediaType string, err error) {
	if body, mediaType, err = r.payload(); err != nil {
		return nil, "", err
	}
	return body, mediaType, checkEncoding(body)
}

// readFields calls fn for each field of the request's body, a JSON object.
func (r *request) readFields(fn func(key string, raw []byte) error) error {
	body, _, err := r.body()
	if err != nil {
		return err
	}
	return fields(body, fn)
}

// readOptionalFields is like readFields, but the request may have no body.
func (r *request) readOptionalFields(fn func(key string, raw []byte) error) error {
	if len(r.PostBody()) == 0 {
		return nil
	}
	return r.readFields(fn)
}

// onlyText returns a function for readFields that accepts a single field, a string.
func onlyText(name string, to *string, maxLen int) func(key string, raw []byte) error {
	return func(key string, raw []byte) error {
		if key != name {
			return unknownField(key)
		}
		return readString(raw, key, to, maxLen)
	}
}

// payload returns a request's decompressed body and its media type.
func (r *request) payload() (body []byte, mediaType string, err error) {
	if mediaType, err = r.mediaType(); err != nil {
		return nil, "", err
	}
	body = r.PostBody()
	if encoding := r.Request.Header.ContentEncoding(); len(body) > 0 && len(encoding) > 0 && !strings.EqualFold(string(encoding), "identity") {
		if body, err = r.gunzip(); err != nil {
			return nil, "", err
		}
	}
	return body, mediaType, nil
}

// gunzip decompresses a body, up to the limit of its route.
func (r *request) gunzip() ([]byte, error) {
	body, err := r.Request.BodyGunzipWithLimit(r.route.body)
	switch {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		return nil, tooLarge(r.route.body)
	case err != nil:
		return nil, relay.Invalid("Content-Encoding", "is gzip, but the body is not complete gzip data; compress it again or send it uncompressed")
	}
	return body, nil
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
