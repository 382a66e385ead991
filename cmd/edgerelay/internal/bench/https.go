package bench

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"time"
)

// httpsHosts is the number of loopback addresses on which the receiver serves HTTPS.
const httpsHosts = 100

// httpsReceivers is the receiver's answer to POST /https.
type httpsReceivers struct {
	URLs         []string
	Certificates []byte // PEM; each is self-signed
}

// serveHTTPS serves the receiver on httpsHosts addresses, until the process ends.
func (r *receiver) serveHTTPS() (out httpsReceivers, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return out, err
	}
	for i := range byte(httpsHosts) {
		// Each host has its own certificate, as real ones do. A shared one would be unusually large.
		ip := net.IPv4(127, 0, 1, 1+i)
		template := &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, 1), IPAddresses: []net.IP{ip}}
		template.Subject.CommonName = ip.String()
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			return out, err
		}
		config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
		l, err := tls.Listen("tcp", ip.String()+":0", config)
		if err != nil {
			return out, err
		}
		go func() { _ = r.server().Serve(l) }() // a failure shows as lost deliveries
		out.URLs = append(out.URLs, "https://"+l.Addr().String())
		out.Certificates = append(out.Certificates, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return out, nil
}

// startHTTPS returns the URLs of HTTPS receivers. Until forget is called, nodes that start trust their certificates
// like those of public hosts, so that the webhooks need no TLS settings.
func (r *Runner) startHTTPS(ctx context.Context) (urls []string, forget func(), err error) {
	var started httpsReceivers
	if err := Call(ctx, "POST", r.Receiver.URL+"/https", nil, &started); err != nil {
		return nil, nil, err
	}
	file, err := os.CreateTemp("", "edgerelay-bench-*.pem")
	if err != nil {
		return nil, nil, err
	}
	_, err = file.Write(started.Certificates)
	forget = func() { _, _ = os.Unsetenv("SSL_CERT_FILE"), os.Remove(file.Name()) } // a file that stays does no harm
	return started.URLs, forget, errors.Join(err, file.Close(), os.Setenv("SSL_CERT_FILE", file.Name()))
}
