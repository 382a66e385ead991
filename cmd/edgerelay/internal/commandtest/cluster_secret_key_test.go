package commandtest_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// Backups from before and after a rotation are restored with the copy of secret.key from the same time. Sessions and
// responses to repeated requests outlive the rotation.
func TestBackupsAroundARotation(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		file := func(name string) string { return filepath.Join(dir, name) }
		n := servertest.StartOnDisk(t, file("node"), servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		key := "Idempotency-Key: once"
		create := `{"name":"w","url":"` + rc.URL + `","events":["order.*"]}`
		var hook, repeated servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", create, key).Into(t, &hook)
		keep := func(when string) {
			clitest.Run(t, n.URL, "cluster", "backup", "--out", file(when+".backup")).Want(t, 0, "secret.key")
			if err := os.WriteFile(file(when+".key"), []byte(readText(t, file("node/secret.key"))), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		keep("before")
		rotated := n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "").Object(t)
		if rotated["webhooks"] != 1.0 || len(rotated["old_key_ids"].([]any)) != 1 {
			t.Errorf("%v", rotated)
		}
		if n.Must(t, 201, "POST", "/api/webhooks", create, key).Into(t, &repeated); repeated != hook {
			t.Errorf("the repeated request created %v, not %v", repeated, hook)
		}
		n.Must(t, 409, "POST", "/api/cluster/rotate-secret-key", `{"finish":true}`)
		n.Must(t, 400, "POST", "/api/cluster/rotate-secret-key", `{"end":true}`)
		keep("after")
		restore := func(backup, key, to string) clitest.Result {
			return clitest.Run(t, "", "cluster", "restore", file(backup+".backup"), "--data-dir", file(to), "--secret-key", file(key+".key"))
		}
		restore("after", "before", "wrong").Want(t, 1, "belongs to another cluster, or is not the copy from the time of the backup")
		for to, from := range map[string][2]string{"restored-1": {"before", "before"}, "restored-2": {"before", "after"}, "restored-3": {"after", "after"}} {
			restore(from[0], from[1], to).Want(t, 0)
			again := servertest.StartOnDisk(t, file(to), append(servertest.AllowLoopback, "--cluster-addr", "127.0.0.1:0")...)
			if tested := again.Must(t, 200, "POST", "/api/webhooks/"+hook.ID+"/test", "").Object(t); tested["status"] != "succeeded" {
				t.Errorf("the backup from %s the rotation, with the key from %s it: %v", from[0], from[1], tested)
			}
			again.Stop()
		}
		secret, err := webhook.ParseSecret(hook.Secret)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range rc.Wait(t, 3) {
			if err := d.Verify(secret); err != nil {
				t.Error(err)
			}
		}
	})
}

// The old key is removed when no request from before the rotation can be in progress, as after a restart. The rotations
// themselves store no response that needs it.
func TestOldSecretKeyIsRemoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		n := servertest.StartOnDisk(t, dir)
		for range 2 {
			clitest.Run(t, n.URL, "cluster", "rotate-secret-key").Want(t, 0, "the nodes keep the old key")
		}
		n.Stop()
		n = servertest.StartOnDisk(t, dir)
		clitest.Run(t, n.URL, "cluster", "rotate-secret-key", "--finish").Want(t, 0, "have only the key")
		if size := len(readText(t, filepath.Join(dir, "secret.key"))); size != 32 {
			t.Errorf("secret.key has %d bytes", size)
		}
		n.Stop()
		if resp, err := http.Get(servertest.StartOnDisk(t, dir).URL + "/readyz"); err != nil || resp.StatusCode != 200 {
			t.Error(err)
		}
	})
}

func readText(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
