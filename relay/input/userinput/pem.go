package userinput

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/omnisales/edgerelay/relay/input/certs"
)

// PEMFile is a file with certificates or a private key. Its errors name the flag.
type PEMFile struct {
	flag, path string
	Text       string
}

// ReadPEM reads the file that a flag names.
func ReadPEM(flag, path string) (*PEMFile, error) {
	text, err := Read(path)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", flag, err)
	}
	return &PEMFile{flag, path, string(text)}, nil
}

// Wrong returns err as a mistake in this file.
func (p *PEMFile) Wrong(err error) error {
	return Mistake(fmt.Sprintf("%s: %s %v", p.flag, p.path, err))
}

// Certificates returns the certificates in the file.
func (p *PEMFile) Certificates() ([]*x509.Certificate, error) {
	chain, err := certs.Parse(p.Text)
	if err != nil {
		return nil, p.Wrong(err)
	}
	return chain, nil
}

// ReadPair reads a certificate and its private key. certName and keyName are the flags or files that errors name.
func ReadPair(certName, certPath, keyName, keyPath string) (pair tls.Certificate, err error) {
	cert, err := ReadPEM(certName, certPath)
	if err != nil {
		return pair, err
	}
	chain, err := cert.Certificates()
	if err != nil {
		return pair, err
	}
	key, err := ReadPEM(keyName, keyPath)
	if err != nil {
		return pair, err
	}
	if pair, err = certs.Pair(chain, key.Text); err != nil {
		return pair, key.Wrong(err)
	}
	return pair, nil
}

// ReadPool reads the CA certificates in the file of a flag.
func ReadPool(flag, path string) (*x509.CertPool, error) {
	f, err := ReadPEM(flag, path)
	if err != nil {
		return nil, err
	}
	pool, err := certs.Pool(f.Text)
	if err != nil {
		return nil, f.Wrong(err)
	}
	return pool, nil
}
