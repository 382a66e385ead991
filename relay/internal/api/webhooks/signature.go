package webhooks

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
	"github.com/omnisales/edgerelay/sdk/client"
)

// SignatureJSON is the JSON of an additional signature. The API never returns the secret, only the mask.
type SignatureJSON client.Signature

// NewSignatureJSON returns the JSON of an additional signature, or nil for none.
func NewSignatureJSON(s *relay.Signature) *SignatureJSON {
	if s == nil {
		return nil
	}
	shown := &SignatureJSON{
		Preset:         s.Preset,
		Headers:        s.Headers,
		Content:        s.Content,
		Algorithm:      s.Algorithm,
		Encoding:       s.Encoding,
		SecretEncoding: s.SecretEncoding,
	}
	if s.Secret != nil {
		shown.Secret = secrets.Mask
	}
	return shown
}

// ReadSignature is ReadAnySignature for a signature that is added to deliveries.
func ReadSignature(raw []byte, was *relay.Signature) (*relay.Signature, *signature.Form, string, error) {
	s, form, secret, err := ReadAnySignature(raw, was)
	if err != nil {
		return nil, nil, "", err
	}

	for _, name := range form.Headers() {
		if low := strings.ToLower(name); slices.Contains(relay.OwnHeaders, low) || strings.HasPrefix(low, "webhook-") ||
			slices.Contains([]string{"authorization", "traceparent", "tracestate"}, low) {
			return nil, nil, "", relay.Invalid("signature.headers."+name,
				"can't be used, because edgerelay sets this header itself")
		}
	}
	return s, form, secret, nil
}

// ReadAnySignature reads a signature and its secret, which is "" if it is missing. was is the signature that it
// replaces, or nil.
func ReadAnySignature(
	raw []byte, was *relay.Signature,
) (s *relay.Signature, form *signature.Form, secret string, err error) {
	s = &relay.Signature{}
	err = decode.Members(raw, "signature", func(key string, raw []byte) error {
		name := "signature." + key
		switch key {
		case "preset":
			return decode.String(raw, name, &s.Preset, 20)
		case "headers":
			s.Headers = map[string]string{}
			return decode.Members(raw, name, func(header string, raw []byte) error {
				if len(s.Headers) == signature.MaxHeaders {
					return relay.Invalid(name, "must have at most 10 headers")
				}
				value := ""
				err := decode.String(raw, name+"."+header, &value, signature.MaxTemplate)
				s.Headers[header] = value
				return err
			})
		case "content":
			return readString(raw, name, &s.Content)
		case "algorithm":
			return decode.String(raw, name, &s.Algorithm, 20)
		case "encoding":
			return decode.String(raw, name, &s.Encoding, 20)
		case "secret_encoding":
			return decode.String(raw, name, &s.SecretEncoding, 20)
		case "secret":
			return readString(raw, name, &secret)
		}
		return decode.UnknownField(name)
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
	if s.Preset == "" {
		signature.Complete(s)
	}
	return s, form, secret, nil
}

// readSignature replaces the additional signature. Null stands for that of the tenant's settings.
func (in *Input) readSignature(raw []byte) error {
	masked := in.Webhook.Signature != nil && in.Webhook.Signature.Secret != nil
	FinishRotation(in.Webhook, in.Node.Now().Unix()) // a rotation that is over must not replace a secret that is set now
	was := in.Webhook.Signature
	in.Webhook.Signature = nil
	if string(raw) == "null" {
		return nil
	}

	s, form, secret, err := ReadSignature(raw, was)
	if err != nil {
		return err
	}
	in.Webhook.Signature = s
	if secret == secrets.Mask && masked && was.Secret == nil { // the rotation has just replaced it
		secret = ""
	}
	switch {
	case secret == "" && s.SecretEncoding == "hex":
		return relay.Invalid("signature.secret", "is required, because the webhook's signing secret is not in hex")
	case secret == "":
		return nil
	case secret != secrets.Mask && in.Webhook.NextSecret != nil && s.SecretEncoding != "hex":
		return relay.Invalid("signature.secret", "can't be set during a rotation of the signing secret, which would replace it; finish the rotation first")
	case secret == secrets.Mask && (was == nil || was.Secret == nil):
		return relay.Invalid("signature.secret", "is masked ("+secrets.Mask+"), but no secret is stored; send the secret itself")
	case secret == secrets.Mask:
		plain, err := secrets.Open(in.Node, in.Webhook, "signature.secret", *was.Secret)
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
	sealed, err := secrets.Seal(in.Node, in.Webhook, "signature.secret", []byte(secret))
	s.Secret = &sealed
	return err
}

// CheckHeaderNames returns an error if a webhook would send a header twice.
func CheckHeaderNames(s *relay.Settings, w *relay.Webhook) error {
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

	taken := func(name string) bool { return s.SetsHeader(name) || containsHeader(added, name) }
	if a := w.Auth; a != nil && a.TokenHeader != "" && taken(a.TokenHeader) {
		return relay.Invalid("auth.token_header", "must not be "+a.TokenHeader+", which edgerelay sets itself")
	}
	for name := range w.Headers {
		if taken(name) {
			return relay.Invalid("headers", "must not contain "+name+", which edgerelay sets itself")
		}
	}
	return nil
}
