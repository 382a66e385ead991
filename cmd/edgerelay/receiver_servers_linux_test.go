//go:build slow

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// receiverTest has a node or a cluster, and a directory for the real servers that its webhook delivers to.
type receiverTest struct {
	*testing.T
	node      servertest.API
	dir       string
	webhookID string
}

// onOneAndThreeNodes runs a test twice, in parallel with other tests.
func onOneAndThreeNodes(t *testing.T, test func(*receiverTest)) {
	t.Parallel()

	t.Run("one node", func(t *testing.T) {
		t.Parallel()
		node := startNode(t, t.TempDir(), servertest.AllowLoopback...)
		test(&receiverTest{T: t, node: apiOf(node), dir: t.TempDir()})
	})
	t.Run("three nodes", func(t *testing.T) {
		t.Parallel()
		node := apiOf(startTrio(t, servertest.AllowLoopback...).at(0))
		node.AllLead(t, 3) // so that every node delivers
		test(&receiverTest{T: t, node: node, dir: t.TempDir()})
	})
}

func (r *receiverTest) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// write replaces a file atomically, because a server may be reading it.
func (r *receiverTest) write(name, text string) {
	path := filepath.Join(r.dir, name)
	r.must(os.WriteFile(path+".new", []byte(text), 0o600))
	r.must(os.Rename(path+".new", path))
}

func (r *receiverTest) freeAddress() string {
	addresses, err := child.FreeAddresses(1)
	r.must(err)
	return addresses[0]
}

// start runs a server until the test ends. It returns when the server listens at the address.
func (r *receiverTest) start(address, program string, args ...string) {
	cmd := exec.Command("../../testdata/webserver/root/usr/sbin/"+program, args...)
	cmd.Stderr = os.Stderr
	// PHP-FPM leaves the process group, so it would outlive an interrupted test.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}

	if err := cmd.Start(); err != nil {
		r.Fatalf("%v (run testdata/webserver/install)", err)
	}
	r.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})

	servertest.Eventually(r, program+" to listen", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

const receiverNginxConfig = `daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
http {
	log_format requests '$msec $status $http_webhook_id';
	access_log nginx.log requests;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	%s
	server {
		listen %s;
		%s
	}
}`

// subscribeNginx starts nginx with directives for its http and server blocks, and creates a default webhook for it.
func (r *receiverTest) subscribeNginx(httpBlock, serverBlock string) {
	address := r.freeAddress()
	r.write("nginx.conf", fmt.Sprintf(receiverNginxConfig, httpBlock, address, serverBlock))
	r.start(address, "nginx", "-p", r.dir, "-c", "nginx.conf")

	r.webhookID = r.node.Subscribe(r, "http://"+address+"/webhooks", "").ID
}

func (r *receiverTest) publish(events int) {
	for batch := range slices.Chunk(slices.Repeat([]string{servertest.Order}, events), 1000) {
		r.node.Must(r, 202, "POST", "/api/events/batch", "["+strings.Join(batch, ",")+"]")
	}
}

func (r *receiverTest) webhook() (webhook client.Webhook) {
	r.node.Must(r, 200, "GET", "/api/webhooks/"+r.webhookID, "").Into(r, &webhook)
	return webhook
}

type loggedRequest struct {
	ended   time.Time
	status  int
	eventID string
}

type requestLog []loggedRequest

// readLog returns the requests in a file that has the log format of receiverNginxConfig.
func (r *receiverTest) readLog(name string) (log requestLog) {
	for line := range strings.Lines(readText(r, filepath.Join(r.dir, name))) {
		if !strings.HasSuffix(line, "\n") {
			break // the server is still writing this line
		}

		var request loggedRequest
		var seconds float64
		_, err := fmt.Sscan(line, &seconds, &request.status, &request.eventID)
		r.must(err)

		request.ended = time.UnixMilli(int64(seconds * 1000))
		log = append(log, request)
	}
	return log
}

func (l requestLog) withStatus(status int) requestLog {
	return slices.DeleteFunc(slices.Clone(l), func(r loggedRequest) bool { return r.status != status })
}

// during returns the requests that ended in a period.
func (l requestLog) during(start time.Time, length time.Duration) requestLog {
	return slices.DeleteFunc(slices.Clone(l), func(r loggedRequest) bool {
		return r.ended.Before(start) || r.ended.Sub(start) >= length
	})
}

// firstSuccesses returns the first request of each event that got 200.
func (l requestLog) firstSuccesses() (first requestLog) {
	seen := map[string]bool{}
	for _, request := range l.withStatus(200) {
		if !seen[request.eventID] {
			seen[request.eventID] = true
			first = append(first, request)
		}
	}
	return first
}
