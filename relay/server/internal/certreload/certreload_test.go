package certreload

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"log/slog"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const day = 24 * time.Hour

var start = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

type issued struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue returns a certificate that is signed by ca, or a CA if ca is nil.
func issue(t *testing.T, name string, ca *issued, valid time.Duration) *issued {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: start, NotAfter: start.Add(valid),
		IsCA: ca == nil, BasicConstraintsValid: true}
	parent, signer := c, key
	if ca != nil {
		parent, signer = ca.cert, ca.key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	if c, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	return &issued{c, key}
}

func content(own *issued, cas ...*issued) *Content {
	c := &Content{Pair: tls.Certificate{Certificate: [][]byte{own.cert.Raw}, PrivateKey: own.key, Leaf: own.cert}}
	for _, ca := range cas {
		c.CAs = append(c.CAs, ca.cert)
	}
	return c
}

// disk stands for the files.
type disk struct {
	content *Content
	problem error
	log     bytes.Buffer
}

func open(t *testing.T, d *disk) *File {
	t.Helper()
	f, err := Open("cluster", slog.New(slog.NewTextHandler(&d.log, nil)), func() (*Content, error) { return d.content, d.problem }, func(c *Content) error {
		if !c.Trusted() {
			return errors.New("not signed by a CA")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// While the files don't fit, the previous certificate stays in use. The reason is logged once, and is in the description.
func TestOldCertificateStaysUntilNewFilesFit(t *testing.T) {
	ca, other := issue(t, "ca", nil, 1000*day), issue(t, "other", nil, 1000*day)
	first, second := content(issue(t, "n", ca, 1000*day), ca), content(issue(t, "n", ca, 1000*day), ca)
	d := &disk{content: first}
	f := open(t, d)
	for _, wrong := range []disk{{problem: errors.New("the key doesn't belong to the certificate")}, {content: content(issue(t, "n", other, 1000*day), ca)}} {
		d.content, d.problem = wrong.content, wrong.problem
		d.log.Reset()
		f.Refresh(start)
		f.Refresh(start.Add(time.Minute))
		if f.Content() != first || strings.Count(d.log.String(), "\n") != 1 || !strings.Contains(d.log.String(), "stays in use") {
			t.Errorf("with wrong files: replaced %v, logged\n%s", f.Content() != first, &d.log)
		}
		if problem := problem(f); problem == "" || !strings.Contains(d.log.String(), problem) {
			t.Errorf("with wrong files, the description has the fault %q, and the log\n%s", problem, &d.log)
		}
	}
	d.content, d.problem = second, nil
	if f.Refresh(start); f.Content() != second || !strings.Contains(d.log.String(), "using the new certificate") {
		t.Errorf("the new files fit, but are not used:\n%s", &d.log)
	}
	if problem := problem(f); problem != "" {
		t.Errorf("the new files fit, and the description has the fault %q", problem)
	}
}

func problem(f *File) string {
	var all relay.Certificates
	f.Describe(&all)
	return all.Expiries[0].Fault
}

// The log tells a new CA file from a new certificate.
func TestNewCAFileIsLogged(t *testing.T) {
	ca, next := issue(t, "ca", nil, 1000*day), issue(t, "next", nil, 1000*day)
	own := issue(t, "n", ca, 1000*day)
	d := &disk{content: content(own, ca)}
	f := open(t, d)
	d.content = content(own, ca, next)
	if f.Refresh(start); !strings.Contains(d.log.String(), "using the new CA file") || !strings.Contains(d.log.String(), "trusted=2") {
		t.Errorf("logged\n%s", &d.log)
	}
}

// Warnings begin 30 days before the expiry, come once a day, and end with a new certificate. A certificate with a short
// life causes them only in its last quarter.
func TestExpiryIsLogged(t *testing.T) {
	ca := issue(t, "ca", nil, 1000*day)
	d := &disk{content: content(issue(t, "n", ca, 365*day), ca)}
	f := open(t, d)
	logged := func(after time.Duration) string {
		d.log.Reset()
		f.Refresh(start.Add(after))
		return d.log.String()
	}
	for _, c := range []struct {
		after time.Duration
		want  string
	}{
		{334 * day, ""}, {336 * day, "certificate expires soon"}, {336*day + time.Hour, ""}, {337 * day, "certificate expires soon"}, {366 * day, "certificate has expired"},
	} {
		if got := logged(c.after); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("after %v: logged %q, want %q", c.after, got, c.want)
		}
	}
	d.content = content(issue(t, "n", ca, 800*day), ca)
	if got := logged(366 * day); strings.Contains(got, "expire") && strings.Contains(got, "level=WARN") {
		t.Errorf("of a new certificate: %s", got)
	}
	d.content = content(issue(t, "n", ca, 40*day), ca)
	if got := logged(29 * day); strings.Contains(got, "level=WARN") {
		t.Errorf("11 of 40 days are left: %s", got)
	}
	if got := logged(31 * day); !strings.Contains(got, "expires soon") {
		t.Errorf("9 of 40 days are left: %q", got)
	}
}

// During the change of a CA, nodes accept each other as long as each trusts the CA of the other.
func TestNodesAcceptCertificatesOfTrustedCAs(t *testing.T) {
	before, after := issue(t, "ca", nil, 1000*day), issue(t, "ca", nil, 1000*day)
	describe := func(own *issued, cas ...*issued) (c relay.Certificates) {
		open(t, &disk{content: content(own, cas...)}).Describe(&c)
		return c
	}
	old, both, renewed := describe(issue(t, "a", before, day), before), describe(issue(t, "b", before, day), before, after), describe(issue(t, "c", after, day), after)
	for _, c := range []struct {
		name     string
		from, to relay.Certificates
		want     bool
	}{
		{"old and both", old, both, true}, {"both and old", both, old, true}, {"both and new", both, renewed, true}, {"new and both", renewed, both, false}, {"old and new", old, renewed, false},
		{"an older release", old, relay.Certificates{}, true},
	} {
		if got := c.from.Accept(&c.to); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	if len(old.Expiries) != 2 || old.Expiries[1].Name != "cluster-ca" {
		t.Errorf("%+v", old.Expiries)
	}
}
