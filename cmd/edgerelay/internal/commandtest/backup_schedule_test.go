package commandtest_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func backUp(t *testing.T, server string, args ...string) clitest.Result {
	return clitest.Run(t, server, append([]string{"cluster", "backup"}, args...)...)
}

// backupOfDay writes a file with a name of the kind that --dir gives.
func backupOfDay(t *testing.T, dir, day, extension, content string) string {
	path := filepath.Join(dir, "edgerelay-"+day+"T000000Z-AAAA"+extension)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func wantFiles(t *testing.T, dir string, want ...string) {
	t.Helper()
	slices.Sort(want)
	if got, _ := filepath.Glob(filepath.Join(dir, "*")); !slices.Equal(got, want) {
		t.Errorf("the directory has %q, want %q", got, want)
	}
}

func TestBackupKeepsTheNewestGoodOnes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		good := backUp(t, n.URL, "--out=-").Out
		foreign := backupOfDay(t, dir, "19990101", ".backup", backUp(t, servertest.Start(t).URL, "--out=-").Out)
		renamed := backupOfDay(t, dir, "19990102", "-keep.backup", good)
		oldest := backupOfDay(t, dir, "19990103", ".backup", good)
		newer := backupOfDay(t, dir, "19990104", ".backup", good)
		cut := backupOfDay(t, dir, "19990105", ".backup", good[:len(good)-1])
		backupOfDay(t, dir, "19990106", ".backup.new", good[:100])
		var made struct{ File string }
		backUp(t, n.URL, "--dir", dir, "--keep=2", "-ojson").
			Want(t, 0, "deleted "+oldest, "cut off", "another cluster").JSON(t, &made)
		wantFiles(t, dir, foreign, renamed, newer, cut, made.File)

		backupOfDay(t, dir, "29990101", ".backup", good) // a wrong clock doesn't displace the new backup
		backUp(t, n.URL, "--dir", dir, "--keep=1", "-ojson").Want(t, 0).JSON(t, &made)
		wantFiles(t, dir, foreign, renamed, cut, made.File)
	})
}

func TestBackupIsConfirmedOnlyIfComplete(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		good, dir := backUp(t, servertest.Start(t).URL, "--out=-").Out, t.TempDir()
		olderNode := func(stream string) string {
			return servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Method == "GET":
					w.Header().Set("Content-Type", "application/octet-stream")
					io.WriteString(w, stream)
				case stream == good:
					http.NotFound(w, r)
				default:
					t.Error("a cut stream was confirmed")
				}
			})).URL
		}
		old := backupOfDay(t, dir, "19990101", ".backup", good)
		backUp(t, olderNode(good[:len(good)-1]), "--dir", dir, "--keep=1").Want(t, 1, "cut off")
		wantFiles(t, dir, old)
		backUp(t, olderNode(good), "--dir", dir, "--keep=1").Want(t, 0, "has not recorded it", "deleted "+old)
	})
}

func TestBackupKeepsTheFileOfALaterRun(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		good := backUp(t, n.URL, "--out=-").Out
		var later struct{ File string }
		slowToConfirm := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == "GET" {
				w.Header().Set("Content-Type", "application/octet-stream")
				io.WriteString(w, good)
				return
			}
			backUp(t, n.URL, "--dir", dir, "--keep=1", "-ojson").JSON(t, &later)
			http.NotFound(w, r)
		}))

		backUp(t, slowToConfirm.URL, "--dir", dir, "--keep=1").Want(t, 0)
		wantFiles(t, dir, later.File)
	})
}

func TestBackupIsVerifiedWithoutANode(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		good := backUp(t, n.URL, "--out=-").Out
		n.Stop()
		old := backupOfDay(t, dir, "19990101", ".backup", good)
		backUp(t, n.URL, "--verify", old, "--secret-key", n.Dir+"/secret.key").Want(t, 0, "is complete")
		backUp(t, n.URL, "--verify", filepath.Join(dir, "missing")).Want(t, 1, "--verify")
		clitest.RunWithInput(t, n.URL, good[:len(good)-1], "cluster", "backup", "--verify", "-").Want(t, 1, "cut off")
	})
}

func TestBackupRefusesWrongFlags(t *testing.T) {
	for flags, says := range map[string]string{
		"": "--out FILE", "--out=a --verify=a": "together", "--out=a --keep=3": "needs --dir", "--dir=a --keep=0": "1 or more",
		"--verify=a --no-events": "needs --out or --dir",
	} {
		backUp(t, "http://"+servertest.FreeAddress(), strings.Fields(flags)...).Want(t, 2, says)
	}
}

func TestEveryNodeReportsTheLastStoredBackup(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c, dir := servertest.StartCluster(t, 3), t.TempDir()
		want := func(at float64, finding string) {
			t.Helper()
			metric := fmt.Sprintln("edgerelay_last_backup_timestamp_seconds", at)
			for i := range 3 {
				servertest.Eventually(t, metric, func() bool { return strings.Contains(c.Node(i).Metrics(t), metric) })
			}
			clitest.Run(t, c.Node(2).URL, "doctor").Want(t, 0, finding)
		}
		backUp(t, c.Node(0).URL, "--out=-").Want(t, 0)
		backUp(t, c.Node(0).URL, "--out", filepath.Join(dir, "missing", "file")).Want(t, 1)
		backUp(t, c.Node(0).URL, "--dir", dir, "--no-events").Want(t, 0)
		want(0, "no backup is recorded")

		var made struct{ Time float64 }
		backUp(t, c.Node(1).URL, "--dir", dir, "-ojson").Want(t, 0).JSON(t, &made)
		for i := range 3 {
			c.Node(i).Stop()
		}
		c.Restart(0, 1, 2)
		want(made.Time, "the last good backup is from")

		old := time.Now().Add(-27 * time.Hour).Unix()
		c.Node(0).Must(t, 200, "POST", "/api/cluster/confirm-backup", fmt.Sprintf(`{"time":%d}`, old))
		want(float64(old), "27 hours old")
	})
}
