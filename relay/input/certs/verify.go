package certs

import (
	"crypto/tls"
	"crypto/x509"
)

// Verify checks the certificates of a connection's peer, of which all but the first count as intermediates. It returns
// the verified chains, or an error of the type that crypto/tls returns.
func Verify(state tls.ConnectionState, options x509.VerifyOptions) ([][]*x509.Certificate, error) {
	sent := state.PeerCertificates
	options.Intermediates = x509.NewCertPool()
	for _, certificate := range sent[1:] {
		options.Intermediates.AddCert(certificate)
	}

	chains, err := sent[0].Verify(options)
	if err != nil {
		return nil, &tls.CertificateVerificationError{UnverifiedCertificates: sent, Err: err}
	}
	return chains, nil
}

// AcceptAnyHostName makes a client verify everything about the server's certificate except the names in it.
func AcceptAnyHostName(config *tls.Config) {
	config.InsecureSkipVerify = true // VerifyConnection takes its place
	config.VerifyConnection = func(state tls.ConnectionState) error {
		_, err := Verify(state, x509.VerifyOptions{Roots: config.RootCAs})
		return err
	}
}
