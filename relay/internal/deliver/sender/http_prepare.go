package sender

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// newHTTPSender parses a webhook's address and rules, and prepares its authentication.
func (p *Preparer) newHTTPSender(signer *signer) (h *httpSender, err error) {
	w := signer.webhook
	h = &httpSender{signer: signer, client: p.Client}
	if h.target, err = destination.ParseURL(w.URL, false); err != nil {
		return nil, err
	}
	if h.whitelist, err = destination.ParseWhitelist(w.IPWhitelist); err != nil {
		return nil, err
	}
	if h.credentials, err = p.openCredentials(w); err != nil {
		return nil, err
	}
	if h.rules, err = compileRules(w); err != nil {
		return nil, err
	}

	h.fixedLines = append(headerLine(nil, "Host", h.target.HostHeader), h.fixedLines...)
	return h, p.openAuth(h)
}

func (p *Preparer) openCredentials(w *relay.Webhook) (_ *destination.TLSConfig, err error) {
	if w.TLS == nil {
		return nil, nil
	}
	var key []byte
	if w.TLS.Key != nil {
		if key, err = p.open(w, "tls.key", *w.TLS.Key); err != nil {
			return nil, err
		}
	}
	return destination.ParseCredentials(w.TLS.CA, w.TLS.Certificate, string(key))
}
