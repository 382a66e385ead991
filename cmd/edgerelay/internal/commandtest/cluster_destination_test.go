//go:build linux

package commandtest_test

import (
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func openFile(t *testing.T, path string, flags int) *os.File {
	t.Helper()
	file, err := os.OpenFile(path, flags, 0o600)
	must(t, err)
	t.Cleanup(func() { file.Close() })
	return file
}

func descriptorOf(file *os.File) string { return fmt.Sprint("/dev/fd/", file.Fd()) }

func wantBackup(t *testing.T, from io.Reader) {
	t.Helper()
	_, err := backup.Verify(from)
	must(t, err)
}

func wantType(t *testing.T, path string, want fs.FileMode) {
	t.Helper()
	info, err := os.Lstat(path)
	must(t, err)
	if got := info.Mode().Type(); got != want {
		t.Errorf("%s has the type %v, want %v", path, got, want)
	}
}

// backUpWith runs the command with a context and a standard output.
func backUpWith(ctx context.Context, server string, out io.Writer, args ...string) clitest.Result {
	var errs strings.Builder
	args = append([]string{"cluster", "backup"}, args...)
	code := clitest.Execute(ctx, server, &cli.Terminal{Out: out, Err: &errs}, args...)
	return clitest.Result{Code: code, Err: errs.String()}
}

func TestBackupFollowsLinks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		must(t,
			os.MkdirAll(dir+"/disk/daily", 0o700),
			os.Symlink("disk/daily", dir+"/daily"),
			os.Symlink("daily/../shop.backup", dir+"/relative"),
			os.Symlink(dir+"/relative", dir+"/latest"))

		for range 2 { // the link dangles at first
			backUp(t, n.URL, "--out", dir+"/latest").Want(t, 0)
			wantType(t, dir+"/latest", fs.ModeSymlink)
			wantBackup(t, openFile(t, dir+"/disk/shop.backup", os.O_RDONLY))
			must(t, os.Truncate(dir+"/disk/shop.backup", 0))
		}
	})
}

// The link of a deleted directory stands in for /proc/PID/root of another container.
func TestBackupIgnoresTheTextOfALinkThatLeadsElsewhere(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()+"/disk"
		must(t, os.Mkdir(dir, 0o700), os.Mkdir(dir+" (deleted)", 0o700))
		link := descriptorOf(openFile(t, dir, os.O_RDONLY))
		must(t, os.Remove(dir))

		backUp(t, n.URL, "--out", link+"/shop.backup").Want(t, 1, "cannot create a file")
	})
}

func TestBackupIsStreamedToPipesAndOpenFiles(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()

		must(t, syscall.Mkfifo(dir+"/pipe", 0o600))
		pipe := openFile(t, dir+"/pipe", os.O_RDONLY|syscall.O_NONBLOCK) // an empty cluster fits into its buffer
		backUp(t, n.URL, "--out", dir+"/pipe").Want(t, 0)
		wantBackup(t, pipe)

		open := openFile(t, dir+"/open", os.O_CREATE|os.O_RDWR)
		backUp(t, n.URL, "--out", descriptorOf(open)).Want(t, 0)
		wantBackup(t, open)

		stdout := openFile(t, dir+"/stdout", os.O_CREATE|os.O_WRONLY)
		backUpWith(t.Context(), n.URL, stdout, "--out", descriptorOf(stdout)).Want(t, 0, "secret.key")
		wantBackup(t, openFile(t, dir+"/stdout", os.O_RDONLY))

		unread := openFile(t, dir+"/pipe", os.O_WRONLY)
		must(t, pipe.Close())
		backUpWith(t.Context(), n.URL, unread, "--out=-").Want(t, 1, "cluster: write", "broken pipe")

		clitest.Run(t, n.URL, "doctor").Want(t, 0, "no backup is recorded")
	})
}

func TestBackupRefusesADestinationBeforeTheDownload(t *testing.T) {
	dir := t.TempDir()
	file := openFile(t, dir+"/file", os.O_CREATE|os.O_WRONLY)
	must(t, os.Symlink("loop", dir+"/loop"), os.Symlink("unmounted/a", dir+"/link"))

	for flag, says := range map[string]string{
		"--out=" + dir:                "--dir",
		"--out=" + dir + "/":          "--dir",
		"--out=" + dir + "/missing/":  "--dir",
		"--out=" + dir + "/missing/a": "must exist",
		"--out=" + dir + "/link":      "unmounted",
		"--out=" + dir + "/loop":      "symbolic links",
		"--out=" + dir + "/file/a":    "not a directory",
		"--dir=" + dir + "/file":      "--dir must be a directory",
	} {
		backUp(t, clitest.NoNode, flag).Want(t, 1, says)
	}
	wantFiles(t, dir, dir+"/file", dir+"/link", dir+"/loop")

	input := openFile(t, dir+"/file", os.O_RDONLY)
	backUp(t, clitest.NoNode, "--out", descriptorOf(input)).Want(t, 1, "not open for writing")

	device := openFile(t, "/dev/zero", os.O_WRONLY) // a character device, like a terminal
	backUpWith(t.Context(), clitest.NoNode, device, "--out=-").Want(t, 1, "terminal")

	both := &cli.Terminal{Out: file, Err: file}
	code := clitest.Execute(t.Context(), clitest.NoNode, both, "cluster", "backup", "--out=-")
	said, _ := os.ReadFile(file.Name())
	clitest.Result{Code: code, Err: string(said)}.Want(t, 1, "2>&1")
}

func TestUnfinishedBackupNeverReplacesAFile(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		good := backUp(t, servertest.Start(t).URL, "--out=-").Out
		dir := t.TempDir()
		file := filepath.Join(dir, "shop.backup")

		// start returns when a run has written half of its backup.
		start := func(ctx context.Context) (finish func() clitest.Result) {
			resume := make(chan struct{})
			node := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != "GET" {
					http.NotFound(w, r)
					return
				}
				w.Header().Set("Content-Type", "application/octet-stream")
				io.WriteString(w, good[:len(good)/2])
				w.(http.Flusher).Flush()
				<-resume
				io.WriteString(w, good[len(good)/2:])
			}))

			before, _ := filepath.Glob(file + "*.new")
			result := make(chan clitest.Result)
			go func() { result <- backUpWith(ctx, node.URL, io.Discard, "--out", file) }()
			servertest.Eventually(t, "the incomplete file", func() bool {
				synctest.Wait()
				now, _ := filepath.Glob(file + "*.new")
				return !slices.Equal(before, now)
			})
			return func() clitest.Result {
				synctest.Wait()
				close(resume)
				return <-result
			}
		}

		earlier := start(t.Context())
		later := start(t.Context())
		earlier().Want(t, 1, "a later backup")
		later().Want(t, 0)

		ctx, interrupt := context.WithCancel(t.Context())
		interrupted := start(ctx)
		interrupt()
		interrupted().Want(t, 1, "interrupted")

		wantFiles(t, dir, file)
		wantBackup(t, openFile(t, file, os.O_RDONLY))
	})
}

func TestWaitingForAPipeCanBeInterrupted(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(pipe, 0o600))
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()

	backUpWith(ctx, clitest.NoNode, io.Discard, "--out", pipe).Want(t, 1, "interrupted")
	openFile(t, pipe, os.O_RDWR) // ends the abandoned call
}

func TestRestoreReadsAPipe(t *testing.T) {
	temporary := t.TempDir()
	servertest.RunAlone(t, func(t *testing.T) {
		n, dir := servertest.Start(t), t.TempDir()
		n.Must(t, 202, "POST", "/api/events", `{"id":"a","event":"order.created","data":{}}`)
		good := backUp(t, n.URL, "--out=-").Out
		restore := func(input string) clitest.Result {
			return clitest.RunWithInput(t, "", input,
				"cluster", "restore", "-", "--data-dir", dir+"/data", "--secret-key", n.Dir+"/secret.key")
		}

		t.Setenv("TMPDIR", temporary+"/missing")
		restore(good).Want(t, 1, "TMPDIR")
		t.Setenv("TMPDIR", temporary)

		var packed strings.Builder
		packer := gzip.NewWriter(&packed)
		io.WriteString(packer, good)
		must(t, packer.Close())
		restore(packed.String()).Want(t, 1, "compressed")
		restore(good[:len(good)-1]).Want(t, 1, "standard input", "cut off")
		wantFiles(t, dir)

		restore(good).Want(t, 0, "restored")
		wantFiles(t, temporary)
		servertest.StartOnDisk(t, dir+"/data").Must(t, 200, "GET", "/api/events/a", "")
	})
}

func TestInitCAKeepsLinksPipesAndTheCA(t *testing.T) {
	dir := t.TempDir()
	initCA := func(node string) clitest.Result { return clitest.Run(t, "", "cluster", "init-ca", "--dir", dir, node) }
	must(t, os.Symlink("elsewhere", dir+"/a.key"), syscall.Mkfifo(dir+"/b.key", 0o600))

	initCA("a").Want(t, 0)
	wantType(t, dir+"/elsewhere", 0)
	initCA("b").Want(t, 1, "not a regular file")
	initCA("ca").Want(t, 2, "another name")

	must(t, os.Remove(dir+"/ca.pem"))
	initCA("a").Want(t, 1, "ca.pem is missing")
}
