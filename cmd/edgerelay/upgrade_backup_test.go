//go:build slow

package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The previous release restores a backup that an upgraded node made while the cluster could still go back. After the
// upgrade, its command still downloads backups.
func TestUpgrade_PreviousReleaseHandlesNewBackups(t *testing.T) {
	previous := previousRelease(t)
	runPrevious := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), previous, args...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	r := startTrioOf(t, previous)
	upgrade := func(node int) {
		r.at(node).Stop()
		r.Program = ""
		r.again(node)
	}
	file := filepath.Join(t.TempDir(), "shop.backup")
	command(t, r.at(0).URL, "cluster", "backup", "--out", file).Want(t, 0)

	upgrade(0)
	command(t, r.at(0).URL, "cluster", "backup", "--out", file).Want(t, 0)
	key := filepath.Join(r.Dir, child.NodeName(0), "secret.key")
	runPrevious("cluster", "restore", file, "--data-dir", t.TempDir(), "--secret-key", key)

	upgrade(1)
	upgrade(2)
	servertest.Eventually(t, "the newest format", func() bool { return formatOf(t, r.at(0)) == datadir.Format })
	runPrevious("cluster", "backup", "--out", file, "--server", r.at(0).URL)
	command(t, r.at(0).URL, "cluster", "backup", "--verify", file, "--secret-key", key).Want(t, 0)
}
