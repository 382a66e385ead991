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
	"testing/fstest"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk"
	"github.com/omnisales/edgerelay/sdk/client"
)

// A new folder of each example passes its test cases as it is.
func TestExamplesInJavaScript(t *testing.T) {
	t.Chdir(t.TempDir())
	for i, e := range sdk.Examples() {
		args := []string{"plugins", "new", "my-" + e.Name}
		if i > 0 {
			args = append(args, "--example", e.Name)
		}
		file, cases := filepath.Join("my-"+e.Name, "my-"+e.Name+".js"), filepath.Join("my-"+e.Name, "cases.json")
		clitest.Run(t, clitest.NoNode, args...).Want(t, 0, file, cases, "plugins push my-"+e.Name+".js")
		s := clitest.Run(t, clitest.NoNode, "plugins", "test", file, "--cases", cases).Want(t, 0)
		if n := strings.Count(s.Out, "ok     "); n < 2 || strings.Count(s.Out, "\n") != n {
			t.Errorf("%s:\n%s", e.Name, s.Out)
		}
	}
}

func TestNewPluginInTypeScript(t *testing.T) {
	t.Chdir(t.TempDir())
	clitest.Run(t, clitest.NoNode, "plugins", "new", "--lang", "typescript", "a").Want(t, 0, "tsconfig.json", "push a.ts")
	clitest.Run(t, clitest.NoNode, "plugins", "test", "a/a.ts", "--cases", "a/cases.json").Want(t, 0, "ok ")

	isTyped := func(f sdk.File) bool { return f.Path == "a.ts" && strings.Contains(f.Text, ": WebhookEvent") }
	for _, e := range sdk.Examples() {
		if !slices.ContainsFunc(e.TypeScriptPlugin("a"), isTyped) {
			t.Errorf("the example %s has no types", e.Name)
		}
	}
}

// Scripts are tested and uploaded by the commands that take modules.
func TestScriptsOnTheCommandLine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		dir := t.TempDir()
		write := func(name, text string) string {
			path := filepath.Join(dir, name)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		}
		script := write("cents.js", "export default ({data}) => { data.cents = Math.round(data.total * 100) }\n")
		clitest.Run(t, clitest.NoNode, "plugins", "test", script, "--data", `{"total":1.5}`, "--event", "order.created").Want(t, 0, "cents@1  output in ", `"cents": 150`)
		clitest.Run(t, n.URL, "plugins", "push", script).Want(t, 0, "cents@1", "order.created: output")
		clitest.Run(t, n.URL, "plugins", "test", "cents", "--data", `{"total":2}`, "--event", "order.created").Want(t, 0, `"cents": 200`)

		typed := write("cents.ts", `import type { Order } from './types';

interface Total { cents: number }
export default function transform(event: any): Total {
  const order: Order = event.data;
  if (!order.total) throw new Error('no total');
  return { cents: order.total * 100 };
}
`)
		clitest.Run(t, n.URL, "plugins", "push", typed).Want(t, 0, "cents@2")
		clitest.Run(t, n.URL, "plugins", "test", "cents@2", "--data", `{"total":3}`, "--event", "order.created").Want(t, 0, `"cents": 300`)
		clitest.Run(t, clitest.NoNode, "plugins", "test", typed, "--data", `{}`, "--event", "order.created").Want(t, 1, "no total", ":6:")

		for name, text := range map[string]string{"broken.js": "export default function (event) {\n  return {;\n}\n", "broken.ts": "const a: number = 1;\nconst b = ;\n"} {
			file := write(name, text)
			clitest.Run(t, clitest.NoNode, "plugins", "test", file).Want(t, 1, name)
			clitest.Run(t, n.URL, "plugins", "push", file).Want(t, 1, ":2:")
		}
	})
}

// A script is recognized by its ending in any case. With another ending, the error says which one it needs.
func TestEndingsOfScripts(t *testing.T) {
	t.Chdir(t.TempDir())
	test := func(file, text string) clitest.Result {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return clitest.Run(t, clitest.NoNode, "plugins", "test", file)
	}
	test("a.JS", "export default e => e").Want(t, 0, "a@1  output")
	test("b.cjs", "module.exports = e => e").Want(t, 1, "write export default")
	test("c.js.txt", "export default e => e").Want(t, 1, "give it the ending .js")
}

// With a past event and a webhook, a file returns what the webhook has received.
func TestFileRunsAsInTheWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		received := make(chan []byte, 10)
		rc := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			received <- body
		}))
		file := filepath.Join(t.TempDir(), "facts.js")
		const script = "export default (e, ctx) => [ctx.webhook.id, ctx.webhook.name, ctx.header('x-shop'), ctx.config, ctx.createdAt]"
		if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, n.URL, "plugins", "push", file).Want(t, 0)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Orders","url":"`+rc.URL+`","events":["order.*"],"headers":{"X-Shop":"north"},"plugins":[{"name":"facts","config":{"a":1}}]}`)
		clitest.Run(t, n.URL, "publish", "order.created", "--data", `{}`, "--id", "past").Want(t, 0)
		var run client.DryRun
		clitest.Run(t, n.URL, "plugins", "test", file, "--event-id", "past", "--webhook", "Orders", "-o", "json").Want(t, 0).JSON(t, &run)
		if body := <-received; string(body) != string(run.Output) {
			t.Errorf("the webhook received %s, the test returned %s", body, run.Output)
		}
	})
}

func TestLicenseOfTheEngineIsInTheProgram(t *testing.T) {
	clitest.Run(t, clitest.NoNode, "plugins", "license").Want(t, 0, "QuickJS", "Permission is hereby granted")
}

// The CLI bundles imports, and errors name their source. A node doesn't read the same files, although it could.
func TestScriptsWithImports(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"node_modules/money/index.js": {Data: []byte("exports.cents = n => {\n  return n.toFixed(2) * 100\n}")},
		"plugins/lib/total.ts": {Data: []byte("import {cents} from 'money'\n\n" +
			"export const total = (o: any) => cents(o.total)")},
		"plugins/cents.js": {Data: []byte("import {total as sum} from './lib/total'\n" +
			"export default function total(e) { return {[total.name]: sum(e.data)} }")},
		"early.js": {Data: []byte("import {cents} from 'money'\n\ncents()\nexport default e => e")},
	})
	if err != nil {
		t.Fatal(err)
	}

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		file := filepath.Join(dir, "plugins", "cents.js")
		clitest.Run(t, n.URL, "plugins", "push", file).Want(t, 0, "cents@1")
		clitest.Run(t, n.URL, "plugins", "push", filepath.Join(dir, "early.js")).Want(t, 1, "from early.js:3:")

		for _, plugin := range []string{file, "cents@1"} {
			test := func(data string) clitest.Result {
				return clitest.Run(t, n.URL, "plugins", "test", plugin, "--event", "order.created", "--data", data)
			}
			test(`{"total":2}`).Want(t, 0, `"total": 200`)
			test(`{}`).Want(t, 1, "at node_modules/money/index.js:2", "from lib/total.ts:3:", "from cents.js:2:")
		}

		c, err := client.New(client.Options{Server: n.URL, HTTP: http.DefaultClient})
		if err != nil {
			t.Fatal(err)
		}
		script := fmt.Sprintf("export {default} from %q", file)
		_, err = c.PushPlugin(t.Context(), "direct", []byte(script), client.PushOptions{MediaType: "text/javascript"})
		if err == nil || !strings.Contains(err.Error(), "use edgerelay plugins push") {
			t.Errorf("an import in the API: %v", err)
		}
	})
}
