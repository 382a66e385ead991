package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/demo"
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
		var w made
		must(t, r.at(0), 201, "POST", "/api/webhooks", body).into(t, &w)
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
		}
	})
	progress := func() {
		enough := acknowledged.Load() + 30
		eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	keyFile := func(node string) string { return filepath.Join(r.Dir, node, "secret.key") }
	progress()
	first := readText(t, keyFile("node-1"))
	command(t, r.at(1).URL, "cluster", "rotate-secret-key").want(t, 0, "encrypted with the new key", "Webhooks changed: 2", "copy secret.key")
	progress()
	second := readText(t, keyFile("node-1"))
	if len(second) != 64 || second[32:] != first {
		t.Errorf("the file has %d bytes, or the old key is not the second one", len(second))
	}
	command(t, r.at(2).URL, "cluster", "rotate-secret-key", "--finish").want(t, 1, "the old key can't be removed yet: requests that began before the rotation")
	r.at(1).Stop()
	command(t, r.at(0).URL, "cluster", "rotate-secret-key").want(t, 1, child.NodeName(1)+" can't be reached")
	r.again(1)
	fourth := filepath.Join(t.TempDir(), "node-4")
	joined := startNode(t, fourth, "--allow-destinations", "127.0.0.0/8", "--node-id", "node-4", "--cluster-addr", "127.0.0.1:0", "--join", r.Peers[0])
	for id := range secrets {
		if tested := must(t, joined, 200, "POST", "/api/webhooks/"+id+"/test", "").object(t); tested["status"] != "succeeded" {
			t.Errorf("the new node cannot use the webhook: %v", tested)
		}
	}
	command(t, joined.URL, "cluster", "rotate-secret-key").want(t, 0, "Webhooks changed: 2")
	progress()
	close(stop)
	publishing.Wait()
	eventually(t, "every acknowledged event arrives", func() bool { return len(seen.missing()) == 0 })
	third := readText(t, keyFile("node-1"))
	for _, file := range []string{keyFile("node-2"), keyFile("node-3"), filepath.Join(fourth, "secret.key")} {
		if readText(t, file) != third {
			t.Errorf("%s has other keys", file)
		}
	}
	for _, d := range rc.wait(t, 1) {
		if err := demo.VerifyBoth(secrets[d.header.Get("X-Webhook-ID")], d.header, d.body); err != nil || !strings.HasPrefix(d.header.Get("X-Token"), "token of /") {
			t.Fatalf("%v, with the header %q", err, d.header.Get("X-Token"))
		}
	}
}

// Backups from before and after a rotation are restored with the copy of secret.key from the same time. Sessions and
// responses to repeated requests outlive the rotation.
func TestBackupsAroundARotation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	n := startNode(t, file("node"), mayDeliver...)
	rc := receive(t, ok)
	key := "Idempotency-Key: once"
	create := `{"name":"w","url":"` + rc.URL + `","events":["order.*"]}`
	var hook, repeated made
	must(t, n, 201, "POST", "/api/webhooks", create, key).into(t, &hook)
	keep := func(when string) {
		command(t, n.URL, "cluster", "backup", "--out", file(when+".backup")).want(t, 0, "secret.key")
		if err := os.WriteFile(file(when+".key"), []byte(readText(t, file("node/secret.key"))), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	keep("before")
	rotated := must(t, n, 200, "POST", "/api/cluster/rotate-secret-key", "").object(t)
	if rotated["webhooks"] != 1.0 || len(rotated["old_key_ids"].([]any)) != 1 {
		t.Errorf("%v", rotated)
	}
	if must(t, n, 201, "POST", "/api/webhooks", create, key).into(t, &repeated); repeated != hook {
		t.Errorf("the repeated request created %v, not %v", repeated, hook)
	}
	must(t, n, 409, "POST", "/api/cluster/rotate-secret-key", `{"finish":true}`)
	must(t, n, 400, "POST", "/api/cluster/rotate-secret-key", `{"end":true}`)
	keep("after")
	restore := func(backup, key, to string) commandResult {
		return command(t, "", "cluster", "restore", file(backup+".backup"), "--data-dir", file(to), "--secret-key", file(key+".key"))
	}
	restore("after", "before", "wrong").want(t, 1, "belongs to another cluster, or is not the copy from the time of the backup")
	for to, from := range map[string][2]string{"restored-1": {"before", "before"}, "restored-2": {"before", "after"}, "restored-3": {"after", "after"}} {
		restore(from[0], from[1], to).want(t, 0)
		again := startNode(t, file(to), append(mayDeliver, "--cluster-addr", "127.0.0.1:0")...)
		if tested := must(t, again, 200, "POST", "/api/webhooks/"+hook.ID+"/test", "").object(t); tested["status"] != "succeeded" {
			t.Errorf("the backup from %s the rotation, with the key from %s it: %v", from[0], from[1], tested)
		}
		again.Stop()
	}
	secret, err := webhook.ParseSecret(hook.Secret)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range rc.wait(t, 3) {
		if err := demo.VerifyBoth(secret, d.header, d.body); err != nil {
			t.Error(err)
		}
	}
}

// The old key is removed when no request from before the rotation can be in progress, as after a restart. The rotations
// themselves store no response that needs it.
func TestOldSecretKeyIsRemoved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	for range 2 {
		command(t, n.URL, "cluster", "rotate-secret-key").want(t, 0, "It also has the old key")
	}
	n.Stop()
	n = startNode(t, dir)
	command(t, n.URL, "cluster", "rotate-secret-key", "--finish").want(t, 0, "have only the key")
	if size := len(readText(t, filepath.Join(dir, "secret.key"))); size != 32 {
		t.Errorf("secret.key has %d bytes", size)
	}
	n.Stop()
	if resp, err := http.Get(startNode(t, dir).URL + "/readyz"); err != nil || resp.StatusCode != 200 {
		t.Error(err)
	}
}
