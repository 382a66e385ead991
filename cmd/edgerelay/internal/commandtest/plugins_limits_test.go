package commandtest_test

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// folderWith returns the path of a new folder with these files, with a separator at its end.
func folderWith(t *testing.T, files map[string]string) string {
	t.Helper()
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir + string(os.PathSeparator)
}

func TestScriptMayBeAsLargeAsAModule(t *testing.T) {
	dir := folderWith(t, map[string]string{
		"fits.js":  "import a from './a.csv'\nexport default () => ({last: a.slice(-4)})",
		"large.js": "import a from './a.csv'\nimport b from './b.txt'\nexport default () => a + b",
		"a.csv":    strings.Repeat("x", 1_200_000) + "LAST",
		"b.txt":    strings.Repeat("x", 200_000),
	})

	servertest.Run(t, func(t *testing.T) {
		const flag, parts = "--plugin-module-bytes", "The largest parts of the script are a.csv (1.2 MB), b.txt"
		n := servertest.Start(t, flag, "1300000")

		clitest.Run(t, n.URL, "plugins", "push", dir+"fits.js").Want(t, 0)
		clitest.Run(t, n.URL, "plugins", "test", "fits").Want(t, 0, `"last": "LAST"`)

		clitest.Run(t, n.URL, "plugins", "push", dir+"large.js").Want(t, 1, flag, parts)
		clitest.Run(t, n.URL, "plugins", "test", dir+"large.js", flag, "1300000").Want(t, 1, flag, parts)
		if a := n.Push(t, "name=large", strings.Repeat("x", 1_300_001)); !strings.Contains(string(a.Raw), flag) {
			t.Errorf("the API answers %s", a.Raw)
		}
	})
}

func TestLocalTestRefusesWhatANodeRefuses(t *testing.T) {
	large := func(size int) string { return `{"a":"` + strings.Repeat("x", size) + `"}` }
	dir := folderWith(t, map[string]string{
		"put.js":      "export default (event, ctx) => { ctx.setMethod('PUT') }",
		"config.json": large(16 << 10),
		"data.json":   large(1 << 20),
	})

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--allow-unencrypted")
		clitest.Run(t, n.URL, "plugins", "push", dir+"put.js").Want(t, 0)
		n.Must(t, 201, "POST", "/api/webhooks",
			`{"name":"queue","url":"kafka://127.0.0.1:1/a","events":["order.created"],"plugins":[{"name":"put"}]}`)

		for want, flags := range map[string][]string{
			"config must be at most 16384 bytes": {"--plugin-config", "@" + dir + "config.json"},
			"stands for the whole stored config": {"--plugin-config", `{"***":1}`},
			"--max-event-bytes":                  {"--data", "@" + dir + "data.json"},
			"customer must be":                   {"--customer", "a b"},
			"at most 10":                         {"--channels", "a,b,c,d,e,f,g,h,i,j,k"},
			"a plugin set a method or a path":    {"--webhook", "queue"},
		} {
			for _, plugin := range []string{"put", dir + "put.js"} {
				args := append([]string{"plugins", "test", plugin, "--event", "order.created"}, flags...)
				clitest.Run(t, n.URL, args...).Want(t, 1, want)
			}
		}
	})
}
