package mux

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// authority is a cluster's CA.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pool *x509.CertPool
}

func newAuthority(t *testing.T) *authority {
	a := &authority{pool: x509.NewCertPool()}
	a.cert, a.key = a.sign(t, &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	a.pool.AddCert(a.cert)
	return a
}

func (a *authority) sign(t *testing.T, c *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c.SerialNumber, c.Subject = big.NewInt(time.Now().UnixNano()), pkix.Name{CommonName: "test"}
	if c.NotBefore = time.Now().Add(-time.Hour); c.NotAfter.IsZero() {
		c.NotAfter = time.Now().Add(time.Hour)
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert, key
}

func (a *authority) config(t *testing.T, node string) *tls.Config {
	return a.configUntil(t, node, time.Now().Add(time.Hour))
}

func (a *authority) configUntil(t *testing.T, node string, end time.Time) *tls.Config {
	cert, key := a.sign(t, &x509.Certificate{DNSNames: []string{node}, NotAfter: end})
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}}, RootCAs: a.pool}
}

func mesh(t *testing.T, self Peer, config *tls.Config) (*Mesh, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	secure := func() *tls.Config { return config }
	if config == nil {
		secure = nil
	}
	m := New(Options{Self: self, Listener: l, TLS: secure, Logger: slog.New(slog.DiscardHandler), Idle: 10 * time.Second,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}})
	t.Cleanup(func() { m.Close() })
	return m, l.Addr().String()
}

const kindEcho = 5

func echo(_ Peer, body []byte, answer func([]byte, error)) {
	answer(append(make([]byte, Headroom), body...), nil)
}

func frame(s string) []byte { return append(make([]byte, Headroom), s...) }

func TestHandshakeAcceptsOnlyNodesOfTheCluster(t *testing.T) {
	ours, theirs := newAuthority(t), newAuthority(t)
	for name, c := range map[string]struct {
		self   Peer
		config *tls.Config
		want   string // part of the dialler's error; empty if the call succeeds
	}{
		"a node of the cluster": {Peer{Cluster: "one", Node: "a", Server: "a/1"}, ours.config(t, "a"), ""},
		"one that joins":        {Peer{Node: "a", Server: "a/1"}, ours.config(t, "a"), ""},
		"another cluster":       {Peer{Cluster: "two", Node: "a", Server: "a/1"}, ours.config(t, "a"), `is of the cluster two, node "b" of one`},
		"another's name":        {Peer{Cluster: "one", Node: "a", Server: "a/1"}, ours.config(t, "c"), `the certificate of node "a" is for [c]`},
		"this one's name":       {Peer{Cluster: "one", Node: "b", Server: "b/2"}, ours.config(t, "b"), `another node has the same name`},
		"itself":                {Peer{Cluster: "one", Node: "b", Server: "b/1"}, ours.config(t, "b"), `the node itself`},
		"another authority":     {Peer{Cluster: "one", Node: "a", Server: "a/1"}, theirs.config(t, "a"), "certificate"},
		"no TLS":                {Peer{Cluster: "one", Node: "a", Server: "a/1"}, nil, ""}, // any error
	} {
		b, address := mesh(t, Peer{Cluster: "one", Node: "b", Server: "b/1"}, ours.config(t, "b"))
		b.Handle(kindEcho, echo)
		a, _ := mesh(t, c.self, c.config)
		peer, got, err := a.CallAddr(context.Background(), a.Self(), address, kindEcho, frame("hello"), 20*time.Second)
		switch {
		case c.config == nil && err == nil:
			t.Errorf("%s: answered", name)
		case c.config != nil && c.want == "" && (err != nil || string(got) != "hello" || peer.Node != "b"):
			t.Errorf("%s: %q of %q, %v", name, got, peer.Node, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want) || !errors.Is(err, ErrNotSent)):
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A connection that fails because of an expired certificate says whose it is, on both ends.
func TestExpiredCertificateIsNamedAsTheCause(t *testing.T) {
	ca := newAuthority(t)
	expired := time.Now().Add(-time.Minute)
	valid, address := mesh(t, Peer{Node: "valid", Server: "valid/1"}, ca.config(t, "valid"))
	old, oldAddress := mesh(t, Peer{Node: "old", Server: "old/1"}, ca.configUntil(t, "old", expired))
	want := `the certificate of node "old" expired on ` + expired.UTC().Format(time.DateOnly)
	for from, to := range map[*Mesh]string{valid: oldAddress, old: address} {
		if _, _, err := from.CallAddr(t.Context(), from.Self(), to, kindEcho, frame("hello"), 20*time.Second); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", from.Self().Node, err, want)
		}
	}
}

// A certificate that changes while the node runs is used for new connections. Existing connections go on.
func TestNewCertificateIsUsedForNewConnections(t *testing.T) {
	before, after := newAuthority(t), newAuthority(t)
	b, address := mesh(t, Peer{Node: "b", Server: "b/1"}, before.config(t, "b"))
	b.Handle(kindEcho, echo)
	a, _ := mesh(t, Peer{Node: "a", Server: "a/1"}, before.config(t, "a"))
	a.SetPeers(map[string]string{"b": address})
	if err := a.WaitConnected(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	renewed := after.config(t, "a")
	a.opt.TLS = func() *tls.Config { return renewed }
	if _, err := a.Call(t.Context(), "b", "", kindEcho, frame("hello"), false, 20*time.Second); err != nil {
		t.Errorf("the existing connection: %v", err)
	}
	if _, _, err := a.CallAddr(t.Context(), a.Self(), address, kindEcho, frame("hello"), 20*time.Second); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("a new connection with a certificate of another CA: %v", err)
	}
}

func TestConnectionsWithoutTLSAreLimitedToLoopback(t *testing.T) {
	m, _ := mesh(t, Peer{Node: "a", Server: "a/1"}, nil)
	here, there := net.Pipe()
	defer here.Close()
	defer there.Close()
	_, err := m.secure(context.Background(), remoteConn{here}, tls.Client)
	if err == nil || !strings.Contains(err.Error(), "without TLS") {
		t.Errorf("got %v", err)
	}
}

type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 7070} }

// Requests arrive in order, whatever their size. Requests for another server id are not sent.
func TestRequestsArriveInOrder(t *testing.T) {
	ours := newAuthority(t)
	b, address := mesh(t, Peer{Cluster: "one", Node: "b", Server: "b/1"}, ours.config(t, "b"))
	var mu sync.Mutex
	var order []string
	b.Handle(kindEcho, func(from Peer, body []byte, answer func([]byte, error)) {
		mu.Lock()
		defer mu.Unlock()
		order = append(order, string(body[:4]))
		answer(frame(from.Server), nil)
	})
	a, _ := mesh(t, Peer{Cluster: "one", Node: "a", Server: "a/1"}, ours.config(t, "a"))
	a.SetPeers(map[string]string{"b": address, "a": "itself"})
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !a.Peers()["b"].Connected {
		<-tick.C
	}
	var wg sync.WaitGroup
	for i := range 200 {
		wg.Add(1)
		body := fmt.Sprintf("%04d%s", i, strings.Repeat("x", i%7*50_000))
		a.Send(context.Background(), "b", "b/1", kindEcho, frame(body), false, time.Minute, func(answer []byte, err error) {
			defer wg.Done()
			if err != nil || string(answer) != "a/1" {
				t.Errorf("%d: %q, %v", i, answer, err)
			}
		})
	}
	wg.Wait()
	for i, got := range order {
		if got != fmt.Sprintf("%04d", i) {
			t.Fatalf("request %s arrived at position %d", got, i)
		}
	}
	if _, err := a.Call(context.Background(), "b", "b/2", kindEcho, frame("wiped"), true, time.Minute); !errors.Is(err, ErrNotSent) {
		t.Errorf("to another server id: %v", err)
	}
	if _, err := a.Call(context.Background(), "b", "", 99, frame("?"), true, time.Minute); !errors.Is(err, ErrNotSent) {
		t.Errorf("of an unknown kind: %v", err)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	for a.Peers()["b"].Connected {
		<-tick.C
	}
	if s := a.Peers()["b"]; s.Error == "" || s.Address != address {
		t.Errorf("its status is %+v", s)
	}
}

func TestEveryDamagedByteIsDetected(t *testing.T) {
	whole := frame("body")
	seal(whole, kindEcho, 7)
	if kind, id, body, err := readFrame(bytes.NewReader(whole)); err != nil || kind != kindEcho || id != 7 || string(body) != "body" {
		t.Fatalf("%d %d %q %v", kind, id, body, err)
	}
	for i := range whole {
		damaged := bytes.Clone(whole)
		damaged[i] ^= 4
		if _, _, _, err := readFrame(bytes.NewReader(damaged)); err == nil {
			t.Errorf("a change of byte %d was not detected", i)
		}
	}
}

func TestUnsupportedVersionsAreReported(t *testing.T) {
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	go func() { _ = writeHandshake(a, handshake{Peer: Peer{Node: "new"}, Versions: []int{8, 9}}, magic) }()
	if _, err := readHandshake(bufio.NewReader(b), magic); err == nil || !strings.Contains(err.Error(), "[8 9]") {
		t.Errorf("got %v", err)
	}
	go func() { _, _ = a.Write([]byte("GET / HTTP/1.1\r\nHost: example.com\r\n\r\n")) }()
	if _, err := readHandshake(bufio.NewReader(b), magic); err == nil || !strings.Contains(err.Error(), "not an edgerelay node") {
		t.Errorf("got %v", err)
	}
}
