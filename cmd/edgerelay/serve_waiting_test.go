package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A node that waits for the other nodes of its cluster reports that. Its API starts when they have arrived.
func TestRespondsWhileWaitingForCluster(t *testing.T) {
	t.Parallel()
	addresses, err := child.FreeAddresses(4)
	if err != nil {
		t.Fatal(err)
	}
	api, peers := addresses[:2], addresses[2:]
	ctx, giveUp := context.WithTimeout(t.Context(), servertest.Timeout)
	defer giveUp()
	nodes := make(chan *child.Process, 2)
	start := func(i int) {
		n, err := child.Start(ctx, "serve", "--data-dir", t.TempDir(), "--http-addr", api[i], "--log-format", "json", "--cluster-addr", peers[i], "--join", strings.Join(peers, ","), "--bootstrap-expect", "2")
		if err != nil {
			t.Error(err)
		}
		nodes <- n
	}
	get := func(path string) (int, string) {
		resp, err := http.Get("http://" + api[0] + path)
		if err != nil {
			return 0, err.Error()
		}
		defer resp.Body.Close()
		b, _ := io.ReadAll(resp.Body)
		return resp.StatusCode, string(b)
	}
	go start(0)
	servertest.Eventually(t, "it is alive", func() bool { status, _ := get("/healthz"); return status == 200 })
	if status, body := get("/readyz"); status != 503 || !strings.Contains(body, "waiting for other nodes") {
		t.Errorf("%d %s", status, body)
	}
	command(t, "http://"+api[0], "cluster", "status").Want(t, 1, "waiting for other nodes")
	go start(1)
	for range 2 {
		if n := <-nodes; n != nil {
			t.Cleanup(n.Stop)
		}
	}
	servertest.Eventually(t, "it is ready", func() bool { status, _ := get("/readyz"); return status == 200 })
}

// A node that is stopped while it waits exits without an error. Every line of its log is JSON, even if a client doesn't
// speak TLS.
func TestStopWhileWaitingForCluster(t *testing.T) {
	t.Parallel()
	addresses, err := child.FreeAddresses(3)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	clitest.Local(t, "cluster", "init-ca", "--dir", dir, "n").Want(t, 0)
	node := exec.CommandContext(t.Context(), os.Args[0], "serve", "--data-dir", filepath.Join(dir, "data"), "--http-addr", addresses[0], "--tls-cert", filepath.Join(dir, "n.pem"), "--tls-key", filepath.Join(dir, "n.key"),
		"--log-format", "json", "--cluster-addr", addresses[1], "--join", addresses[1]+","+addresses[2])
	var log bytes.Buffer
	node.Stderr = &log
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	servertest.Eventually(t, "it answers", func() bool {
		resp, err := http.Get("http://" + addresses[0])
		if err == nil {
			resp.Body.Close()
		}
		return err == nil
	})
	if err := node.Process.Signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	if err := node.Wait(); err != nil {
		t.Error(err)
	}
	for line := range strings.Lines(log.String()) {
		if !json.Valid([]byte(line)) {
			t.Errorf("it logs %s", line)
		}
	}
}
