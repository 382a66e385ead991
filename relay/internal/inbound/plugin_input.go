package inbound

import (
	"bytes"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/content"
)

// Call is a parsed request, which a plugin may translate.
type Call struct {
	*Verified
	Usual *relay.Event // what the request is without a plugin; it has the values that the plugin leaves out

	IsEvent       bool // without a plugin, the request would become an event
	usualWarnings []string
}

// NewCall parses the request. The call keeps no reference to the body.
func (v *Verified) NewCall() *Call {
	c := &Call{Verified: v}
	before := len(v.Warnings)

	c.Usual = v.Event()
	c.IsEvent = c.Usual != nil && v.isEvent
	if c.Usual == nil {
		c.Usual = &relay.Event{Tenant: v.endpoint.Tenant, Type: v.typeOf(v.topic), Data: v.content.Data}
	}

	c.usualWarnings = slices.Clone(v.Warnings[before:])
	v.Warnings = v.Warnings[:before]

	// A plugin can replace the other values, so only this warning holds for all of its events.
	if c.IsEvent && v.timeErr != nil {
		v.Warn("the event has the node's time, because event_time can't be used: " + v.timeErr.Error())
	}
	return c
}

// Input returns the request as a plugin gets it, in canonical JSON.
func (c *Call) Input() []byte { return c.AppendInput(nil) }

// AppendInput appends the result of Input to b.
func (c *Call) AppendInput(b []byte) []byte {
	body := c.content.Value()
	hidden := c.compiled.hidden

	b = canonical.AppendString(append(b, `{"method":`...), c.Method)
	b = c.headers().appendJSON(append(b, `,"headers":`...), hidden)
	b = c.query().appendJSON(append(b, `,"query":`...), hidden)
	b = append(b, `,"body":`...)

	// A plugin that finds none of its fields might drop the request, or pass on what it was to remove. With null, it
	// fails, unless it is written for such a body.
	if c.content.Undecoded != "" {
		b = append(b, `null,"undecoded":`...)
	}
	return append(append(b, hidden.maskJSON(body)...), '}')
}

// headers leaves out all credentials. A browser that opens the URL may send the cookie of the admin UI.
func (c *Call) headers() fields {
	all := make(fields, 0, 16)
	for rawName, value := range c.Header.All() {
		name := strings.ToLower(string(rawName))
		isCredential := name == "cookie" || strings.HasSuffix(name, "authorization") ||
			strings.EqualFold(name, c.endpoint.TokenHeader)

		switch i := all.index(name); {
		case isCredential:
		case i >= 0:
			all[i].value += ", " + string(value)
		default:
			all = append(all, field{name, string(value)})
		}
	}
	return all
}

func (c *Call) query() (all fields) {
	for _, p := range c.ownParameters() {
		if name := strings.ToValidUTF8(p.Name, "\ufffd"); all.index(name) < 0 {
			all = append(all, field{name, p.Value})
		}
	}
	return all
}

// fields are headers or parameters. Their names are distinct and valid UTF-8, because the engine of scripts doesn't
// check its input.
type fields []field

type field struct{ name, value string }

func (all fields) index(name string) int {
	return slices.IndexFunc(all, func(f field) bool { return f.name == name })
}

// appendJSON appends an object with the fields that show no secret.
func (all fields) appendJSON(dst []byte, hidden secretTexts) []byte {
	start := len(dst)
	hasNumber := false

	dst = append(dst, '{')
	for _, f := range all {
		if hidden.shownBy(f.value) || hidden.shownBy(f.name) {
			continue
		}

		if len(dst) > start+1 {
			dst = append(dst, ',')
		}
		dst = append(canonical.AppendString(dst, f.name), ':')
		dst = canonical.AppendString(dst, f.value)
		hasNumber = hasNumber || f.name != "" && f.name[0] >= '0' && f.name[0] <= '9'
	}
	dst = append(dst, '}')

	if hasNumber { // such names come first in canonical JSON
		dst, _, _ = canonical.Append(dst[:start], bytes.Clone(dst[start:]))
	}
	return dst
}

// secretTexts are the secret and the previous secret of an endpoint, if they are set.
type secretTexts []string

// distinctSecret is the length from which a secret is recognized anywhere. A shorter one may be an ordinary word.
const distinctSecret = 16

// shownBy reports whether a header or parameter has a secret. Proxies copy the URL into headers of many names.
func (all secretTexts) shownBy(value string) bool {
	for _, secret := range all {
		if len(value) < len(secret) {
			continue
		}

		decoded := content.Unescape(value)
		inQuery := strings.ReplaceAll(secret, "+", " ")
		if hasSecret(value, secret) || hasSecret(decoded, secret) || hasSecret(decoded, inQuery) {
			return true
		}
	}
	return false
}

func hasSecret(text, secret string) bool {
	if !strings.Contains(text, secret) {
		return false
	}
	return len(secret) >= distinctSecret || text == secret ||
		strings.Contains(text, "token="+secret) || strings.HasSuffix(text, " "+secret)
}

// maskJSON replaces the secrets in the string values of canonical JSON. Some senders repeat their URL or token there.
func (all secretTexts) maskJSON(data []byte) []byte {
	for _, secret := range all {
		if len(secret) < distinctSecret {
			continue
		}

		data = maskInStrings(data, secret)
		if escaped := url.QueryEscape(secret); escaped != secret {
			data = maskInStrings(data, escaped)
		}
	}
	return data
}

func maskInStrings(data []byte, secret string) (masked []byte) {
	quoted := canonical.AppendString(nil, secret)
	escaped := quoted[1 : len(quoted)-1]
	if !bytes.Contains(data, escaped) {
		return data
	}

	for {
		start := bytes.IndexByte(data, '"')
		if start < 0 {
			return append(masked, data...)
		}
		end := canonical.ClosingQuote(data, start) + 1
		literal := data[start:end]

		var text string
		isKey := bytes.HasPrefix(data[end:], []byte(":"))
		if !isKey && bytes.Contains(literal, escaped) && json.Unmarshal(literal, &text) == nil {
			literal = canonical.AppendString(nil, strings.ReplaceAll(text, secret, "***"))
		}

		masked = append(append(masked, data[:start]...), literal...)
		data = data[end:]
	}
}
