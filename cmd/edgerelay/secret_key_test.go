package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// The key that encrypts secrets is replaced under load, twice. Every event arrives with a valid signature. A node that
// restarts and one that joins afterwards have the new key.
func TestSecretKeyIsReplacedWithoutDowntime(t *testing.T) {
	t.Parallel()
	r := startTrio(t)
	seen := newArrivals()
	rc := receiveFast(t, seen)
	secrets := map[string]*webhook.Secret{}
	for _, path := range []string{"/a", "/b"} {
		// There is no Idempotency-Key, because its response would need the old key for a day.
		body := `{"name":"test","url":"` + rc.URL + path + `","events":["order.*"],"headers":{"X-Token":"token of ` + path + `"}}`
		var w servertest.Created
		apiOf(r.at(0)).Must(t, 201, "POST", "/api/webhooks", body).Into(t, &w)
		secret, err := webhook.ParseSecret(w.Secret)
		if err != nil {
			t.Fatal(err)
		}
		secrets[w.ID] = secret
	}
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	publishing.Go(func() {
		for n := 0; ; n++ {
			id := fmt.Sprint("key-", n)
			if !publishUntilAcknowledged(&r.nodes[n%3], id, stop) {
				return
			}
			seen.promise(id)
			acknowledged.Add(1)
			<-time.After(*loadPause)
		}
	})
	progress := func() {
		enough := acknowledged.Load() + 30
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	keyFile := func(node string) string { return filepath.Join(r.Dir, node, "secret.key") }
	progress()
	first := readText(t, keyFile("node-1"))
	command(t, r.at(1).URL, "cluster", "rotate-secret-key").Want(t, 0, "encrypted with the new key", "Webhooks changed: 2")
	progress()
	second := readText(t, keyFile("node-1"))
	if len(second) != 64 || second[32:] != first {
		t.Errorf("the file has %d bytes, or the old key is not the second one", len(second))
	}
	command(t, r.at(2).URL, "cluster", "rotate-secret-key", "--finish").Want(t, 1, "the old key can't be removed yet: requests that began before the rotation")
	r.at(1).Stop()
	command(t, r.at(0).URL, "cluster", "rotate-secret-key").Want(t, 1, child.NodeName(1)+" can't be reached")
	r.again(1)
	fourth := filepath.Join(t.TempDir(), "node-4")
	joined := startNode(t, fourth, "--allow-destinations", "127.0.0.0/8", "--node-id", "node-4", "--cluster-addr", "127.0.0.1:0", "--join", r.Peers[0])
	for id := range secrets {
		if tested := apiOf(joined).Must(t, 200, "POST", "/api/webhooks/"+id+"/test", "").Object(t); tested["status"] != "succeeded" {
			t.Errorf("the new node cannot use the webhook: %v", tested)
		}
	}
	command(t, joined.URL, "cluster", "rotate-secret-key").Want(t, 0, "Webhooks changed: 2")
	progress()
	close(stop)
	publishing.Wait()
	servertest.Eventually(t, "every acknowledged event arrives", func() bool { return len(seen.missing()) == 0 })
	third := readText(t, keyFile("node-1"))
	for _, file := range []string{keyFile("node-2"), keyFile("node-3"), filepath.Join(fourth, "secret.key")} {
		if readText(t, file) != third {
			t.Errorf("%s has other keys", file)
		}
	}
	for _, d := range rc.Wait(t, 1) {
		if err := d.Verify(secrets[d.Header.Get("X-Webhook-ID")]); err != nil || !strings.HasPrefix(d.Header.Get("X-Token"), "token of /") {
			t.Fatalf("%v, with the header %q", err, d.Header.Get("X-Token"))
		}
	}
}
