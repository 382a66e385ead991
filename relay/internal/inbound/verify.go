package inbound

import (
	"bytes"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/content"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
)

// tolerance is how far a signed time may be from the node's, as in the libraries of Stripe and Standard Webhooks.
const tolerance = 5 * time.Minute

// maxSignatureLines limits how often the signature's header is read, because each line costs a pass over the body.
// Mollie sends one for each of its secrets.
const maxSignatureLines = 4

// Refusal says why a request doesn't become an event. Its message quotes nothing of the request.
type Refusal struct {
	Result  Result
	Message string
}

// Verified is a request whose sender knows the secret.
type Verified struct {
	*Request
	Warnings []string

	endpoint   *Endpoint
	compiled   *compiled
	claim      signature.Claim
	secret     []byte // the one that the sender knows
	receivedAt time.Time

	// Event sets these.
	topic, senderID string
	content         *content.Content
	isEvent         bool  // the method and the content are those of an event
	lacksQuery      bool  // the data leaves out parameters of the query
	choseID         bool  // the expression event_id has chosen the id
	timeErr         error // why the event lacks the request's time

	pluginChoseID bool
	hasLeftOut    bool
}

// Ping returns the answer to a ping that needs no signature, or nil for other requests.
func (e *Endpoint) Ping(r *Request) *Pong {
	if e.provider.unsignedPing == nil {
		return nil
	}

	var key *signature.Key
	if c := e.compile(); c != nil {
		key = c.secret.keys[0]
	}
	return e.provider.unsignedPing(r, key)
}

// CheckHead returns the refusal of a request if its body can't change that.
func (e *Endpoint) CheckHead(r *Request, now time.Time) *Refusal {
	return e.checkHead(e.compile(), r, now)
}

func (e *Endpoint) checkHead(c *compiled, r *Request, now time.Time) *Refusal {
	switch {
	case !e.HasSecret():
		return &Refusal{NoSecret, "the endpoint has no secret yet; set it to " + e.provider.secretHint}
	case c == nil:
		return &Refusal{NoSecret, "the endpoint's secret can't be decrypted; set it again"}
	case len(c.forms) == 0:
		return e.checkToken(c, r, now)
	case c.formOf(r) == nil && e.Plugin != nil && r.isRead(): // a handshake has no body to sign
		return e.checkToken(c, r, now)
	case c.formOf(r) == nil:
		return &Refusal{NoSignature, "the request has no header " + c.forms[0].SignatureHeader() +
			"; check the endpoint's provider, and that the sender has a secret"}
	}
	return nil
}

// Verify checks the signature or the token of a request.
func (e *Endpoint) Verify(r *Request, now time.Time) (*Verified, *Refusal) {
	c := e.compile()
	if refusal := e.checkHead(c, r, now); refusal != nil {
		return nil, refusal
	}

	v := &Verified{Request: r, endpoint: e, compiled: c, secret: c.secret.text, receivedAt: now}
	form := c.formOf(r)
	if form == nil {
		if !e.hasToken(r, c.secret) {
			v.usePreviousSecret()
		}
		return v, nil
	}

	switch {
	case v.findClaim(form, c.secret):
	case now.Unix() < e.PreviousUntil && v.findClaim(form, c.previous):
		v.usePreviousSecret()
	default:
		return nil, &Refusal{WrongSignature, "the signature doesn't match; check that the endpoint's secret is " +
			e.provider.secretHint + ", and that no proxy changes the body"}
	}

	if at, signed := v.claim.SignedAt(); signed && now.Sub(at).Abs() > tolerance {
		return nil, &Refusal{WrongTime, fmt.Sprintf("the signature's timestamp is %s, more than 5 minutes from the "+
			"node's time; an old request was repeated, or one of the clocks is wrong", relay.FormatTime(at.Unix()))}
	}
	return v, nil
}

// Unchecked returns a sample request as if it were verified, for a test. Its events must not be stored.
func (e *Endpoint) Unchecked(r *Request, now time.Time) (*Verified, error) {
	c, err := compile(e.Inbound, e.keyring)
	if err != nil {
		return nil, err
	}

	v := &Verified{Request: r, endpoint: e, compiled: c, receivedAt: now}
	for _, form := range c.forms {
		if claim := form.Read(r.Header.Peek); len(claim.Event)+len(claim.ID) > 0 {
			v.claim = claim
			break
		}
	}
	return v, nil
}

func (r *Request) isRead() bool { return r.Method == "GET" || r.Method == "HEAD" }

// formOf returns the form whose signature the request has, or nil.
func (c *compiled) formOf(r *Request) *signature.Form {
	for _, form := range c.forms {
		if len(r.Header.Peek(form.SignatureHeader())) > 0 {
			return form
		}
	}
	return nil
}

// findClaim reports whether the request is signed with a secret, and if so, keeps its claim.
func (v *Verified) findClaim(form *signature.Form, s secret) bool {
	name := form.SignatureHeader()
	lines := v.Header.PeekAll(name)

	for _, line := range lines[:min(len(lines), maxSignatureLines)] {
		claim := form.Read(func(header string) []byte {
			if header == name {
				return line
			}
			return v.Header.Peek(header)
		})
		if slices.ContainsFunc(s.keys, func(key *signature.Key) bool { return claim.Verify(v.Body, key) }) {
			v.claim = claim
			return true
		}
	}
	return false
}

// Revoked reports whether the current version of the endpoint lacks the secret that has verified the request. current
// is nil if the endpoint was deleted.
func (v *Verified) Revoked(current *Endpoint) bool {
	if current == nil {
		return true
	}
	c := current.compile()
	return c == nil || !bytes.Equal(v.secret, c.secret.text) && !bytes.Equal(v.secret, c.previous.text)
}

// NoteOtherData notes that an event was left out with WarnOtherData. It reports whether that may be a loss, because the
// plugin has chosen the id.
func (v *Verified) NoteOtherData() bool {
	v.hasLeftOut = v.pluginChoseID
	return v.pluginChoseID
}

// HasLeftOut reports whether NoteOtherData has found a possible loss.
func (v *Verified) HasLeftOut() bool { return v.hasLeftOut }

// Warn adds a warning to the record of the request. The events of a list may all cause the same one.
func (v *Verified) Warn(message string) {
	const maxWarnings = 10
	if len(v.Warnings) < maxWarnings && !slices.Contains(v.Warnings, message) {
		v.Warnings = append(v.Warnings, message)
	}
}

func (v *Verified) usePreviousSecret() {
	v.secret = v.compiled.previous.text
	v.Warn("the sender uses the previous secret, which is valid until " + relay.FormatTime(v.endpoint.PreviousUntil))
}

// UsesToken reports whether the sender sends the secret itself, and not a signature.
func (e *Endpoint) UsesToken() bool { return e.Provider == Custom && e.Signature == nil }

func (e *Endpoint) checkToken(c *compiled, r *Request, now time.Time) *Refusal {
	switch {
	case e.hasToken(r, c.secret), now.Unix() < e.PreviousUntil && e.hasToken(r, c.previous):
		return nil
	case len(e.tokensOf(r)) > 0:
		return &Refusal{WrongSignature, "the token is not the endpoint's secret"}
	case e.TokenHeader != "":
		return &Refusal{NoSignature, "the request has no header " + e.TokenHeader + " with the token"}
	}
	return &Refusal{NoSignature, "the request has no token; send the secret in the header Authorization, or as ?token="}
}

func (e *Endpoint) hasToken(r *Request, s secret) bool {
	isSecret := func(token []byte) bool { return subtle.ConstantTimeCompare(token, s.text) == 1 }
	return slices.ContainsFunc(e.tokensOf(r), isSecret)
}

// tokensOf returns the parts of a request that may be the token. None is empty.
func (e *Endpoint) tokensOf(r *Request) [][]byte {
	withPlus := bytes.ReplaceAll(r.Token, []byte(" "), []byte("+")) // people paste Base64 into a URL without escaping
	tokens := [][]byte{r.Header.Peek("Authorization"), r.Token, withPlus}
	if e.Plugin != nil {
		tokens = append(tokens, handshakeTokens(r.Query)...)
	}
	if e.TokenHeader != "" {
		tokens = [][]byte{r.Header.Peek(e.TokenHeader)}
	}

	scheme, credentials, _ := bytes.Cut(tokens[0], []byte(" "))
	if bytes.EqualFold(scheme, []byte("Basic")) {
		decoded, _ := base64.StdEncoding.AppendDecode(nil, credentials)
		_, credentials, _ = bytes.Cut(decoded, []byte(":"))
	}
	return slices.DeleteFunc(append(tokens, credentials), func(token []byte) bool { return len(token) == 0 })
}
