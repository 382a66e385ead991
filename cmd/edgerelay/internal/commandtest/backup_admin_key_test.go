package commandtest_test

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestBackupAndItsAdminKeyAreEnough(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		webhook := n.Subscribe(t, servertest.Receive(t, servertest.OK).URL, "")
		n.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		secret := readText(t, filepath.Join(n.Dir, "secret.key"))
		key := n.Must(t, 201, "POST", "/api/keys", `{"name":"backups","role":"admin"}`).Object(t)
		text := key["key"].(string)

		file := filepath.Join(t.TempDir(), "shop.backup")
		made := backUp(t, n.URL, "--out", file, "--api-key", text, "-o", "json").Want(t, 0, key["id"].(string))
		if strings.Contains(made.Out, "ciphertext") {
			t.Errorf("the output has the sealed key: %s", made.Out)
		}
		for _, plain := range []string{text, secret[:32], base64.StdEncoding.EncodeToString([]byte(secret))} {
			if strings.Contains(readText(t, file), plain) {
				t.Errorf("the backup contains %q", plain)
			}
		}

		dir := t.TempDir()
		for keyFlag, command := range map[string][]string{
			"--api-key":   {"cluster", "backup", "--verify", file},
			"--admin-key": {"cluster", "restore", file, "--data-dir", dir},
		} {
			with := func(flags ...string) clitest.Result { return clitest.Local(t, append(command, flags...)...) }
			with().Want(t, 1, "EDGERELAY_API_KEY", key["id"].(string))
			with(keyFlag, servertest.AdminKey).Want(t, 1, "not the one that made the backup")
			with(keyFlag, text).Want(t, 0)
			with(keyFlag, servertest.AdminKey, "--secret-key", n.Dir+"/secret.key").Want(t, 0)
		}

		if readText(t, filepath.Join(dir, "secret.key")) != secret {
			t.Error("the restored secret.key differs")
		}
		restored := servertest.StartOnDisk(t, dir, servertest.AllowLoopback...)
		clitest.Run(t, restored.URL, "webhooks", "test", webhook.ID, "--api-key", text).Want(t, 0)
	})
}

func TestNodeWithoutKeysSealsABackupWithAnyLongKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := t.TempDir()
		backUp(t, n.URL, "--dir", dir, "--api-key", servertest.AdminKey).Want(t, 0, "needs the admin key")
		sealed, _ := filepath.Glob(dir + "/*")

		time.Sleep(time.Second)
		backUp(t, n.URL, "--dir", dir, "--keep", "1", "--api-key", "test").Want(t, 0, "needs secret.key", "not counted")

		clitest.Local(t, "cluster", "restore", sealed[0], "--data-dir", t.TempDir(),
			"--admin-key-file", servertest.AdminKeyFile(t)).Want(t, 0)
	})
}

func TestBackupLeavesRoomOnItsDisk(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := t.TempDir()
		backUp(t, n.URL, "--dir", dir).Want(t, 0)
		before, _ := os.ReadDir(dir)

		time.Sleep(time.Second)
		backUp(t, n.URL, "--dir", dir, "--keep", "1", "--leave-free", "100").Want(t, 1, "another disk")
		if after, _ := os.ReadDir(dir); len(after) != 1 || after[0].Name() != before[0].Name() {
			t.Errorf("the directory had %v, and has %v", before, after)
		}
	})
}
