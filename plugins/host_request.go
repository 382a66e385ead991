package plugins

import (
	"fmt"
	"mime"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// request has the parts of the HTTP request that a guest has set, apart from body and headers. "" means not set.
type request struct {
	contentType string // of output, if that is raw
	method      string
	path        string
	hasPath     bool // an empty path replaces an earlier plugin's

	headerRefusal error  // why a header was last refused
	refusal       string // the limit or setting for which a path or content type was last refused
}

// fuelPerParsedByte is the price of a text that the host has to check.
const fuelPerParsedByte = 500

// shortText returns a guest's text and charges for checking it. ok is false if it has more than limit bytes.
func (c *invocation) shortText(name string, ptr, n uint64, limit int) (text string, ok bool) {
	b := c.memoryAt(name, ptr, n)
	if len(b) > limit || c.in == nil {
		c.charge(0)
		return "", false
	}
	for range b { // one by one, so that the call yields as often as in guest code
		c.charge(fuelPerParsedByte * bytesPerFuel)
	}
	return string(b), true
}

func status(ok bool) uint64 {
	if ok {
		return 0
	}
	return notFound
}

const maxContentType = 256

var (
	contentTypeTooLong = fmt.Sprintf("a content type may have at most %d bytes", maxContentType)
	pathTooLong        = fmt.Sprintf("a path may have at most %d bytes", relay.MaxPath)
)

func outputRaw(c *invocation, stack []uint64) {
	contentType, ok := c.shortText("output_raw", stack[0], stack[1], maxContentType)
	if !ok && c.in != nil {
		c.request.refusal = contentTypeTooLong
	}

	body := c.memoryAt("output_raw", stack[2], stack[3])
	name, _, err := mime.ParseMediaType(contentType)
	if ok = ok && err == nil && strings.Contains(name, "/") && relay.ValidHeaderValue(contentType); ok {
		c.setOutput(body, strings.TrimSpace(contentType))
	}
	stack[0] = status(ok)
}

func methodSet(c *invocation, stack []uint64) {
	method, ok := c.shortText("method_set", stack[0], stack[1], len("DELETE"))
	method = strings.ToUpper(method)
	if ok = ok && relay.ValidMethod(method); ok {
		c.request.method = method
	}
	stack[0] = status(ok)
}

func pathSet(c *invocation, stack []uint64) {
	path, ok := c.shortText("path_set", stack[0], stack[1], relay.MaxPath)
	if ok {
		path, ok = c.cleanPath(path)
	} else if c.in != nil && !c.isScript { // the engine names this limit itself
		c.request.refusal = pathTooLong
	}
	if ok {
		c.request.path, c.request.hasPath = path, true
	}
	stack[0] = status(ok)
}

// cleanPath is relay.CleanPath with the setting of the webhook.
func (c *invocation) cleanPath(path string) (string, bool) {
	if clean, ok := relay.CleanPath(path, false); ok || c.in == nil {
		return clean, ok
	}
	clean, ok := relay.CleanPath(path, true)
	if !ok {
		return "", false
	}

	c.usesWebhook = true
	if !c.in.AllowEncodedSlashes {
		c.request.refusal = "for %2F in a path, set allow_encoded_slashes on the webhook"
	}
	return clean, c.in.AllowEncodedSlashes
}

func attemptAt(c *invocation, stack []uint64) {
	c.charge(0)
	at := int64(-1)
	if c.in != nil {
		at = c.readAttemptAt()
	}
	stack[0] = uint64(at)
}
