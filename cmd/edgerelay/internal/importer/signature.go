package importer

import (
	"cmp"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// sign adds the signature that the receiver knows, made with the secret that it has. A secret of another form than
// edgerelay's signs nothing else, and edgerelay generates one for its own signatures.
func (w *Webhook) sign(s client.Signature, secret string) {
	w.Fields.Signature = &s
	if _, err := webhook.ParseSecret(secret); err == nil {
		w.Fields.Secret = secret
	} else if withheld(secret) {
		w.switchOff("run edgerelay webhooks rotate-secret WEBHOOK --grace 0 and give the new secret to the receiver", "signing secret, which the other system does not return")
	} else {
		s.Secret = secret
	}
}

// leaveOutOldSecret notes a secret that is being replaced, unless it has expired. A webhook is created with one secret.
func (w *Webhook) leaveOutOldSecret(expires time.Time) {
	if expires.IsZero() || expires.After(time.Now()) {
		w.switchOff("make sure that the receiver has the newest secret", "previous signing secret, with which the other system still signs")
	}
}

// convoyProject has the settings of a Convoy project that its receivers notice.
type convoyProject struct {
	Type   string `json:"type" values:"outgoing"` // an incoming project routes events by their source
	Config struct {
		Signature struct {
			Header   string `json:"header"`
			Versions []struct {
				Hash     string   `json:"hash" need:"" values:"SHA256,SHA512"`
				Encoding string   `json:"encoding" need:"" values:"hex,base64"`
				_        struct{} `harmless:"uid,created_at"`
			} `json:"versions" need:""`
		} `json:"signature" need:""`
		RequestIDHeader string   `json:"request_id_header"`
		TraceHeaders    bool     `json:"add_event_id_trace_headers"`
		_               struct{} `harmless:"*"`
	} `json:"config" need:""`
	_ struct{} `harmless:"*"`
}

type convoySecret struct {
	Value     string    `json:"value"`
	ExpiresAt time.Time `json:"expires_at"`
	DeletedAt time.Time `json:"deleted_at"`
	_         struct{}  `harmless:"uid,created_at,updated_at"`
}

// sign signs as Convoy does. Its simple signature is made with the last version and the last secret. Its advanced
// signature has a value for each version and secret: v1 is of the first version, v2 of the second.
func (p *convoyProject) sign(w *Webhook, e *convoyEndpoint) {
	c := &p.Config
	header, versions := cmp.Or(c.Signature.Header, "X-Convoy-Signature"), c.Signature.Versions
	s := client.Signature{Headers: map[string]string{header: "{signature}", cmp.Or(c.RequestIDHeader, "X-Convoy-Idempotency-Key"): "{id}"}}
	if c.TraceHeaders {
		s.Headers["X-Convoy-Event-ID"], s.Headers["X-Convoy-EventDelivery-ID"] = "{id}", "{id}"
	}
	if e.AdvancedSignatures {
		s.Headers[header], s.Content = "t={timestamp},v1={signature}", "{timestamp},{body}"
	}
	for i, v := range versions {
		if i > 0 && e.AdvancedSignatures {
			w.leaveOut("make sure that the receiver accepts v1, which is kept", "signature v%d (%s, %s)", i+1, v.Hash, v.Encoding)
		} else {
			s.Algorithm, s.Encoding = "hmac-"+strings.ToLower(cmp.Or(v.Hash, "SHA256")), v.Encoding
		}
	}
	var last convoySecret
	for _, secret := range e.Secrets {
		if !secret.DeletedAt.IsZero() {
			continue
		}
		if last.Value != "" && e.AdvancedSignatures {
			w.leaveOutOldSecret(last.ExpiresAt)
		}
		last = secret
	}
	w.sign(s, last.Value)
}
