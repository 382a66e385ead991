package commandtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The commands take a plugin from its file to the deliveries of a webhook.
func TestVerbsOnPlugins(t *testing.T) {
	t.Parallel() // in real time, because compiling takes no virtual time
	n := servertest.Start(t)
	rc := servertest.Receive(t, servertest.OK)
	dir := t.TempDir()
	file := filepath.Join(dir, "mark.wasm")
	if err := os.WriteFile(file, []byte(servertest.Module(t, "set_field")), 0o600); err != nil {
		t.Fatal(err)
	}
	config := filepath.Join(dir, "config.json")
	if err := os.WriteFile(config, []byte(`{"do":"log","size":2}`), 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, n.URL, "plugins", "push", file).Want(t, 0, "mark@1", "1.6 KB", "transform", "compiled", "in ", "test", "order.created")
	clitest.Run(t, n.URL, "plugins", "push", filepath.Join("../../../../testdata/plugins/probe.wasm"), "--name", "probe", "--event", "ticket.closed").Want(t, 0, "probe@1", "ticket.closed: error", "probe@1 failed in a test with the sample of ticket.closed and no config: ")
	n.Pushed(t, "crash", "probe")
	clitest.Run(t, n.URL, "plugins", "push", config, "--name", "mark").Want(t, 1, "invalid: the file is not WebAssembly")
	large := filepath.Join(dir, "My Plugin.v2.wasm")
	if err := os.WriteFile(large, make([]byte, 9<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, n.URL, "plugins", "push", large).Want(t, 1, "use --name my-plugin")
	clitest.Run(t, n.URL, "plugins", "push", large, "--name", "large").
		Want(t, 1, "the plugin has 9.0 MB, more than this node takes")
	clitest.Run(t, n.URL, "plugins", "list").Want(t, 0, "PLUGIN", "crash@1", "mark@1", "probe@1")
	clitest.Run(t, n.URL, "plugins", "list", "mark").Want(t, 0, "mark@1")
	var rows []client.Plugin
	if clitest.Run(t, n.URL, "plugins", "list", "-o", "json").Want(t, 0).JSON(t, &rows); len(rows) != 3 || rows[1].Name != "mark" || len(rows[1].SHA256) != 64 {
		t.Errorf("listed %+v", rows)
	}
	s := clitest.Run(t, n.URL, "plugins", "test", "mark", "--event", "order.created", "--data", `{"status":"new"}`).Want(t, 0, "mark@1  output in ", "cost", `"status": "reviewed"`, `"status": "new"`)
	if strings.Index(s.Out, "input\n") > strings.Index(s.Out, "output\n") {
		t.Errorf("%s", s.Out)
	}
	clitest.Run(t, n.URL, "plugins", "test", "probe", "--plugin-config", `{"do":"header","name":"X-A","value":"b"}`).Want(t, 0, "header  X-A: b")
	clitest.Run(t, n.URL, "plugins", "test", "probe", "--plugin-config", "@"+config).Want(t, 0, "unchanged", "info  xx")
	clitest.Run(t, n.URL, "plugins", "test", "probe", "--event", "order.created").Want(t, 1, "the plugin failed: ")
	clitest.Run(t, n.URL, "publish", "order.created", "--data", `{"status":"old"}`, "--id", "past").Want(t, 0)
	clitest.Run(t, n.URL, "plugins", "test", "mark@1", "--event-id", "past").Want(t, 0, `"id": "past"`)
	clitest.Run(t, n.URL, "plugins", "test", file, "--event-id", "past").Want(t, 0, `"id": "past"`, `"status": "old"`, `"status": "reviewed"`)
	var w client.Webhook
	clitest.Run(t, n.URL, "webhooks", "create", "--url", rc.URL, "--events", "order.*", "--plugin", "mark@1,on_error=drop", "--plugin", "probe@1=@"+config, "--plugin", `crash={"do":"trap"},on_error=deliver_original`, "-o", "json").Want(t, 0, "warning: the plugin crash has no version").JSON(t, &w)
	if len(w.Plugins) != 3 || w.Plugins[0].OnError != "drop" || string(w.Plugins[1].Config) != `{"do":"log","size":2}` || w.Plugins[2].Name != "crash" || w.Plugins[2].OnError != "deliver_original" {
		t.Errorf("chain %+v", w.Plugins)
	}
	const probe = "../../../../testdata/plugins/probe.wasm"
	for _, plugin := range []string{"probe", probe} {
		clitest.Run(t, n.URL, "plugins", "test", plugin, "--webhook", w.ID).Want(t, 0, "info  xx")
	}
	clitest.Run(t, n.URL, "plugins", "test", "../../../../testdata/plugins/echo.wasm", "--webhook", w.ID).Want(t, 1, "doesn't use the plugin echo")
	clitest.Run(t, n.URL, "webhooks", "get", w.ID).Want(t, 0, `mark@1,on_error=drop probe@1={"do":"log","size":2} crash={"do":"trap"},on_error=deliver_original`)
	clitest.Run(t, n.URL, "webhooks", "test", w.ID).Want(t, 0, "probe@1  unchanged in ", "  info  xx", "crash@1  error in ")
	clitest.Run(t, n.URL, "plugins", "get", "probe").Want(t, 0, "used by", w.ID)
	clitest.Run(t, n.URL, "plugins", "delete", "mark@1").Want(t, 1, "conflict")
	for range 6 {
		clitest.Run(t, n.URL, "publish", "order.created", "--data", `{"status":"new"}`).Want(t, 0, "matched 1")
	}
	servertest.Eventually(t, "the quarantine", func() bool {
		return strings.Contains(clitest.Run(t, n.URL, "webhooks", "get", w.ID).Want(t, 0).Out, "stopped plugins")
	})
	clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--plugin", `probe@1={"do":"log","size":2}`, "--plugin", `probe={"do":"return","code":2,"reason":"none of it"}`).Want(t, 0, "probe=")
	clitest.Run(t, n.URL, "publish", "order.created", "--data", `{}`).Want(t, 0)
	servertest.Eventually(t, "the drop with its reason and the log", func() bool {
		out := clitest.Run(t, n.URL, "webhooks", "logs", w.ID, "--status", "skipped").Want(t, 0).Out
		return strings.Contains(out, "probe@1 drop  none of it\n") && strings.Contains(out, "  probe  info: xx\n")
	})
	clitest.Run(t, n.URL, "plugins", "release", w.ID, "probe").Want(t, 1, "not_found")
	clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--clear", "plugins").Want(t, 0)
	clitest.Run(t, n.URL, "plugins", "delete", "mark", "probe@1").Want(t, 0, "deleted mark", "deleted probe@1")
}
