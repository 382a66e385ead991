package servecmd_test

import (
	"net"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/servecmd"
)

// writeConfig writes a configuration file whose data directory doesn't exist, and returns the paths of both.
func writeConfig(t *testing.T, text string) (path, data string) {
	t.Helper()
	dir := t.TempDir()
	path, data = filepath.Join(dir, "node.yaml"), filepath.Join(dir, "data")
	clitest.WriteFile(t, path, strings.ReplaceAll(text, "{dir}", dir))
	clitest.WriteFile(t, filepath.Join(dir, "admin.key"), "0123456789abcdef")
	t.Setenv("EDGERELAY_DATA_DIR", data)
	return path, data
}

// config check reports all wrong names and values at once, in the order of their lines.
func TestConfigCheckFindsWrongValues(t *testing.T) {
	path, _ := writeConfig(t, "retention: never\ncolour: red\nmax-streams: many\nlog-format: xml\nzone: a\n")
	got := clitest.Local(t, "config", "check", path).Want(t, 1, "a node would not start with "+path)
	want := []string{"line 1: --retention: ", "line 2: there is no flag colour", "line 3: --max-streams: ", "line 4: --log-format must be "}
	lines := strings.Split(strings.TrimSpace(got.Out), "\n")
	if len(lines) != len(want) {
		t.Fatalf("%d mistakes, want %d:\n%s", len(lines), len(want), got.Out)
	}
	for i, line := range lines {
		if !strings.HasPrefix(line, path+": "+want[i]) {
			t.Errorf("%q, want %q", line, want[i])
		}
	}
}

// serve names the line of a wrong value, unless the value comes from the command line.
func TestServeNamesTheLine(t *testing.T) {
	path, _ := writeConfig(t, "zone: a\ndrain-timeout: 1 day\n")
	clitest.Local(t, "serve", "--config", path).Want(t, 2, "--config "+path+`: line 2: --drain-timeout: "1 day" is not a duration such as`)
	clitest.Local(t, "serve", "--config", path, "--drain-timeout", "soon").Want(t, 2, `edgerelay: --drain-timeout: "soon" is not`)
	path, _ = writeConfig(t, "zone: a\nretention: 1m\n")
	clitest.Local(t, "serve", "--config", path).Want(t, 2, "--config "+path+": line 2: --retention must be 1h or more")
}

// config check finds what serve refuses, and names the line.
func TestConfigCheckFindsWhatServeRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"zone: a\ncopy-rate: 16\n":                                         "line 2: --copy-rate must be from 1MB",
		"zone: a\nretention: 1m\n":                                         "line 2: --retention must be 1h or more",
		"tls-key: {dir}/node.yaml\n":                                       "line 1: --tls-cert and --tls-key must be used together",
		"http-addr: 127.0.0.1:0\ntls-cert: {dir}/no\ntls-key: {dir}/no\n":  "line 2: read --tls-cert: ",
		"tls-key: {dir}/node.yaml\ntls-cert: {dir}/node.yaml\n":            "line 2: --tls-cert: ",
		"admin-key-file: {dir}/none\n":                                     "line 1: read --admin-key-file: ",
		"http-addr: 0.0.0.0:0\n":                                           "line 1: --http-addr 0.0.0.0:0 is reachable from other machines",
		"http-addr: 192.0.2.1:0\nadmin-key-file: {dir}/admin.key\n":        "line 1: --http-addr: cannot listen on 192.0.2.1:0: ",
		"http-addr: 127.0.0.1:0\nallow-destinations: intranet\n":           "line 2: --allow-destinations: ",
		"egress-proxy: proxy:3128\n":                                       "line 1: --egress-proxy must be http://",
		"public-url: https://a.example/api\n":                              "line 1: --public-url must be a URL such as",
		"debug-addr: 0.0.0.0:6060\n":                                       "line 1: --debug-addr must be a loopback address",
		"http-addr: 127.0.0.1:0\njoin: [127.0.0.1]\nbootstrap-expect: 3\n": "line 2: --join must be host:port",
	} {
		path, data := writeConfig(t, text)
		if got := clitest.Local(t, "config", "check", path).Want(t, 1); !strings.Contains(got.Out, path+": "+want) {
			t.Errorf("%q: %s, want %s", text, got.Out, want)
		}
		if _, err := os.Stat(data); err == nil {
			t.Errorf("%q: the check creates the data directory", text)
		}
		if got := clitest.Local(t, "serve", "--config", path); got.Code != 1 && got.Code != 2 {
			t.Errorf("%q: serve exits with %d\n%s", text, got.Code, got.Err)
		}
	}
}

// A data directory that can't be used is a mistake, and so is one whose key is missing.
func TestConfigCheckLooksAtTheDataDirectory(t *testing.T) {
	dir := t.TempDir()
	clitest.WriteFile(t, filepath.Join(dir, "file"), "text")
	clitest.WriteFile(t, filepath.Join(dir, "old", "cluster.json"), `{"format":2,"partitions":1,"members":[{"id":"node-1"}]}`)
	for data, want := range map[string]string{"file": "not a directory", "file/data": "not a directory", "old": "secret.key is missing"} {
		path := filepath.Join(dir, "node.yaml")
		clitest.WriteFile(t, path, "data-dir: "+filepath.Join(dir, data)+"\n")
		clitest.Local(t, "config", "check", path).Want(t, 1, path+": line 1: --data-dir: ", want)
	}
}

// A node may run while its configuration is checked, so a port that is in use is no mistake.
func TestConfigCheckOfARunningNode(t *testing.T) {
	running, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	path, _ := writeConfig(t, "http-addr: "+running.Addr().String()+"\n")
	clitest.Local(t, "config", "check", path).Want(t, 0, path+" is valid")
	t.Setenv("EDGERELAY_CONFIG", path)
	clitest.Local(t, "config", "check").Want(t, 0, path+" is valid")
	t.Setenv("EDGERELAY_RETENTION", "never")
	clitest.Local(t, "config", "check").Want(t, 1, path+": --retention: ", "EDGERELAY_RETENTION")
}

// A node that uses the sample has the default settings, whether its lines are comments or not.
func TestSampleHasTheDefaults(t *testing.T) {
	defaults, err := new(servecmd.ConfigFile).Parse([]string{"serve"})
	if err != nil {
		t.Fatal(err)
	}
	sample := clitest.Local(t, "config", "sample").Want(t, 0).Out
	for _, text := range []string{sample, regexp.MustCompile(`(?m)^#([a-z])`).ReplaceAllString(sample, "$1")} {
		file, err := servecmd.ParseConfig([]byte(text))
		if err != nil || len(file.Unknown()) > 0 {
			t.Fatalf("%+v, %v in\n%s", file, err, text)
		}
		node, err := file.Parse([]string{"serve"})
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(defaults, node) {
			t.Errorf("the defaults are\n%+v, but the sample sets\n%+v", defaults, node)
		}
	}
}

// serve --print-config shows where each setting comes from, but no passwords.
func TestPrintConfig(t *testing.T) {
	path, data := writeConfig(t, "zone: a\nretention: 3d\nnode-id: 007\nlog-level: debug\nmax-backlog: 5000\n")
	t.Setenv("EDGERELAY_LOG_LEVEL", "warn")
	t.Setenv("EDGERELAY_EGRESS_PROXY", "http://user:s3cret@proxy.example:3128")
	got := clitest.Local(t, "serve", "--config", path, "--print-config", "--join", "127.0.0.1:1,127.0.0.1:2", "--join=127.0.0.1:3", "--strict-numbers", "--http-addr", "[::1]:0", "--max-backlog", "6000", "--otlp-endpoint", "http://user:s3cret@collector.example")
	got.Want(t, 0,
		"zone: a # "+path+", line 1\n",
		"retention: 3d # "+path+", line 2\n",
		"log-level: warn # environment variable EDGERELAY_LOG_LEVEL\n",
		"join: 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3 # flag\n",
		"strict-numbers: true # flag\n",
		"max-backlog: 6000 # flag\n",
		"egress-proxy: http://***@proxy.example:3128 # environment variable EDGERELAY_EGRESS_PROXY\n",
		"otlp-endpoint: http://***@collector.example # flag\n",
		"max-streams: 4096 # default\n",
		`node-id: "007" # `+path+", line 3\n",
		`http-addr: "[::1]:0" # flag`,
		"admin-key-file: # default\n")
	if strings.Contains(got.Out+got.Err, "s3cret") {
		t.Errorf("the password is shown:\n%s", got.Out)
	}
	if file, err := servecmd.ParseConfig([]byte(got.Out)); err != nil || len(file.Unknown()) > 0 || file.Texts()["data-dir"] != data {
		t.Errorf("it is not a configuration file: %+v, %v", file, err)
	}
}
