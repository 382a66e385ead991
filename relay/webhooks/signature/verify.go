package signature

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"encoding/base64"
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// maxSignatures limits the signatures of a request that are compared.
const maxSignatures = 16

// leadingTime matches a time by RFC 3339 at the start of a text.
var leadingTime = regexp.MustCompile(`^[\d-]+T[\d:.]+(Z|[+-]\d\d:\d\d)`)

// Claim is what the headers of a received request say. None of it is true before Verify has confirmed it, and ID and
// Event are confirmed only if the form signs them. It refers to the memory of the headers.
type Claim struct {
	ID, Event []byte

	form            *Form
	timestamp, date []byte
	signatures      [][]byte // decoded
}

// CheckReadable returns an error if a receiver can't verify the form, because it can't read a value from the headers.
func (f *Form) CheckReadable() error {
	for _, name := range []string{id, event, timestamp, date} {
		sent := slices.ContainsFunc(f.headers, func(h header) bool { return h.value.has(name) })
		if f.content.has(name) && !sent {
			return relay.Invalid("signature.headers", "must have a header with {"+name+"}, because content has it")
		}
	}

	for _, h := range f.headers {
		for i := 1; i < len(h.value); i++ {
			if h.value[i-1].name != text && h.value[i].name != text {
				return relay.Invalid("signature.headers."+h.name, "must have text between two placeholders")
			}
		}
	}
	return nil
}

// SendsID reports whether a header has the id of the event.
func (f *Form) SendsID() bool {
	return slices.ContainsFunc(f.headers, func(h header) bool { return h.value.has(id) })
}

// SignatureHeader returns the name of the first header with a signature.
func (f *Form) SignatureHeader() string {
	for _, h := range f.headers {
		if h.value.has(signature, signatures) {
			return h.name
		}
	}
	return ""
}

// Read returns the claim of a request. header returns the value of a header.
func (f *Form) Read(header func(name string) []byte) Claim {
	c := Claim{form: f}
	for _, h := range f.headers {
		c.read(h.value, header(h.name))
	}
	return c
}

// read finds each placeholder by the text before it. It doesn't match the whole template, because senders add items to
// lists such as t=1,v1=a,v0=b, and change their order.
func (c *Claim) read(t template, value []byte) {
	rest := value
	for i, p := range t {
		switch p.name {
		case text:
			rest = afterLabel(rest, value, label(p.text))
		case signature, signatures:
			c.addSignature(rest)
			rest = rest[min(len(rest), c.form.signatureLength):]
			c.addSignaturesAfter(cmp.Or(t.labelAt(i-1), ","), value) // a proxy joins repeated headers with commas
			if label(p.text) != t.labelAt(i-1) {
				c.addSignaturesAfter(label(p.text), value)
			}
		case timestamp:
			c.timestamp = rest[:len(rest)-len(bytes.TrimLeft(rest, "0123456789"))]
		case date:
			c.date = leadingTime.Find(rest)
			rest = rest[len(c.date):]
		case id:
			c.ID = t.valueAt(i, rest)
			rest = rest[len(c.ID):]
		case event:
			c.Event = t.valueAt(i, rest)
			rest = rest[len(c.Event):]
		}
	}
}

// label returns a text of a template without the separator that ends the item before it.
func label(text string) string {
	if name := strings.TrimLeft(text, ",; "); name != "" {
		return name
	}
	return text
}

func (t template) labelAt(i int) string {
	if i < 0 {
		return ""
	}
	return label(t[i].text)
}

// afterLabel returns what follows a label in the rest of a header, or else in the whole header.
func afterLabel(rest, whole []byte, label string) []byte {
	after, found := cutLabel(rest, label)
	if !found {
		after, _ = cutLabel(whole, label)
	}
	return after
}

// cutLabel returns what follows a label that doesn't begin inside a word. So t= is not found in secret=.
func cutLabel(value []byte, label string) (after []byte, found bool) {
	for label != "" {
		before, after, found := bytes.Cut(value, []byte(label))
		if !found || len(before) == 0 || !isAlphanumeric(before[len(before)-1]) || !isAlphanumeric(label[0]) {
			return after, found
		}
		value = after
	}
	return nil, false
}

func isAlphanumeric(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// valueAt returns the value of the i-th part, which ends where the next text begins.
func (t template) valueAt(i int, rest []byte) []byte {
	if i+1 < len(t) {
		rest, _, _ = bytes.Cut(rest, []byte(t[i+1].text))
	}
	return rest
}

func (c *Claim) addSignaturesAfter(label string, value []byte) {
	for range maxSignatures {
		after, found := cutLabel(value, label)
		if !found {
			return
		}
		c.addSignature(bytes.TrimLeft(after, " "))
		value = after
	}
}

// addSignature adds the signature at the start of a text, if there is one.
func (c *Claim) addSignature(text []byte) {
	length := c.form.signatureLength
	if len(text) < length || len(text) > length && isAlphanumeric(text[length]) {
		return
	}

	var decoded []byte
	var err error
	if c.form.base64 {
		decoded, err = strictBase64.AppendDecode(nil, text[:length])
	} else {
		decoded, err = hex.AppendDecode(nil, text[:length])
	}

	if err == nil {
		c.signatures = append(c.signatures, decoded)
	}
}

var strictBase64 = base64.StdEncoding.Strict()

// Verify reports whether the request has a signature of the key.
func (c *Claim) Verify(requestBody []byte, key *Key) bool {
	s := key.states.Get().(*state)
	defer key.states.Put(s)

	s.mac.Reset()
	for _, p := range c.form.content {
		switch p.name {
		case body:
			s.mac.Write(requestBody)
		case id:
			s.mac.Write(c.ID)
		case event:
			s.mac.Write(c.Event)
		case timestamp:
			s.mac.Write(c.timestamp)
		case date:
			s.mac.Write(c.date)
		default:
			s.buffer = append(s.buffer[:0], p.text...)
			s.mac.Write(s.buffer)
		}
	}

	s.buffer = s.mac.Sum(s.buffer[:0])
	return slices.ContainsFunc(c.signatures, func(sent []byte) bool { return hmac.Equal(sent, s.buffer) })
}

// SignedAt returns the time in the signed content, and false if the form signs none. A time that is missing or
// malformed is far from any present time.
func (c *Claim) SignedAt() (time.Time, bool) {
	const digitsOfMilliseconds = 13

	switch {
	case c.form.content.has(timestamp):
		n, _ := strconv.ParseInt(string(c.timestamp), 10, 48)
		if len(c.timestamp) == digitsOfMilliseconds {
			return time.UnixMilli(n), true
		}
		return time.Unix(n, 0), true
	case c.form.content.has(date):
		at, _ := time.Parse(time.RFC3339, string(c.date))
		return at, true
	}
	return time.Time{}, false
}

// Sum returns the HMAC of a message.
func (k *Key) Sum(message []byte) []byte {
	s := k.states.Get().(*state)
	defer k.states.Put(s)

	s.mac.Reset()
	s.mac.Write(message)
	return s.mac.Sum(nil)
}
