package commandtest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestPruneKeepsTheKindsThatTheFilesLack(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := ordersWith()
		apply(t, n, f.and("b.yaml", "event_types: [{name: bill}]").and("plugins/a.wasm", servertest.Guest(0, 1))).
			Want(t, 0)

		for _, f := range []files{f, f.and("b.yaml", "event_types:"), f.and("b.yaml", ""), f.and("plugins/.keep", "")} {
			apply(t, n, f, "--prune").Want(t, 0, noChanges, "types are not deleted", "plugins are not deleted")
		}
	})
}

func TestPruneKeepsTheLastTypesOfAPattern(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		with := func(types string) files {
			return files{"a.yaml": servertest.Swap(t, orders, "order.*", "bill.*") + "event_types: " + types}
		}
		apply(t, n, with("[{name: bill.paid}, {name: bill.old}]")).Want(t, 0)

		apply(t, n, with("[]"), "--prune").Want(t, 0, noChanges, "bill.paid is not deleted")
		apply(t, n, with("[{name: bill.paid}]"), "--prune").Want(t, 0, "deleted event type bill.old")
	})
}

func TestPruneRefusesFilesWithAGap(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		module := servertest.Guest(0, 1)
		apply(t, n, shopWith("secret: s").and("a.yaml", orders).and("b.yaml", "event_types: [{name: bill}]").
			and("plugins/a.wasm", module).and("plugins/b.wasm", module)).Want(t, 0)
		rest := files{"a.yaml": "webhooks: []\nevent_types: []\ninbound: []", "plugins/a.wasm": module}

		writesNothing(t, n, func() {
			for name, text := range (files{
				"empty.yaml": "", "comment.yaml": "# webhooks\n---\n", "anchors.yaml": "x-a: &a {}",
				"w.yaml": "webhooks:", "t.yaml": "event_types: ~", "i.yaml": "inbound:",
				"w.json": `{"webhooks":[{"name":"Orders"}]}`, "plugins/w.yaml": orders,
				"plugins/b.opt.wasm": module, "team/plugins/b.wasm": module,
			}) {
				apply(t, n, rest.and(name, text), "--prune").Want(t, 1, "--prune would delete the", name)
			}

			dir := rest.write(t)
			clitest.Run(t, n.URL, "apply", "-f", ordersWith().write(t), "-f", dir, "--prune").Want(t, 2, "once")
			must(t, os.Symlink("volume", filepath.Join(dir, "team")))
			clitest.Run(t, n.URL, "apply", "-f", dir, "--prune").Want(t, 1, "team can't be read")
			must(t, os.Mkdir(filepath.Join(dir, "volume"), 0o777))
			clitest.Run(t, n.URL, "apply", "-f", dir, "--prune").Want(t, 1, "team is empty")
		})

		unrelated := rest.and("package.json", `{"name":"Orders"}`).and("plugins/b.test.js", "").and(".old.yaml", orders)
		apply(t, n, unrelated, "--prune").Want(t, 0, "Made 4 changes")
	})
}
