package destination

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"net"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/input/certs"
)

var (
	oidAlternativeNames = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidNameConstraints  = asn1.ObjectIdentifier{2, 5, 29, 30}
)

// verify checks the receiver's certificate like crypto/tls, with one difference: if a certificate from a private
// authority has no subject alternative names, its common name counts. Older appliances and openssl x509 -req create
// such certificates, and crypto/x509 rejects them. If now is nil, verify uses the system time.
func (t *TLSConfig) verify(s tls.ConnectionState, host string, now func() time.Time) error {
	leaf := s.PeerCertificates[0]
	o := x509.VerifyOptions{Roots: t.roots, DNSName: host}
	if now != nil {
		o.CurrentTime = now()
	}
	byCommonName := !hasExtension(leaf, oidAlternativeNames) && commonNameMatches(leaf, host)
	if byCommonName {
		o.DNSName = ""
	}
	chains, err := certs.Verify(s, o)
	if err != nil && t.systemToo {
		o.Roots = nil
		chains, err = certs.Verify(s, o)
	}
	if err != nil || !byCommonName {
		return err
	}

	// Name constraints do not cover common names.
	isConstrained := func(c *x509.Certificate) bool { return hasExtension(c, oidNameConstraints) }
	if slices.ContainsFunc(chains[0], isConstrained) {
		return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: leaf.VerifyHostname(host)}
	}
	return nil
}

func hasExtension(c *x509.Certificate, extension asn1.ObjectIdentifier) bool {
	return slices.ContainsFunc(c.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(extension) })
}

func commonNameMatches(c *x509.Certificate, host string) bool {
	name := c.Subject.CommonName
	as := x509.Certificate{DNSNames: []string{name}}
	if ip := net.ParseIP(name); ip != nil {
		as.IPAddresses = []net.IP{ip}
	}
	return as.VerifyHostname(host) == nil
}
