package nodetest_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A node that other machines can reach doesn't start without an admin key.
func TestReachableNeedsAdmin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := servertest.Refusal(t, dir, "--http-addr", "0.0.0.0:0"); !strings.Contains(err.Error(), "an admin key is required") {
			t.Fatalf("started: %v", err)
		}
		n := servertest.StartOnDisk(t, dir)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		rc := servertest.Receive(t, servertest.OK)
		var w servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"`+rc.URL+`","events":["*"]}`, root.Header()).Into(t, &w)
		if a := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "", root.Header()); !strings.Contains(a.Raw, "destination_refused") {
			t.Errorf("loopback is reached with the API closed: %s", a.Raw)
		}
		n.Stop()
		n = servertest.StartOnDisk(t, dir, "--http-addr", "0.0.0.0:0")
		n.Must(t, 401, "GET", "/api/webhooks", "")
		n.Must(t, http.StatusOK, "GET", "/api/webhooks", "", root.Header())
	})
}

// A node whose secret.key is missing doesn't start with a new key.
func TestMissingSecretKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		servertest.StartOnDisk(t, dir).Stop()
		if err := os.Remove(filepath.Join(dir, "secret.key")); err != nil {
			t.Fatal(err)
		}
		if err := servertest.Refusal(t, dir); !strings.Contains(err.Error(), "restore it from your backup") {
			t.Error(err)
		}
	})
}

// A connection to the API stays open for --idle-timeout.
func TestIdleTimeout(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--idle-timeout", "1s")
		c, err := servertest.Dial(t.Context(), "tcp", strings.TrimPrefix(n.URL, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		if err := c.SetReadDeadline(time.Now().Add(60 * time.Second)); err != nil { // less than the default of 75 s
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, c); err != nil {
			t.Errorf("the node keeps the connection open: %v", err)
		}
	})
}
