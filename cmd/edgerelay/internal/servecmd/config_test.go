package servecmd_test

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/servecmd"
)

func TestConfigValues(t *testing.T) {
	file, err := servecmd.ParseConfig([]byte("# a node\nnode-id: 007\nmax-streams: 1_000\nstrict-numbers: true\nzone:\nallow-destinations:\n  - 10.0.0.0/8\n  - 192.168.0.0/16\n"))
	want := map[string]string{"node-id": "007", "max-streams": "1000", "strict-numbers": "true", "allow-destinations": "10.0.0.0/8,192.168.0.0/16"}
	if err != nil || !maps.Equal(file.Texts(), want) || len(file.Unknown()) > 0 {
		t.Errorf("%+v, %v, want %v", file, err, want)
	}
}

func TestUnusualConfigKeepsItsMeaning(t *testing.T) {
	for text, want := range map[string]string{
		"zone: no":                      "no",
		"zone: True":                    "true",
		"zone: 0755":                    "0755",
		"zone: 1.50":                    "1.50",
		"zone: 2025-01-16":              "2025-01-16",
		"zone: 99999999999999999999999": "99999999999999999999999",
		"zone: [089, 1e3, 0x10]":        "089,1e3,16",
		"node-id: &id a\nzone: *id":     "a",
		"zone: &id 007":                 "7",
		"<<: {zone: a}\nzone: b":        "b",
		"zone: a\n<<: {zone: b}":        "b",
		"zone: [10.0.0.0/8, ::1/128]":   "10.0.0.0/8,::1/128",
		"join: [:7070]\nzone: a, ::1":   "a, ::1",
		`{"zone": "a\/b\\/c"}`:          `a/b\/c`,
		"zone: 'a'\r\n \t\r\njoin:":     "a",
		"zone:\n  -\ta\n  -\tb":         "a,b",
		"node-id: &a.b c\nzone: *a.b":   "c",
		"join: &a.b c\nzone: x *a.bc":   "x *a.bc",
		"zone: [a?b]":                   "a?b",
	} {
		if file, err := servecmd.ParseConfig([]byte(text)); err != nil || file.Texts()["zone"] != want {
			t.Errorf("%q: %+v, %v, want the zone %s", text, file, err, want)
		}
	}
}

// An error in the config file names the line and the remedy.
func TestMistakesInConfig(t *testing.T) {
	for text, want := range map[string]string{
		"node-id: a\ndata_dir: b\n":           "line 2: there is no flag data_dir. Write data-dir",
		"EDGERELAY_DATA_DIR: b\n":             "line 1: there is no flag EDGERELAY_DATA_DIR. Write data-dir",
		"data-dri: b\n":                       `line 1: there is no flag data-dri. Did you mean "data-dir"?`,
		"colour: red\n":                       "line 1: there is no flag colour",
		"allow-destinations:\n\t- 10.0.0.0/8": `line 2 is not YAML as in "http-addr: 127.0.0.1:8080": replace tabs`,
		"node-id: a\nnode-id: b\n":            "line 2 is not YAML",
		"zone: a\n\nzone: b":                  "zone is already set in line 1; remove one",
		"zone: {{name}}":                      "give zone a plain value",
		"<<: &all\n  <<: *all":                "line 1 is not YAML",
		"http-addr: [::1]:8080":               "put the value in single quotes",
		"# a node\nnode-id:a\nzone: b":        "line 2 is not YAML",
		"zone: a\n---\ncolour: red":           "line 3 starts a second document",
		"%YAML 1.2\n---\nzone: a":             "remove the line",
		"zone: ,a":                            "line 1 is not YAML",
		"zone:\u00a0a":                        "U+00A0",
		"join: a\nzone:\u00a0a\nnode-id: b":   "U+00A0",
		"\u200bzone: a":                       "U+200B",
		"```yaml\nzone: a\n```":               "Markdown",
		"node-id = a\n":                       "line 1 is not YAML",
		"\n\r\n# a node\r\ncolour: red\r\n":   "line 4: there is no flag colour",
	} {
		path := filepath.Join(t.TempDir(), "node.yaml")
		clitest.WriteFile(t, path, text)
		if file, err := servecmd.ReadConfigFile([]string{"serve", "--config", path}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %+v, %v, want %s", text, file, err, want)
		}
	}
}

// An error names valid values instead of the parser that refused.
func TestErrorsOfNodeFlags(t *testing.T) {
	for _, one := range []struct{ flag, value, want string }{
		{"--log-level", "verbose", "must be debug, info, warn or error"},
		{"--retention", "3 days", "such as 7d or 36h"},
		{"--retention", "3", "such as 7d or 36h"},
		{"--retention-bytes", "5G", "a unit such as 500GB"},
		{"--retention-bytes", "100MB", "must be 512MiB or more"},
	} {
		if s := clitest.Local(t, "serve", one.flag, one.value).Want(t, 2, one.flag, one.want); strings.Contains(s.Err, "slog") || strings.Contains(s.Err, "time:") {
			t.Errorf("%s", s.Err)
		}
	}
}

func TestDefaultRetryIsRefused(t *testing.T) {
	for flag, want := range map[string]string{
		"4h":                        "--default-retry: \"4h\" is not a schedule: use guide, 1h, 1d or 3d",
		"max_retries=60":            "max_retries is \"60\" and must be a whole number from 1 to 50",
		"max_retries=8,delay=5":     "\"delay\" is not a field of a schedule",
		"max_retries=8,jitter=high": "jitter is \"high\"",
	} {
		clitest.Local(t, "serve", "--data-dir", t.TempDir(), "--http-addr", "127.0.0.1:0", "--default-retry", flag).Want(t, 2, want)
	}
	clitest.Local(t, "serve", "--data-dir", t.TempDir(), "--http-addr", "127.0.0.1:0", "--default-retry", "3d", "--retention", "24h").Want(t, 2, "--default-retry lasts 67h35m0s", "--retention 24h")
}
