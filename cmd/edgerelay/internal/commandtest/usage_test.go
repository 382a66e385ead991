package commandtest_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The exit code is 2 for a mistake in the command line and 1 for any other error. The message has one line.
func TestVerbsFail(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		for _, c := range []struct {
			code   int
			server string
			want   string
			args   []string
		}{
			{1, "http://127.0.0.1:1", "cannot connect to http://127.0.0.1:1: is `edgerelay serve` running\\? Use --server for another address", []string{"webhooks", "list"}},
			{1, n.URL, "unauthorized: .*Give a key with --api-key or EDGERELAY_API_KEY", []string{"events", "get", "e"}},
			{1, n.URL, "unauthorized: .*", []string{"events", "tail"}},
			{2, "localhost", "--server: the server must be a URL such as http://127.0.0.1:8080.*", []string{"webhooks", "list"}},
			{2, n.URL, "unknown command or argument list.* See edgerelay --help", []string{"list"}},
			{2, n.URL, ".*--url=URL; see edgerelay webhooks create --help", []string{"webhooks", "create", "--events", "*"}},
			{2, n.URL, "choose what to dismiss.*; see edgerelay webhooks dismiss --help", []string{"webhooks", "dismiss", "w", "fail_1", "--all"}},
			{2, n.URL, "<webhook> is empty; .*", []string{"webhooks", "get", ""}},
			{2, n.URL, "--limit must be 0.*; see edgerelay events list --help", []string{"events", "list", "--limit=-1"}},
			{2, n.URL, "--ordering-key needs the id of an event.*", []string{"webhooks", "resend", "w", "--missing", "--since", "1h", "--ordering-key", "k"}},
			{2, n.URL, "nothing to update.*", []string{"webhooks", "update", "w"}},
			{2, n.URL, "choose what to resend.*", []string{"webhooks", "resend", "w"}},
			{2, n.URL, "the time range needs --since.*", []string{"webhooks", "resend", "w", "--missing"}},
			{2, n.URL, ".*\"yesterday\" is not a valid time: .*", []string{"webhooks", "logs", "w", "--since", "yesterday"}},
			{2, n.URL, "nothing to publish.*", []string{"publish"}},
			{2, n.URL, ".*no such file.*", []string{"plugins", "push", "/nowhere.wasm"}},
			{2, n.URL, "use either --event-id, or .*", []string{"plugins", "test", "p", "--event-id", "e", "--event", "order.created"}},
			{2, n.URL, "--ordering-key needs --event-id.*", []string{"webhooks", "filter", "w", "--ordering-key", "k"}},
			{2, n.URL, "--data needs --event.*", []string{"plugins", "test", "p", "--data", "{}"}},
			{2, n.URL, ".*is not JSON.*", []string{"webhooks", "update", "w", "--plugin", "redact=x"}},
			{2, n.URL, "the event needs data.*", []string{"publish", "order.created"}},
			{2, n.URL, "to publish the events of a file, use --file main_test.go; .*", []string{"publish", "main_test.go"}},
			{2, n.URL, ".*is not JSON.*", []string{"publish", "order.created", "--data", "{a:1}"}},
			{2, n.URL, "--file has complete events.*", []string{"publish", "order.created", "--file", "-"}},
			{2, n.URL, "open --file: .*", []string{"publish", "--file", "/nowhere"}},
			{2, n.URL, "--forward must be a URL.*", []string{"listen", "--forward", "localhost:3000"}},
			{2, n.URL, "--secret: .*", []string{"listen", "--forward", "http://localhost:3000", "--secret", "x"}},
		} {
			s := clitest.Run(t, c.server, c.args...)
			if s.Code != c.code || !regexp.MustCompile("^(time range: .*\n)?edgerelay: "+c.want+"\n$").MatchString(s.Err) {
				t.Errorf("%v: exit code %d, want %d: %q", c.args, s.Code, c.code, s.Err)
			}
		}
		clitest.Run(t, n.URL, "webhooks", "list", "--api-key", servertest.AdminKey).Want(t, 0, "ID")
	})
}

// The environment variables of serve have no effect on the webhooks that commands create.
func TestEnvironmentAppliesToServeOnly(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		t.Setenv("EDGERELAY_MAX_IN_FLIGHT", "7")
		config := filepath.Join(t.TempDir(), "node.yaml")
		if err := os.WriteFile(config, []byte("max-in-flight: 8\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("EDGERELAY_CONFIG", config)
		var w struct {
			MaxInFlight int `json:"max_in_flight"`
		}
		clitest.Run(t, n.URL, "webhooks", "create", "--url", "https://example.com", "--events", "*", "-o", "json").Want(t, 0).JSON(t, &w)
		if w.MaxInFlight == 7 || w.MaxInFlight == 8 {
			t.Errorf("max_in_flight is %d", w.MaxInFlight)
		}
		t.Setenv("EDGERELAY_CONFIG", config+"x")
		clitest.Run(t, n.URL, "version").Want(t, 2, "read --config")
	})
}

// version supports -o json like other commands.
func TestVersionAsJSON(t *testing.T) {
	var v struct{ Version string }
	if clitest.Local(t, "version", "-o", "json").Want(t, 0).JSON(t, &v); v.Version == "" {
		t.Error("it is empty")
	}
}

// A mistake in the command line prints one helpful line, and the exit code is 2.
func TestUsage(t *testing.T) {
	for _, args := range [][]string{{"serve", "--http-addr", "0.0.0.0:0"}, {"serve", "--http-addr", "8080"}, {"serve", "--retention", "x"}, {"serve", "--no-such"}, {"serve", "--max-event-bytes", "5"}, {"serve", "--tls-cert", "c"}, {"serve", "--plugin-module-bytes", "33554433"}, {"serve", "--plugin-memory-bytes", "65535"}, {"serve", "--plugin-fuel", "8000000001"},
		{"serve", "--debug-addr", "0.0.0.0:1", "--http-addr", "127.0.0.1:0"}, {"no-such"}} {
		args = append(args, "--data-dir", t.TempDir())
		if code := clitest.Local(t, args...).Code; code != 2 {
			t.Errorf("%v exits with %d", args, code)
		}
	}
	if code := clitest.Local(t, "version").Code; code != 0 {
		t.Errorf("version exits with %d", code)
	}
}
