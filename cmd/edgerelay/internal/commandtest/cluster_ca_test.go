package commandtest_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// --server-ca makes the client trust a private certificate.
func TestServerCA(t *testing.T) {
	server := servertest.NewUnstartedServer(t, "127.0.0.1:0", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, `{"success":true,"data":[],"next_cursor":null}`)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	list := []string{"webhooks", "list", "--server", server.URL}
	clitest.Run(t, clitest.NoNode, list...).Want(t, 1, "certificate is not trusted", "--server-ca")
	clitest.Run(t, clitest.NoNode, append(list, "--server-ca", ca)...).Want(t, 0, "ID")
	t.Setenv("EDGERELAY_SERVER_CA", ca)
	clitest.Run(t, clitest.NoNode, list...).Want(t, 0, "ID")
}

// If a client fails because the API's certificate has expired, the error says so instead of asking for a CA.
func TestExpiredServerCertificateIsNamed(t *testing.T) {
	t.Parallel()
	end := time.Now().Add(-time.Minute)
	public, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	must(t, err)
	pair := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}

	server := servertest.NewUnstartedServer(t, "127.0.0.1:0", http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	s := clitest.Run(t, clitest.NoNode, "doctor", "--server", server.URL).Want(t, 1, "certificate expired on "+end.UTC().Format(time.DateOnly))
	if strings.Contains(s.Err, "--server-ca") {
		t.Errorf("another CA does not help: %s", s.Err)
	}
}

// The join token is created once, and only its owner can read it.
func TestInitCAMakesAToken(t *testing.T) {
	dir := t.TempDir()
	clitest.Run(t, "", "cluster", "init-ca", "--dir", dir, "node-1").Want(t, 0, "join.token", "node-1.pem")
	token := filepath.Join(dir, "join.token")
	first, err := os.ReadFile(token)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "", "cluster", "init-ca", "--dir", dir, "node-2").Want(t, 0, "node-2.pem")
	again, err := os.ReadFile(token)
	if info, e := os.Stat(token); err != nil || e != nil || !bytes.Equal(again, first) || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v, %v; the same: %v", err, e, info, bytes.Equal(again, first))
	}
}
