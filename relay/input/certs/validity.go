package certs

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// maxNotice is how long before its expiry a long-lived certificate should be replaced.
const maxNotice = 30 * 24 * time.Hour

// Validity is the time in which a certificate or a key is valid.
type Validity struct {
	Subject     string // the common name of a certificate
	From, Until time.Time
}

// ValidityOf returns the validity of one certificate.
func ValidityOf(c *x509.Certificate) Validity {
	return Validity{Subject: c.Subject.CommonName, From: c.NotBefore, Until: c.NotAfter}
}

// Notice returns how long before the expiry warnings begin. That is at most a quarter of the lifetime, because
// short-lived certificates are renewed later.
func (v Validity) Notice() time.Duration { return min(maxNotice, v.Until.Sub(v.From)/4) }

// FirstToExpire returns the leaf, or the intermediate certificate that has signed it if that expires earlier. The other
// certificates of a chain don't count, because chains often end in an expired cross-signature that no peer needs.
func FirstToExpire(leaf *x509.Certificate, chain []*x509.Certificate) *x509.Certificate {
	for _, c := range WithoutRenewed(chain) {
		isRoot := bytes.Equal(c.RawSubject, c.RawIssuer)
		if !isRoot && bytes.Equal(c.RawSubject, leaf.RawIssuer) && c.NotAfter.Before(leaf.NotAfter) {
			return c
		}
	}
	return leaf
}

// WithoutRenewed returns the certificates that no other one with the same subject outlasts.
func WithoutRenewed(all []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(all), func(c *x509.Certificate) bool {
		return slices.ContainsFunc(all, func(other *x509.Certificate) bool {
			return bytes.Equal(other.RawSubject, c.RawSubject) && other.NotAfter.After(c.NotAfter)
		})
	})
}
