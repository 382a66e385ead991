package plugins

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// reservedHeaders cannot be set by plugins, because the connection or the body's length and encoding depend on them.
// The same applies to the signature's headers, which start with x-webhook- or webhook-.
var reservedHeaders = []string{"host", "content-length", "content-encoding", "expect", "connection", "keep-alive", "proxy-connection",
	"proxy-authenticate", "proxy-authorization", "te", "trailer", "transfer-encoding", "upgrade"}

// headers holds the headers that the plugins of a chain have set. Those of the current plugin are at the end until it
// has succeeded, so that they can be removed if it fails.
type headers struct {
	list      [][2]string
	committed int // number of headers in list by plugins that have succeeded
}

// get returns a header's value, ignoring the case of the name: the newest that a plugin has set, or else the webhook's
// static one.
func (h *headers) get(name []byte, static [][2]string) (value string, ok bool) {
	for _, list := range [...][][2]string{h.list, static} {
		for i := len(list) - 1; i >= 0; i-- {
			if sameName(list[i][0], name) {
				return list[i][1], true
			}
		}
	}
	return "", false
}

// The reasons for refusing a header.
var (
	errHeaderName     = fmt.Errorf("its name must have 1 to %d letters, digits or signs such as -", relay.MaxHeaderName)
	errHeaderLength   = fmt.Errorf("its value is over the limit of %d bytes", relay.MaxHeaderValue)
	errHeaderValue    = errors.New("its value has a line break or another control character")
	errHeaderReserved = errors.New("its name is reserved for the connection or the signature")
	errHeaderCount    = fmt.Errorf("the webhook's plugins have reached the limit of %d headers", relay.MaxPluginHeaders)
)

// set sets a header, or returns why the plugin may not.
func (h *headers) set(name, value []byte) error {
	switch {
	case len(name) > relay.MaxHeaderName || !relay.ValidHeaderName(string(name)):
		return errHeaderName
	case len(value) > relay.MaxHeaderValue:
		return errHeaderLength
	case !relay.ValidHeaderValue(string(value)):
		return errHeaderValue
	}

	low := strings.ToLower(string(name))
	if slices.Contains(reservedHeaders, low) || strings.HasPrefix(low, "x-webhook-") || strings.HasPrefix(low, "webhook-") {
		return errHeaderReserved
	}

	if at := h.indexOfOwn(name); at >= 0 {
		h.list[at][1] = string(value)
		return nil
	}
	if _, ok := h.get(name, nil); !ok && h.count() == relay.MaxPluginHeaders {
		return errHeaderCount
	}
	h.list = append(h.list, [2]string{string(name), string(value)})
	return nil
}

// indexOfOwn returns the index of a header that the current plugin has set, or -1.
func (h *headers) indexOfOwn(name []byte) int {
	for i := h.committed; i < len(h.list); i++ {
		if sameName(h.list[i][0], name) {
			return i
		}
	}
	return -1
}

// count returns the number of different headers that would be sent.
func (h *headers) count() int {
	n := len(h.list)
	for _, earlier := range h.list[:h.committed] {
		if h.indexOfOwn([]byte(earlier[0])) >= 0 {
			n--
		}
	}
	return n
}

// commit keeps the headers of the current plugin and removes those that they replace.
func (h *headers) commit() {
	out := h.list[:0]
	for i, header := range h.list {
		if i >= h.committed || h.indexOfOwn([]byte(header[0])) < 0 {
			out = append(out, header)
		}
	}
	h.list, h.committed = out, len(out)
}

// rollback removes the headers of the current plugin.
func (h *headers) rollback() { h.list = h.list[:h.committed] }

// sameName compares names without regard to case. Header names are ASCII.
func sameName(a string, b []byte) bool { return len(a) == len(b) && bytes.EqualFold([]byte(a), b) }
