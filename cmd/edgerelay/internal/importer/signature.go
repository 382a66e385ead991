package importer

import (
	"cmp"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// sign adds the signature that the receiver knows, made with the secret that it has. A secret of another form than
// edgerelay's signs nothing else, and edgerelay generates one for its own signatures.
func (w *Webhook) sign(s client.Signature, secret string) {
	w.Fields.Signature = &s
	if _, err := webhook.ParseSecret(secret); err == nil {
		w.Fields.Secret = secret
	} else if s.Secret = secret; secret == "" {
		w.leaveOut("run edgerelay webhooks rotate-secret WEBHOOK --grace 0 and give the new secret to the receiver", "signing secret, which the other system does not return")
	}
}

// convoySignature is how a Convoy project signs.
type convoySignature struct {
	Header   string `json:"header"`
	Versions []struct {
		Hash     string `json:"hash"`     // SHA256 SHA512
		Encoding string `json:"encoding"` // hex base64
	} `json:"versions"`
}

// form returns the signature of an endpoint. The last version is the current one.
func (c *convoySignature) form(advanced bool) client.Signature {
	hash, encoding, header := "SHA256", "hex", cmp.Or(c.Header, "X-Convoy-Signature")
	if n := len(c.Versions); n > 0 {
		hash, encoding = cmp.Or(c.Versions[n-1].Hash, hash), cmp.Or(c.Versions[n-1].Encoding, encoding)
	}
	s := client.Signature{Headers: map[string]string{header: "{signature}"}, Algorithm: "hmac-" + strings.ToLower(hash), Encoding: encoding}
	if advanced {
		s.Headers[header], s.Content = "t={timestamp},v1={signature}", "{timestamp},{body}"
	}
	return s
}
