package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/certs"
	"github.com/omnisales/edgerelay/relay/userinput"
)

// The CA of three nodes is replaced with the commands in the manual: both CAs are trusted together, then the nodes get
// new certificates, then the old CA is dropped. Meanwhile the nodes accept and deliver events.
func TestClusterCAIsReplacedWithoutDowntime(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name ...string) string { return filepath.Join(append([]string{dir}, name...)...) }
	for _, certs := range []string{"certs", "certs-new"} {
		command(t, "", "cluster", "init-ca", "--dir", file(certs), "node-1", "node-2", "node-3").want(t, 0)
	}
	install := func(node, from, cas string) {
		put(t, file(node, "ca.pem"), cas)
		put(t, file(node, "node.pem"), readText(t, file(from, node+".pem")))
		put(t, file(node, "node.key"), readText(t, file(from, node+".key")))
	}
	before, after := readText(t, file("certs", "ca.pem")), readText(t, file("certs-new", "ca.pem"))
	for i := range 3 {
		install(child.NodeName(i), "certs", before)
	}
	r := startTrio(t, "--cluster-ca", file("{node}", "ca.pem"), "--cluster-cert", file("{node}", "node.pem"), "--cluster-key", file("{node}", "node.key"))
	seen := newArrivals()
	rc := receiveFast(t, seen)
	subscribe(t, r.at(0), rc.URL+"/a", "")
	subscribe(t, r.at(0), rc.URL+"/b", "")
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	publishing.Go(func() {
		for n := 0; ; n++ {
			id := fmt.Sprint("ca-", n)
			if !publishUntilAcknowledged(&r.nodes[n%3], id, stop) {
				return
			}
			seen.promise(id)
			acknowledged.Add(1)
		}
	})
	for _, s := range []struct{ from, cas string }{{"certs", before + after}, {"certs-new", before + after}, {"certs-new", after}} {
		for i := range r.nodes {
			install(child.NodeName(i), s.from, s.cas)
			if err := r.at(i).Cmd.Process.Signal(syscall.SIGHUP); err != nil {
				t.Fatal(err)
			}
			issuers := strings.Count(s.cas, "BEGIN")
			eventually(t, "the node uses the new files", func() bool {
				own, trusted := presented(r.Peers[i])
				return trusted == issuers && own == readText(t, file(s.from, child.NodeName(i)+".pem"))
			})
		}
		enough := acknowledged.Load() + 30
		eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	r.at(1).Stop()
	r.again(1) // its connections use the new certificates
	// On a busy machine, doctor may find a partition without a leader.
	if findings := command(t, r.at(0).URL, "doctor").out; !strings.Contains(findings, "node-3") || strings.Contains(findings, "certificate") {
		t.Errorf("nothing is wrong with the certificates, and it says\n%s", findings)
	}
	close(stop)
	publishing.Wait()
	eventually(t, "every acknowledged event arrives", func() bool { return len(seen.missing()) == 0 })
}

// presented returns the certificate that a node sends to other nodes, as PEM, and how many CAs it accepts.
func presented(address string) (own string, trusted int) {
	c, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(r *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		trusted = len(r.AcceptableCAs)
		return &tls.Certificate{}, nil
	}})
	if err != nil {
		return "", 0
	}
	defer c.Close()
	return certs.Encode(c.ConnectionState().PeerCertificates[:1]), trusted
}

// A node that lacks the CA of another one is found before their connection ends, and an expired certificate is named.
func TestDoctorChecksCertificates(t *testing.T) {
	t.Parallel()
	const cluster = `{"success":true,"data":{"meta_leader":"n1","nodes":[
		{"id":"n1","status":"ready","certificates":[{"name":"api","expires_at":"2001-01-01T00:00:00Z","renew_by":"2000-12-01T00:00:00Z"}]},
		{"id":"n2","status":"ready","distrusts":["n1","n3"],"certificates":[{"name":"cluster","expires_at":"2999-01-01T00:00:00Z","renew_by":"2001-01-01T00:00:00Z"}]},
		{"id":"n3","status":"unreachable","connection_error":"the certificate of node n3 expired on 2001-01-01: replace it"}],"partitions":[]}}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/cluster" {
			fmt.Fprint(w, `{"success":true,"data":[],"next_cursor":null}`)
			return
		}
		fmt.Fprint(w, cluster)
	}))
	defer server.Close()
	s := command(t, server.URL, "doctor").want(t, 1, "certificate api of n1", "expired on 2001-01-01", "certificate cluster of n2", "expires on 2999-01-01",
		"n2 would reject the certificate of n1, n3", "the certificate of node n3 expired")
	if strings.Contains(s.out, "cluster remove") {
		t.Errorf("removing the node does not help:\n%s", s.out)
	}
}

func readText(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// put writes a file so that it is replaced at once, as tools do.
func put(t testing.TB, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syncedfile.Write(path, []byte(text)); err != nil {
		t.Fatal(err)
	}
}

// If a client fails because the API's certificate has expired, the error says so instead of asking for a CA.
func TestExpiredServerCertificateIsNamed(t *testing.T) {
	t.Parallel()
	dir, end := t.TempDir(), time.Now().Add(-time.Minute)
	if _, _, err := (&clusterCACmd{Dir: dir}).issueCertificate("old", &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: end}, nil, nil); err != nil {
		t.Fatal(err)
	}
	pair, err := userinput.ReadPair("", filepath.Join(dir, "old.pem"), "", filepath.Join(dir, "old.key"))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	s := command(t, noNode, "doctor", "--server", server.URL).want(t, 1, "certificate expired on "+end.UTC().Format(time.DateOnly))
	if strings.Contains(s.err, "--server-ca") {
		t.Errorf("another CA does not help: %s", s.err)
	}
}

// The join token is created once, and only its owner can read it.
func TestInitCAMakesAToken(t *testing.T) {
	dir := t.TempDir()
	command(t, "", "cluster", "init-ca", "--dir", dir, "node-1").want(t, 0, "join.token", "node-1.pem")
	token := filepath.Join(dir, "join.token")
	first, err := os.ReadFile(token)
	if err != nil {
		t.Fatal(err)
	}
	command(t, "", "cluster", "init-ca", "--dir", dir, "node-2").want(t, 0, "node-2.pem")
	again, err := os.ReadFile(token)
	if info, e := os.Stat(token); err != nil || e != nil || !bytes.Equal(again, first) || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v, %v; the same: %v", err, e, info, bytes.Equal(again, first))
	}
}
