package destination

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
)

// TLSConfig has the certificate authorities that a webhook trusts, and the client certificate for receivers that ask
// for one.
type TLSConfig struct {
	// CA, Certificate and Key contain only the PEM blocks. Other text, and a key next to a certificate, is removed.
	CA, Certificate, Key string
	// Expires is when the certificate expires; zero if there is none.
	Expires time.Time

	roots       *x509.CertPool
	systemToo   bool // the system's authorities are trusted too
	certificate *tls.Certificate
	// sessions caches TLS sessions of this configuration only. A session that was verified with other authorities must
	// not be resumed here.
	sessions tls.ClientSessionCache
}

// maxCertificates limits the stored size of a field, in bytes before base64 encoding.
const maxCertificates = 12 << 10

// parseCertificates returns the certificates of a field.
func parseCertificates(field, text string) ([]*x509.Certificate, error) {
	found, err := certs.Parse(text)
	if err != nil {
		return nil, relay.Invalid(field, err.Error())
	}
	size := 0
	for _, c := range found {
		size += len(c.Raw)
	}
	if size > maxCertificates {
		return nil, relay.Invalid(field, fmt.Sprintf("has %d certificates with %d bytes in total, more than the limit of %d; remove those that aren't needed", len(found), size, maxCertificates))
	}
	return found, nil
}

// ParseCredentials parses PEM texts: certificate authorities, a certificate with its intermediates, and the
// certificate's private key. The key may also be in the same text as the certificate. The authorities and the
// certificate are each optional. The error is a *relay.Error for a field "tls.…", and never contains the key.
func ParseCredentials(ca, certificate, key string) (*TLSConfig, error) {
	c := &TLSConfig{sessions: tls.NewLRUClientSessionCache(16)}
	if ca != "" {
		authorities, err := parseCertificates("tls.ca", ca)
		if err != nil {
			return nil, err
		}
		c.CA, c.roots = certs.Encode(authorities), x509.NewCertPool()
		for _, a := range authorities {
			c.roots.AddCert(a)
		}
	}
	if certificate == "" && key == "" {
		return c, nil
	}
	if certificate == "" {
		return nil, relay.Invalid("tls.certificate", "is required with tls.key: the client certificate in PEM, followed by its intermediate certificates")
	}
	chain, err := parseCertificates("tls.certificate", certificate)
	if err != nil {
		return nil, err
	}
	if key == "" && certs.HasKey(certificate) {
		key = certificate
	}
	if key == "" {
		return nil, relay.Invalid("tls.key", "is required with a new tls.certificate: its private key in PEM")
	}
	pair, err := certs.Pair(chain, key)
	if err != nil {
		return nil, relay.Invalid("tls.key", err.Error())
	}
	if c.Key, err = certs.EncodeKey(pair.PrivateKey); err != nil {
		return nil, relay.Invalid("tls.key", "can't be stored: "+err.Error())
	}
	// Earlier releases need the certificate that belongs to the key first.
	rest := slices.DeleteFunc(chain, func(x *x509.Certificate) bool { return x == pair.Leaf })
	c.Certificate = certs.Encode([]*x509.Certificate{pair.Leaf}) + certs.Encode(rest)
	c.certificate, c.Expires = &pair, pair.Leaf.NotAfter
	return c, nil
}

// WithSystemCA returns a copy that trusts the system's certificate authorities in addition to its own.
func (t *TLSConfig) WithSystemCA() *TLSConfig {
	both := *t
	both.systemToo, both.sessions = true, tls.NewLRUClientSessionCache(16)
	return &both
}

// Apply configures a connection to cfg.ServerName.
func (t *TLSConfig) Apply(cfg *tls.Config) {
	cfg.ClientSessionCache = t.sessions
	if t.roots != nil {
		host, now := cfg.ServerName, cfg.Time
		cfg.InsecureSkipVerify = true // verify replaces the default verification
		cfg.VerifyConnection = func(s tls.ConnectionState) error { return t.verify(s, host, now) }
	}
	if t.certificate != nil {
		// Send the certificate whatever authorities the receiver asks for, because it may know the certificate itself.
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.certificate, nil }
	}
}
