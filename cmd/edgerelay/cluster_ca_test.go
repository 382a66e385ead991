package main

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The CA of three nodes is replaced with the commands in the manual: both CAs are trusted together, then the nodes get
// new certificates, then the old CA is dropped. Meanwhile the nodes accept and deliver events.
func TestClusterCAIsReplacedWithoutDowntime(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name ...string) string { return filepath.Join(append([]string{dir}, name...)...) }
	for _, certs := range []string{"certs", "certs-new"} {
		clitest.Local(t, "cluster", "init-ca", "--dir", file(certs), "node-1", "node-2", "node-3").Want(t, 0)
	}
	install := func(node, from, cas string) {
		clitest.WriteFile(t, file(node, "ca.pem"), cas)
		clitest.WriteFile(t, file(node, "node.pem"), readText(t, file(from, node+".pem")))
		clitest.WriteFile(t, file(node, "node.key"), readText(t, file(from, node+".key")))
	}
	before, after := readText(t, file("certs", "ca.pem")), readText(t, file("certs-new", "ca.pem"))
	for i := range 3 {
		install(child.NodeName(i), "certs", before)
	}
	r := startTrio(t, "--cluster-ca", file("{node}", "ca.pem"), "--cluster-cert", file("{node}", "node.pem"), "--cluster-key", file("{node}", "node.key"))
	seen := newArrivals()
	rc := receiveFast(t, seen)
	apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", "")
	apiOf(r.at(0)).Subscribe(t, rc.URL+"/b", "")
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
			<-time.After(*loadPause)
		}
	})
	for _, s := range []struct{ from, cas string }{{"certs", before + after}, {"certs-new", before + after}, {"certs-new", after}} {
		for i := range r.nodes {
			install(child.NodeName(i), s.from, s.cas)
			if err := r.at(i).Cmd.Process.Signal(syscall.SIGHUP); err != nil {
				t.Fatal(err)
			}
			issuers := strings.Count(s.cas, "BEGIN")
			servertest.Eventually(t, "the node uses the new files", func() bool {
				own, trusted := presented(r.Peers[i])
				return trusted == issuers && own == readText(t, file(s.from, child.NodeName(i)+".pem"))
			})
		}
		enough := acknowledged.Load() + 30
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	r.at(1).Stop()
	r.again(1) // its connections use the new certificates
	// On a busy machine, doctor may find a partition without a leader.
	if findings := command(t, r.at(0).URL, "doctor").Out; !strings.Contains(findings, "node-3") || strings.Contains(findings, "certificate") {
		t.Errorf("nothing is wrong with the certificates, and it says\n%s", findings)
	}
	close(stop)
	publishing.Wait()
	servertest.Eventually(t, "every acknowledged event arrives", func() bool { return len(seen.missing()) == 0 })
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

func readText(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
