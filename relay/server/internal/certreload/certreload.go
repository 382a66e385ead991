// Package certreload keeps the certificates of a node up to date with their files, and warns before they expire.
//
// It compares the contents of the files every few seconds. That works however files are replaced: Kubernetes swaps
// symbolic links, certbot renames files, and people copy the certificate first and its key a minute later.
//
// A File has no goroutine of its own. Watch runs until its context ends.
package certreload

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
)

// interval is how often Watch reads the files.
const interval = 5 * time.Second

// warnEvery is how often the log warns of a certificate that expires soon.
const warnEvery = 24 * time.Hour

// Content is what the files of a certificate contain.
type Content struct {
	Pair tls.Certificate     // with Leaf
	CAs  []*x509.Certificate // CAs that other nodes' certificates may be signed by; nil for the API
}

// TLS returns a configuration with the certificate, and with the CAs as RootCAs.
func (c *Content) TLS() *tls.Config {
	roots := x509.NewCertPool()
	for _, ca := range c.CAs {
		roots.AddCert(ca)
	}
	return &tls.Config{Certificates: []tls.Certificate{c.Pair}, RootCAs: roots}
}

// signers returns the CAs that have signed the certificate, directly or through each other: the intermediate ones that
// are sent with it, and then the one among c.CAs that expires last. The result ends earlier if that one is missing.
func (c *Content) signers() (all []*x509.Certificate, trusted bool) {
	signed, between := c.Pair.Leaf, c.Pair.Certificate[1:]
	for {
		var root *x509.Certificate
		for _, ca := range c.CAs {
			if (ca.Equal(signed) || signed.CheckSignatureFrom(ca) == nil) && (root == nil || ca.NotAfter.After(root.NotAfter)) {
				root = ca
			}
		}
		if root != nil {
			return append(all, root), true
		}
		if len(between) == 0 {
			return all, false
		}
		next, err := x509.ParseCertificate(between[0])
		if between = between[1:]; err == nil && signed.CheckSignatureFrom(next) == nil {
			signed, all = next, append(all, next)
		}
	}
}

// Trusted reports whether one of the CAs has signed the certificate.
func (c *Content) Trusted() bool {
	_, trusted := c.signers()
	return trusted
}

func (c *Content) equal(o *Content) bool {
	return slices.EqualFunc(c.Pair.Certificate, o.Pair.Certificate, slices.Equal) && slices.EqualFunc(c.CAs, o.CAs, (*x509.Certificate).Equal)
}

// File is a certificate in files. All methods can be called from any goroutine.
type File struct {
	name string
	read func() (*Content, error)
	log  *slog.Logger
	used atomic.Pointer[Content]
	// fault is why the present files can't be used, as logged; nil if they are in use. Refresh writes it.
	problem atomic.Pointer[string]

	mu     sync.Mutex
	warned time.Time // when the last warning about the expiry was logged
}

// Open reads a certificate. Its name, "api" or "cluster", identifies it in logs and metrics. Later changes of
// the files are used only if check returns no error for them.
func Open(name string, log *slog.Logger, read func() (*Content, error), check func(*Content) error) (*File, error) {
	first, err := read()
	if err != nil {
		return nil, err
	}
	f := &File{name: name, log: log}
	f.read = func() (*Content, error) {
		c, err := read()
		if err == nil {
			err = check(c)
		}
		return c, err
	}
	f.used.Store(first)
	return f, nil
}

// Content returns the certificate that new connections use.
func (f *File) Content() *Content { return f.used.Load() }

// Refresh reads the files again. If they can't be used, the previous certificate stays in use, and the reason is
// logged once. Refresh also warns if the certificate expires soon.
func (f *File) Refresh(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	c, err := f.read()
	switch {
	case err != nil:
		reason := err.Error()
		if before := f.problem.Swap(&reason); before == nil || *before != reason {
			f.log.Warn("the files of the certificate cannot be used, so the previous certificate stays in use", "certificate", f.name, "error", err)
		}
	case !c.equal(f.used.Load()):
		before := f.used.Swap(c)
		f.problem.Store(nil)
		f.warned = time.Time{}
		if c.Pair.Leaf.Equal(before.Pair.Leaf) {
			f.log.Info("using the new CA file", "certificate", f.name, "trusted", len(c.CAs))
		} else {
			f.log.Info("using the new certificate", "certificate", f.name, "expires", c.Pair.Leaf.NotAfter.UTC())
		}
	default:
		f.problem.Store(nil)
	}
	f.warn(now)
}

// warn logs a warning once a day if the certificate or its CA expires soon.
func (f *File) warn(now time.Time) {
	if now.Sub(f.warned) < warnEvery {
		return
	}
	var own relay.Certificates
	f.Describe(&own)
	for _, e := range own.Expiries {
		switch at := time.Unix(e.ExpiresAt, 0); {
		case !now.Before(at):
			f.log.Error("a certificate has expired, so new connections fail: replace it", "certificate", e.Name, "expired", at.UTC())
		case !now.Before(time.Unix(e.RenewBy, 0)):
			f.log.Warn("a certificate expires soon: replace it", "certificate", e.Name, "expires", at.UTC())
		default:
			continue
		}
		f.warned = now
	}
}

// Describe adds the certificate to those of a node.
func (f *File) Describe(to *relay.Certificates) {
	c := f.Content()
	chain, _ := x509.ParseCertificates(slices.Concat(c.Pair.Certificate...)) // if that fails, the leaf counts
	own := expiryOf(f.name, certs.FirstToExpire(c.Pair.Leaf, chain))
	if problem := f.problem.Load(); problem != nil {
		own.Fault = *problem
	}
	to.Expiries = append(to.Expiries, own)
	if len(c.CAs) == 0 {
		return
	}
	signers, trusted := c.signers()
	if trusted {
		to.Expiries = append(to.Expiries, expiryOf(f.name+"-ca", signers[len(signers)-1]))
	}
	to.SignedBy, to.Trusted = identify(signers), identify(c.CAs)
}

// identify returns a hash of the name and the key of each CA. A renewed certificate of a CA has the same.
func identify(authorities []*x509.Certificate) (ids []string) {
	for _, ca := range authorities {
		sum := sha256.Sum256(slices.Concat(ca.RawSubject, ca.RawSubjectPublicKeyInfo))
		ids = append(ids, hex.EncodeToString(sum[:8]))
	}
	return ids
}

func expiryOf(name string, c *x509.Certificate) relay.CertificateExpiry {
	early := certs.ValidityOf(c).Notice()
	return relay.CertificateExpiry{Name: name, ExpiresAt: c.NotAfter.Unix(), RenewBy: c.NotAfter.Add(-early).Unix()}
}

// Watch refreshes certificates at regular intervals until ctx ends.
func Watch(ctx context.Context, files ...*File) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		for _, f := range files {
			f.Refresh(time.Now())
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
