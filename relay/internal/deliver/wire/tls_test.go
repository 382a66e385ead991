package wire_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func TestAllowedRSAKeyExchangeKeepsTheOtherSuites(t *testing.T) {
	for _, suite := range []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256} {
		s, pool := secureServer(t, func(c *tls.Config) {
			c.MaxVersion = tls.VersionTLS12
			c.CipherSuites = []uint16{suite}
		})
		o := local()
		o.RootCAs = pool
		o.RSAKeyExchange = true

		if err := newClient(t, o).Do(post(t, s.URL+"/"), &wire.Response{}); err != nil {
			t.Errorf("%s: %v", tls.CipherSuiteName(suite), err)
		}
	}
}

func TestHandshakeErrorsExplainTheCause(t *testing.T) {
	receivers := newAuthority(t)
	for name, c := range map[string]struct {
		change func(*tls.Config)
		want   string
	}{
		"RSA key exchange only": {func(c *tls.Config) {
			c.MaxVersion, c.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256}
		}, "no shared cipher suite"},
		"TLS 1.1 only":                {func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS10, tls.VersionTLS11 }, "must enable TLS 1.2"},
		"client certificate, TLS 1.2": {func(c *tls.Config) { c.MaxVersion, c.ClientAuth = tls.VersionTLS12, tls.RequireAnyClientCert }, "set tls.certificate"},
		"client certificate, TLS 1.3": {func(c *tls.Config) { c.ClientAuth = tls.RequireAnyClientCert }, "set tls.certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			s, pool := secureServer(t, c.change)
			o := local()
			o.RootCAs = pool
			err, _ := mustFail(t, newClient(t, o), post(t, s.URL+"/"), relay.AttemptTLS)
			if !strings.Contains(err.Explanation(), c.want) || len(err.Explanation()) == 200 {
				t.Errorf("%s, want %q", err, c.want)
			}
		})
	}
	t.Run("hangs up", func(t *testing.T) {
		s := serve(t, func(p *peer) { _, _ = p.r.ReadByte() })
		req := post(t, "https://"+s.addr+"/")
		req.Credentials = credentials(t, receivers.pem(), "", "")
		if err, _ := mustFail(t, newClient(t, local()), req, relay.AttemptTLS); !strings.Contains(err.Explanation(), "cipher suite or TLS version") {
			t.Errorf("%s", err)
		}
	})
}

// heldConn holds back writes until flush, so that they arrive together.
type heldConn struct {
	net.Conn
	held bytes.Buffer
	on   bool
}

func (h *heldConn) Write(p []byte) (int, error) {
	if h.on {
		return h.held.Write(p)
	}
	return h.Conn.Write(p)
}

func (h *heldConn) flush() {
	h.on = false
	_, _ = h.held.WriteTo(h.Conn)
}

// Data that a receiver sends after a response is not the response to the next request, even if crypto/tls has already
// read it from the socket.
func TestSurplusDataOverTLSIsNotTheNextResponse(t *testing.T) {
	const unavailable = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
	long := "HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n" + repeat(9000)
	certified, pool := secureServer(t, noChange)
	for name, c := range map[string]struct {
		records []string
		reused  bool
	}{
		"in the same record": {[]string{long + ok200}, false},
		"in the next record": {[]string{ok200, ok200}, false},
		"nothing":            {[]string{ok200}, true},
		"nothing, long body": {[]string{long}, true},
	} {
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			t.Run(name+", "+tls.VersionName(version), func(t *testing.T) {
				s := serve(t, func(p *peer) {
					raw := &heldConn{Conn: p.Conn}
					secured := tls.Server(raw, &tls.Config{Certificates: certified.TLS.Certificates, MaxVersion: version, DynamicRecordSizingDisabled: true})
					p = &peer{Conn: secured, r: bufio.NewReader(secured), n: p.n}
					if p.n == 1 {
						p.request()
						raw.on = true
						for _, r := range c.records {
							p.say(r)
						}
						raw.flush()
					}
					answers(unavailable)(p)
				})
				o := local()
				o.RootCAs = pool
				client, req := newClient(t, o), post(t, "https://"+s.addr+"/")
				if resp := mustRespond(t, client, req); resp.Status != 200 {
					t.Errorf("first: status %d", resp.Status)
				}
				if resp := mustRespond(t, client, req); resp.Status != 503 || resp.Reused != c.reused {
					t.Errorf("second: status %d reused=%v", resp.Status, resp.Reused)
				}
			})
		}
	}
}

// Private CAs often name a receiver only in the common name.
func TestCommonNameIsAcceptedFromAPrivateCA(t *testing.T) {
	a := newAuthority(t)
	issue := func(change func(*x509.Certificate)) tls.Certificate {
		_, _, key := a.sign("unused", false)
		template := &x509.Certificate{SerialNumber: big.NewInt(7), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
		change(template)
		der, err := x509.CreateCertificate(nil, template, a.cert, key.Public(), a.key)
		if err != nil {
			t.Fatal(err)
		}
		return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	}
	for name, c := range map[string]struct {
		change func(*x509.Certificate)
		ok     bool
	}{
		"the host":                        {func(c *x509.Certificate) { c.Subject.CommonName = "Shop.test" }, true},
		"a wildcard":                      {func(c *x509.Certificate) { c.Subject.CommonName = "*.test" }, true},
		"another host":                    {func(c *x509.Certificate) { c.Subject.CommonName = "other.test" }, false},
		"the host beside another in SANs": {func(c *x509.Certificate) { c.Subject.CommonName, c.DNSNames = "shop.test", []string{"other.test"} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := secureServer(t, func(cfg *tls.Config) { cfg.Certificates = []tls.Certificate{issue(c.change)} })
			o := local()
			o.Resolver = fakeResolver{"shop.test": {"127.0.0.1"}}
			req := post(t, "https://shop.test:"+port(t, s.Listener.Addr().String())+"/")
			req.Credentials = credentials(t, a.pem(), "", "")
			if c.ok {
				mustRespond(t, newClient(t, o), req)
			} else {
				mustFail(t, newClient(t, o), req, relay.AttemptTLS)
			}
		})
	}
}

// The client's clock decides whether a certificate has expired, also if the webhook has its own CA.
func TestCertificatesExpireByTheClientsClock(t *testing.T) {
	s, pool := secureServer(t, noChange)
	o := local()
	o.RootCAs, o.Time = pool, func() time.Time { return s.Certificate().NotAfter.Add(time.Second) }
	c := newClient(t, o)
	req := post(t, s.URL+"/")
	for _, own := range []*destination.TLSConfig{nil, credentials(t, pemOf("CERTIFICATE", s.Certificate().Raw), "", "")} {
		req.Credentials = own
		if err, _ := mustFail(t, c, req, relay.AttemptTLS); !strings.Contains(err.Explanation(), "expired") {
			t.Errorf("%s", err)
		}
	}
}

// IIS and Apache renegotiate after they have read the request, to ask for a client certificate. A webhook without one
// may still succeed.
func TestClientCertificateIsSentAfterARenegotiation(t *testing.T) {
	clients := newAuthority(t)
	certificate, key := clients.issue("webhook 1")
	t.Run("given", func(t *testing.T) { renegotiate(t, clients, certificate, key) })
	t.Run("not given", func(t *testing.T) { renegotiate(t, clients, "", "") })
}

func renegotiate(t *testing.T, clients *authority, ownCertificate, ownKey string) {
	// LibreSSL, which macOS installs as openssl, and OpenSSL 1 lack this option.
	help, _ := exec.Command("openssl", "s_server", "-help").CombinedOutput()
	if !strings.Contains(string(help), "-client_renegotiation") {
		t.Skip("needs OpenSSL 3 as the receiver, because Go's server does not renegotiate")
	}

	receivers := newAuthority(t)
	certificate, key := receivers.issue("shop")
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	server := exec.Command("openssl", "s_server", "-tls1_2", "-crlf", "-client_renegotiation", "-msg", "-accept", "127.0.0.1:0",
		"-cert", file("cert", certificate), "-key", file("key", key), "-CAfile", file("ca", clients.pem()))
	said, out := io.Pipe()
	server.Stdout, server.Stderr = out, out
	in, err := server.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	lines := make(chan string, 1000)
	go func() {
		for s := bufio.NewScanner(said); s.Scan(); {
			lines <- s.Text()
		}
		close(lines)
	}()
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		out.Close()
		for range lines {
		}
	})
	until := func(part string) string {
		for line := range lines {
			if strings.Contains(line, part) {
				return line
			}
		}
		t.Errorf("openssl did not say %q", part)
		return ""
	}
	address := strings.Fields(until("ACCEPT ")) // ACCEPT 127.0.0.1:4433
	if len(address) != 2 {
		t.Fatalf("openssl listens at %q", address)
	}
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		until("Content-Length: ")
		_, _ = io.WriteString(in, "R\n") // renegotiates and requests a certificate
		if ownCertificate != "" {
			until("webhook 1") // the certificate's subject
		}
		until(", Finished") // the client's
		until(", Finished") // the server's
		_, _ = io.WriteString(in, "HTTP/1.1 200 OK\nContent-Length: 0\nConnection: close\n\n")
	}()
	o := local()
	o.Resolver = fakeResolver{"shop.test": {"127.0.0.1"}}
	req := post(t, "https://shop.test:"+port(t, address[1])+"/")
	req.Credentials = credentials(t, receivers.pem(), ownCertificate, ownKey)
	if resp := mustRespond(t, newClient(t, o), req); resp.Status != 200 {
		t.Errorf("status %d", resp.Status)
	}
	wait(t, answered)
}
