package commandtest_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// changeHeader writes a backup again with another header.
func changeHeader(t *testing.T, path string, change func(*backup.Header)) {
	t.Helper()
	in, err := backup.NewReader(strings.NewReader(readText(t, path)))
	if err != nil {
		t.Fatal(err)
	}
	var sections []io.Reader
	if err := in.EachSection(func(_ backup.Group, section io.Reader) error {
		content, err := io.ReadAll(section)
		sections = append(sections, bytes.NewReader(content))
		return err
	}); err != nil {
		t.Fatal(err)
	}

	change(&in.Header)
	var out bytes.Buffer
	if err := backup.Write(&out, &in.Header, sections); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestUnreadableWebhookIsNamedAndBlocksNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		cluster := func(args ...string) clitest.Result {
			return clitest.Run(t, n.URL, append([]string{"cluster"}, args...)...)
		}
		restore := func(file, key string, flags ...string) (string, clitest.Result) {
			dir := t.TempDir()
			args := []string{"cluster", "restore", file, "--data-dir", dir, "--secret-key", key}
			return dir, clitest.Run(t, "", append(args, flags...)...)
		}
		rc := servertest.Receive(t, servertest.OK)
		bad := n.Subscribe(t, rc.URL, "")
		backups := t.TempDir()
		cluster("backup", "--dir", backups).Want(t, 0)
		complete, _ := filepath.Glob(filepath.Join(backups, "*"))

		key := filepath.Join(n.Dir, "secret.key")
		_, lost, err := datadir.ReadSecretCopy(key)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(key, make([]byte, 32), 0o600); err != nil {
			t.Fatal(err)
		}
		n = n.Restart("--lost-secret-key", lost[0])
		good := n.Subscribe(t, rc.URL, "")
		cluster("rotate-secret-key").Want(t, 1, "incomplete", bad.ID)

		// The last complete backup stays, and needs the lost key.
		cluster("backup", "--dir", backups, "--keep", "1").Want(t, 0, bad.ID)
		cluster("backup", "--verify", complete[0], "--secret-key", key).Want(t, 1, "--lost-secret-key "+lost[0])
		_, result := restore(complete[0], key, "--lost-secret-key", lost[0])
		result.Want(t, 0, bad.ID)

		file := filepath.Join(t.TempDir(), "shop.backup")
		lastBackup := regexp.MustCompile(`\nedgerelay_last_backup_timestamp_seconds .*`)
		before := lastBackup.FindString(n.Metrics(t))
		time.Sleep(time.Second)
		cluster("backup", "--out", file).Want(t, 0)
		servertest.Eventually(t, "the backup counts", func() bool {
			return lastBackup.FindString(n.Metrics(t)) != before
		})
		cluster("backup", "--verify", file, "--secret-key", key).Want(t, 0, bad.ID)
		dir, result := restore(file, key)
		result.Want(t, 0, bad.ID+" of tenant default")
		if a := servertest.StartOnDisk(t, dir).Try(t, good.ID); a.Code != 200 {
			t.Errorf("%+v", a)
		}

		changeHeader(t, file, func(h *backup.Header) { // as earlier releases wrote it
			h.KeysChecked = false
			h.OtherKeyIDs = lost
			h.Unreadable = backup.Unreadable{}
		})
		_, result = restore(file, key)
		result.Want(t, 0, bad.ID, "restore with a newer one")

		changeHeader(t, file, func(h *backup.Header) { // all its webhooks have a foreign key
			h.KeyID = lost[0]
			h.OtherKeyIDs = nil
		})
		cluster("backup", "--verify", file).Want(t, 1, "can't be restored without secret.key", "--secret-key")
		cluster("backup", "--verify", file, "--secret-key", key).Want(t, 1, "--lost-secret-key "+lost[0])

		changeHeader(t, file, func(h *backup.Header) { h.Format++ })
		cluster("backup", "--verify", file).Want(t, 1, "which is newer")
	})
}

// restartWithoutKey restarts a node with a new secret.key that is filled with one byte, and gives up the previous key.
func restartWithoutKey(t *testing.T, n *servertest.Node, fill byte) *servertest.Node {
	t.Helper()
	file := filepath.Join(n.Dir, "secret.key")
	_, lost, err := datadir.ReadSecretCopy(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, bytes.Repeat([]byte{fill}, 32), 0o600); err != nil {
		t.Fatal(err)
	}
	return n.Restart("--lost-secret-key", lost[0])
}

func TestBackupStaysIfAnotherWebhookHasBecomeUnreadable(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := t.TempDir()
		backupLeaves := func(want int) {
			t.Helper()
			time.Sleep(time.Second)
			clitest.Run(t, n.URL, "cluster", "backup", "--dir", dir, "--keep", "1").Want(t, 0)
			if files, _ := os.ReadDir(dir); len(files) != want {
				t.Fatalf("%d backups, want %d", len(files), want)
			}
		}
		rc := servertest.Receive(t, servertest.OK)
		first := n.Subscribe(t, rc.URL, "")
		n = restartWithoutKey(t, n, 1)
		n.Subscribe(t, rc.URL, "")
		backupLeaves(1)
		backupLeaves(1)

		n = restartWithoutKey(t, n, 2)
		backupLeaves(2)

		n.Must(t, 200, "DELETE", "/api/webhooks/"+first.ID, "")
		backupLeaves(2)
	})
}

func TestWaitingEventsUseAPluginConfigThatWasSetAgain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const plugins = `"plugins":[{"name":"probe","config":{"do":"header","name":"X-Made","value":%q}}]`
		n := servertest.Start(t)
		n.Pushed(t, "probe", "probe")
		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"max_retries":1,`+fmt.Sprintf(plugins, "lost")).ID
		n = restartWithoutKey(t, n, 1)
		n.Must(t, 202, "POST", "/api/events", servertest.Order)

		n.Must(t, 200, "POST", path+"/secret/rotate", `{"grace_seconds":0}`)
		time.Sleep(20 * time.Second)
		n.Must(t, 200, "PATCH", path, "{"+fmt.Sprintf(plugins, "new")+"}")
		time.Sleep(time.Minute)
		if got := rc.Wait(t, 1)[0].Header.Get("X-Made"); got != "new" {
			t.Errorf("the plugin has set %q", got)
		}

		if !strings.Contains(n.Metrics(t), `edgerelay_node_problem{kind="unreadable"} 0`) {
			t.Error("the repaired webhook is still reported")
		}
		clitest.Run(t, n.URL, "cluster", "rotate-secret-key").Want(t, 0)
	})
}
