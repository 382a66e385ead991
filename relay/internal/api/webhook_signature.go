package api

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/signature"
)

// signatureJSON is the JSON of an additional signature. The API never returns the secret, only the mask.
type signatureJSON struct {
	Preset         string            `json:"preset,omitempty"`
	Headers        map[string]string `json:"headers,omitempty"`
	Content        string            `json:"content,omitempty"`
	Algorithm      string            `json:"algorithm,omitempty"`
	Encoding       string            `json:"encoding,omitempty"`
	SecretEncoding string            `json:"secret_encoding,omitempty"`
	Secret         string            `json:"secret,omitempty"`
}

func newSignatureJSON(s *relay.Signature) *signatureJSON {
	if s == nil {
		return nil
	}
	shown := &signatureJSON{
		Preset:         s.Preset,
		Headers:        s.Headers,
		Content:        s.Content,
		Algorithm:      s.Algorithm,
		Encoding:       s.Encoding,
		SecretEncoding: s.SecretEncoding,
	}
	if s.Secret != nil {
		shown.Secret = mask
	}
	return shown
}

// readSignature reads an additional signature and its secret, which is "" if it is missing. was is the signature that
// it replaces, or nil.
func readSignature(raw []byte, was *relay.Signature) (s *relay.Signature, form *signature.Form, secret string, err error) {
	s = &relay.Signature{}
	err = members(raw, "signature", func(key string, raw []byte) error {
		name := "signature." + key
		switch key {
		case "preset":
			return readString(raw, name, &s.Preset, 20)
		case "headers":
			s.Headers = map[string]string{}
			return members(raw, name, func(header string, raw []byte) error {
				if len(s.Headers) == signature.MaxHeaders {
					return relay.Invalid(name, "must have at most 10 headers")
				}
				value := ""
				err := readString(raw, name+"."+header, &value, signature.MaxTemplate)
				s.Headers[header] = value
				return err
			})
		case "content":
			return readString(raw, name, &s.Content, signature.MaxTemplate)
		case "algorithm":
			return readString(raw, name, &s.Algorithm, 20)
		case "encoding":
			return readString(raw, name, &s.Encoding, 20)
		case "secret_encoding":
			return readString(raw, name, &s.SecretEncoding, 20)
		case "secret":
			return readString(raw, name, &secret, signature.MaxSecret)
		}
		return unknownField(name)
	})
	if err != nil {
		return nil, nil, "", err
	}
	if form, err = signature.Parse(s); err != nil {
		return nil, nil, "", err
	}
	if form.RepeatsBody() && (was == nil || was.Content != s.Content) {
		return nil, nil, "", relay.Invalid("signature.content", "must contain {body} only once")
	}
	for _, name := range form.Headers() {
		if low := strings.ToLower(name); slices.Contains(relay.OwnHeaders, low) || strings.HasPrefix(low, "webhook-") ||
			slices.Contains([]string{"authorization", "traceparent", "tracestate"}, low) {
			return nil, nil, "", relay.Invalid("signature.headers."+name, "can't be used, because edgerelay sets this header itself")
		}
	}
	if s.Preset == "" {
		signature.Complete(s)
	}
	return s, form, secret, nil
}

// signature replaces the additional signature. Null stands for that of the tenant's settings.
func (in *webhookInput) signature(raw []byte) error {
	masked := in.webhook.Signature != nil && in.webhook.Signature.Secret != nil
	finishRotation(in.webhook, in.opt.Now().Unix()) // a rotation that is over must not replace a secret that is set now
	was := in.webhook.Signature
	if in.webhook.Signature = nil; string(raw) == "null" {
		return nil
	}
	s, form, secret, err := readSignature(raw, was)
	if err != nil {
		return err
	}
	in.webhook.Signature = s
	if secret == mask && masked && was.Secret == nil { // the rotation has just replaced it
		secret = ""
	}
	switch {
	case secret == "" && s.SecretEncoding == "hex":
		return relay.Invalid("signature.secret", "is required, because the webhook's signing secret is not in hex")
	case secret == "":
		return nil
	case secret != mask && in.webhook.NextSecret != nil && s.SecretEncoding != "hex":
		return relay.Invalid("signature.secret", "can't be set during a rotation of the signing secret, which would replace it; finish the rotation first")
	case secret == mask && (was == nil || was.Secret == nil):
		return relay.Invalid("signature.secret", "is masked ("+mask+"), but no secret is stored; send the secret itself")
	case secret == mask:
		plain, err := openField(&in.opt, in.webhook, "signature.secret", *was.Secret)
		if err != nil {
			return err
		}
		s.Secret, secret = was.Secret, string(plain)
	}
	if _, err := form.Key(secret); err != nil {
		return relay.Invalid("signature.secret", err.Error())
	}
	if s.Secret != nil {
		return nil
	}
	sealed, err := sealField(&in.opt, in.webhook, "signature.secret", []byte(secret))
	s.Secret = &sealed
	return err
}

// checkHeaderNames returns an error if a webhook would send a header twice.
func checkHeaderNames(s *relay.Settings, w *relay.Webhook) error {
	var added []string
	if described := s.SignatureOf(w); described != nil {
		form, err := signature.Parse(described)
		if err != nil {
			return err
		}
		added = form.Headers()
	}
	for _, name := range added {
		if s.SetsHeader(name) {
			return relay.Invalid("signature.headers."+name,
				"is a header that edgerelay sets itself; choose another header_prefix in the tenant's settings first")
		}
	}
	for name := range w.Headers {
		if s.SetsHeader(name) || slices.ContainsFunc(added, func(other string) bool { return strings.EqualFold(name, other) }) {
			return relay.Invalid("headers", "must not contain "+name+", which edgerelay sets itself")
		}
	}
	return nil
}
