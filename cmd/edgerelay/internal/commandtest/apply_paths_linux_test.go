package commandtest_test

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestStreamsAreApplied(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		apply(t, n, files{"a.yaml": "# nothing"}, "--dry-run").Want(t, 1, "is empty")

		text := orders + "event_types: [{name: a, sample: {text: '${file:main_test.go}'}}]"
		clitest.RunWithInput(t, n.URL, text, "apply", "-f", "-").Want(t, 0, "Made 2 changes")
		clitest.RunWithInput(t, n.URL, orders+"    filtre: a", "apply", "-f", "-").Want(t, 1, "the input:5: ")
		clitest.RunWithInput(t, n.URL, "", "apply", "-f", "-", "--dry-run").Want(t, 1, "the input is empty")
		clitest.RunWithInput(t, n.URL, "webhooks: []", "apply", "-f", "-", "--prune").Want(t, 2, "needs a directory")

		r, w, err := os.Pipe()
		must(t, err)
		defer r.Close()
		fmt.Fprint(w, text)
		must(t, w.Close())
		clitest.Run(t, n.URL, "apply", "-f", fmt.Sprint("/dev/fd/", r.Fd())).Want(t, 0, noChanges)
	})
}

func TestExportWritesWhereItWasSentOrFails(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		root := files{"far/target/a": "", "linked/a": "", "pipe/a": "", "folder/webhooks.yaml/a": ""}.write(t)
		must(t, os.Symlink("far/target", root+"/link"))
		must(t, os.Symlink("../shared", root+"/linked/webhooks.yaml"))
		must(t, syscall.Mkfifo(root+"/pipe/webhooks.yaml", 0o666))

		for dir, written := range map[string]string{
			"link": "/far/target/webhooks.yaml", "link/../next": "/far/next/webhooks.yaml", "linked": "/shared",
		} {
			clitest.Run(t, n.URL, "export", "--force", "--dir", root+"/"+dir).Want(t, 0)
			_, err := os.Stat(root + written)
			must(t, err)
		}

		for _, dir := range []string{"/pipe", "/folder", "/pipe/webhooks.yaml"} {
			clitest.Run(t, n.URL, "export", "--force", "--dir", root+dir).Want(t, 1, "webhooks.yaml")
		}
		for _, dir := range []string{"-", ""} {
			clitest.Run(t, clitest.NoNode, "export", "--dir", dir).Want(t, 2, "must name a directory")
		}
	})
}

func TestExportReplacesAllFilesOrNone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := files{"settings.yaml": "# mine"}.write(t)
		must(t, os.Chmod(dir+"/settings.yaml", 0o640))
		must(t, os.Symlink(".volume/webhooks.yaml", dir+"/webhooks.yaml"))

		clitest.Run(t, n.URL, "export", "--force", "--dir", dir).Want(t, 1, "webhooks.yaml")
		text, _ := os.ReadFile(dir + "/settings.yaml")
		entries, _ := os.ReadDir(dir)
		if string(text) != "# mine" || len(entries) != 2 {
			t.Errorf("the failed export left %v and the settings %q", entries, text)
		}

		must(t, os.Mkdir(dir+"/.volume", 0o777))
		clitest.Run(t, n.URL, "export", "--force", "--dir", dir).Want(t, 0)
		info, err := os.Stat(dir + "/settings.yaml")
		must(t, err)
		if info.Mode() != 0o640 {
			t.Errorf("the permissions changed to %v", info.Mode())
		}
	})
}
