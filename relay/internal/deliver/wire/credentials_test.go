package wire_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// authority is a CA that issues test certificates.
type authority struct {
	*testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	a := &authority{T: t}
	_, a.cert, a.key = a.sign("authority", true)
	return a
}

func (a *authority) sign(name string, isCA bool) (der []byte, cert *x509.Certificate, key *ecdsa.PrivateKey) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: isCA, BasicConstraintsValid: true, DNSNames: []string{"shop.test"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	parent, signer := template, key
	if !isCA {
		parent, signer = a.cert, a.key
	}
	if der, err = x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer); err != nil {
		a.Fatal(err)
	}
	if cert, err = x509.ParseCertificate(der); err != nil {
		a.Fatal(err)
	}
	return der, cert, key
}

func (a *authority) issue(name string) (certificate, key string) {
	der, _, private := a.sign(name, false)
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		a.Fatal(err)
	}
	return pemOf("CERTIFICATE", der), pemOf("PRIVATE KEY", encoded)
}

func (a *authority) pem() string { return pemOf("CERTIFICATE", a.cert.Raw) }

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func credentials(t *testing.T, ca, certificate, key string) *destination.TLSConfig {
	t.Helper()
	c, err := destination.ParseCredentials(ca, certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// A webhook's own CA and client certificate only apply to its own requests. Webhooks with different credentials share
// no idle connections and no TLS sessions.
func TestCredentialsOnlyApplyToTheirWebhook(t *testing.T) {
	receivers, clients := newAuthority(t), newAuthority(t)
	certificate, key := receivers.issue("shop")
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	seen := make(chan string, 8)
	trusted := x509.NewCertPool()
	trusted.AddCert(clients.cert)
	s, _ := secureServer(t, func(c *tls.Config) {
		c.Certificates, c.ClientAuth, c.ClientCAs = []tls.Certificate{pair}, tls.VerifyClientCertIfGiven, trusted
		c.VerifyConnection = func(s tls.ConnectionState) error {
			name := "nobody"
			if len(s.PeerCertificates) > 0 {
				name = s.PeerCertificates[0].Subject.CommonName
			}
			seen <- name
			return nil
		}
	})
	o := local()
	o.Resolver = fakeResolver{"shop.test": {"127.0.0.1"}}
	c := newClient(t, o)
	url := "https://shop.test:" + port(t, s.Listener.Addr().String()) + "/"
	with := func(own *destination.TLSConfig) *wire.Request {
		req := post(t, url)
		req.Credentials = own
		return req
	}
	mustFail(t, c, with(nil), relay.AttemptTLS)
	ownCertificate, ownKey := clients.issue("webhook 1")
	for _, step := range []struct {
		own  *destination.TLSConfig
		name string
	}{{credentials(t, receivers.pem(), "", ""), "nobody"}, {credentials(t, receivers.pem(), ownCertificate, ownKey), "webhook 1"}} {
		for i := range 2 {
			if resp := mustRespond(t, c, with(step.own)); resp.Reused != (i == 1) {
				t.Errorf("%s: reused=%v at %d", step.name, resp.Reused, i)
			}
		}
		if got := <-seen; got != step.name {
			t.Errorf("the receiver saw %s, want %s", got, step.name)
		}
	}
	for range 2 {
		mustFail(t, c, with(nil), relay.AttemptTLS) // still not trusted
		mustFail(t, c, with(credentials(t, clients.pem(), "", "")), relay.AttemptTLS)
	}
}
