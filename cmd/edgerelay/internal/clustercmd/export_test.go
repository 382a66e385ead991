package clustercmd

import "crypto/x509"

// IssueSelfSigned writes a self-signed certificate and its key into dir.
func IssueSelfSigned(dir, name string, template *x509.Certificate) error {
	_, _, err := (&clusterCACmd{Dir: dir}).issueCertificate(name, template, nil, nil)
	return err
}
