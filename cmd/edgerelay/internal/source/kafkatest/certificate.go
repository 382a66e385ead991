package kafkatest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// WriteCertificate writes a certificate for 127.0.0.1 and the user shop, its key, and a file both.pem with both.
func WriteCertificate(t testing.TB, dir string) (certFile, keyFile string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testcheck.NoError(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "shop"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true,
	}
	certDER, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	testcheck.NoError(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	testcheck.NoError(t, err)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	write(t, dir, "both.pem", slices.Concat(keyPEM, certPEM))
	return write(t, dir, "cert.pem", certPEM), write(t, dir, "key.pem", keyPEM)
}
