package webhooks

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// tlsJSON is the JSON of a webhook's TLS settings. The API never returns the key.
type tlsJSON struct {
	CA          *string `json:"ca"`
	Certificate *string `json:"certificate"`
	Key         string  `json:"key,omitempty"` // only for the audit log, masked
}

func newTLSJSON(t *relay.TLS) *tlsJSON {
	if t == nil {
		return nil
	}
	return &tlsJSON{CA: web.OrNull(t.CA), Certificate: web.OrNull(t.Certificate)}
}

// readTLS replaces the TLS settings. If the certificate does not change, the stored key remains, so that the result of
// a GET can be sent back.
func (in *Input) readTLS(raw []byte) error {
	was := in.Webhook.TLS
	in.Webhook.TLS = nil
	if string(raw) == "null" {
		return nil
	}

	var given struct {
		CA          string `json:"ca"`
		Certificate string `json:"certificate"`
		Key         string `json:"key"`
	}
	err := decode.Members(raw, "tls", func(part string, raw []byte) error { return readPart(raw, "tls", part, &given) })
	if err != nil {
		return err
	}

	t := &relay.TLS{CA: given.CA, Certificate: given.Certificate}
	key := given.Key
	if t.CA == "" && t.Certificate == "" && key == "" {
		return nil
	}
	if key == "" && was != nil && was.Key != nil && certs.Same(was.Certificate, t.Certificate) {
		plain, err := secrets.Open(in.Node, in.Webhook, "tls.key", *was.Key)
		if err != nil {
			return err
		}
		t.Key, key = was.Key, string(plain)
	}

	in.credentials, err = destination.ParseCredentials(t.CA, t.Certificate, key)
	if err != nil {
		return err
	}

	t.CA = in.credentials.CA
	t.Certificate = in.credentials.Certificate
	in.Webhook.TLS = t
	if in.credentials.Key == "" || t.Key != nil {
		return nil
	}
	sealed, err := secrets.Seal(in.Node, in.Webhook, "tls.key", []byte(in.credentials.Key))
	t.Key = &sealed
	return err
}

// warnTLS warns about a certificate that will not be used or expires soon.
func (in *Input) warnTLS() {
	if in.Webhook.TLS == nil {
		return
	}
	if hosts := destination.HostsOf(in.Webhook.URL); len(hosts) > 0 && !hosts[0].TLS {
		in.warn("tls_unused", "tls", "tls has no effect, because url uses "+destination.KindOf(in.Webhook.URL).Scheme+"://")
	}
	if c := in.credentials; c != nil && !c.Expires.IsZero() && c.Expires.Before(in.Node.Now().Add(certificateSoon)) {
		in.warn("certificate_expires", "tls.certificate", "tls.certificate expires at "+relay.FormatTime(c.Expires.Unix())+"; receivers reject it after that")
	}
}

// certificateSoon is how long before its expiry a certificate causes a warning.
const certificateSoon = 14 * 24 * time.Hour
