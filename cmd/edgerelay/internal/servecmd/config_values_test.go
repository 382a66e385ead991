package servecmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/servecmd"
)

// inEmptyDirectory gives a test a working directory and a home directory of its own, and returns the latter.
func inEmptyDirectory(t *testing.T) string {
	home := t.TempDir()
	t.Chdir(t.TempDir())
	t.Setenv("HOME", home)
	return home
}

// settingArgs returns the command line of a node with a flag, an environment variable or the text of a file.
func settingArgs(t *testing.T, setting string) []string {
	if strings.HasPrefix(setting, "--") && !strings.Contains(setting, "\n") {
		return []string{"serve", setting}
	}
	if name, value, _ := strings.Cut(setting, "="); strings.HasPrefix(name, "EDGERELAY_") {
		t.Setenv(name, value)
		return []string{"serve"}
	}

	clitest.WriteFile(t, "node.yaml", setting)
	return []string{"serve", "--config", "node.yaml"}
}

func TestDataDirIsExpandedUnlessItsTextNamesData(t *testing.T) {
	for setting, misread := range map[string]string{
		"data-dir: ~/relay":                   "~/relay",
		"data-dir: $HOME/relay":               "$HOME/relay",
		"data-dir: ${NOT_SET:-~}/relay":       "${NOT_SET:-~}/relay",
		"data-dir: “~/relay”\u00a0\nzone: a":  "“~/relay”\u00a0",
		"EDGERELAY_DATA_DIR=~/relay # volume": "~/relay # volume",
		"--data-dir=~/relay":                  "~/relay",
	} {
		t.Run("", func(t *testing.T) {
			home := inEmptyDirectory(t)
			args := settingArgs(t, setting)
			if c, err := servecmd.ReadSettings(args); err != nil || c.DataDir != home+"/relay" {
				t.Fatalf("%q without data: %+v, %v", setting, c, err)
			}

			clitest.WriteFile(t, filepath.Join(misread, "log/LOCK"), "")
			clitest.Local(t, append(args, "--print-config")...).Want(t, 2, "has data; move or rename it")

			if err := os.Rename(misread, home+"/relay"); err != nil {
				t.Fatal(err)
			}
			if c, err := servecmd.ReadSettings(args); err != nil || c.DataDir != home+"/relay" {
				t.Errorf("%q after the move: %+v, %v", setting, c, err)
			}
		})
	}
}

func TestUnclearDataDirIsRefused(t *testing.T) {
	for _, one := range []struct{ value, want string }{
		{"${NOT_SET}/relay", "NOT_SET is empty or not set"},
		{"\n  path: relay", "write one value"},
		{`"C:\temp"`, "single quotes"},
		{"$not_set/relay", "not_set is empty or not set"},
		{`""`, "the path is empty"},
	} {
		inEmptyDirectory(t)
		args := settingArgs(t, "data-dir: "+one.value)
		clitest.Local(t, "config", "check", "node.yaml").Want(t, 1, "line 1: --data-dir", one.want)
		clitest.Local(t, append(args, "--retention=1m")...).Want(t, 2, "line 1: --data-dir", one.want)
	}
}

func TestSettingIsReadAsMeantOrGetsAWarning(t *testing.T) {
	t.Setenv("RACK", "west")
	for setting, want := range map[string]string{
		"---\nretention: 30d\n---\n":       "retention: 30d #",
		"  zone: a\n  retention: 30d":      "retention: 30d #",
		"zone: eu-${RACK}":                 "zone: eu-west #",
		"zone: ‘west’\u200b":               "zone: west #",
		"max-streams: 0100":                "max-streams: 100 #",
		"join: a:1, b:2":                   "join: a:1,b:2 #",
		`tls-cert: ""`:                     "tls-cert: #",
		"EDGERELAY_RETENTION='30d' \r":     "retention: 30d #",
		"EDGERELAY_RETENTION=":             "retention: 7d # default",
		"EDGERELAY_MAX_IN_FLIGHT=":         "max-in-flight: # default",
		"EDGERELAY_ADMIN_KEY_FILE=":        "is empty and has no effect",
		"EDGERELAY_DATADIR=a":              "Did you mean EDGERELAY_DATA_DIR?",
		"zone: a\n<<: {zone: b}":           "line 2: zone replaces the value in line 1",
		"EDGERELAY_RETENTION=9d # 9 days":  "retention: 9d #",
		"EDGERELAY_ZONE=rack # 2":          `zone: "rack # 2" #`,
		"EDGERELAY_SMTP_FROM=A # B <a@b>":  `smtp-from: "A # B <a@b>" #`,
		"smtp-from: $AVE A$AP <a@${RACK}>": "smtp-from: $AVE A$AP <a@west> #",
		"smtp-from: $RACK":                 "smtp-from: west #",
		"smtp-url: ${RACK}://a:b$CD@e":     "smtp-url: west://***@e #",
		"EDGERELAY_RETENTION=${NO:-}":      "retention: 7d #",
		"max-in-flight: ${NO:-}":           "max-in-flight: #",
		"admin-key-file: ${NO:-}":          "no file is used",
		"--max-streams=0100":               "max-streams: 64 #",
		"zone: rack #2":                    "# starts a comment",
		"zone: !west":                      "starts with !",
		"data-dir:":                        "data-dir has no value",
		"smtp-url: smtp://a:$RACK@b":       "write ${NAME}",
	} {
		t.Run(setting, func(t *testing.T) {
			inEmptyDirectory(t)
			clitest.Local(t, append(settingArgs(t, setting), "--print-config")...).Want(t, 0, want)
		})
	}
}

func TestPasswordKeepsItsDollarSign(t *testing.T) {
	inEmptyDirectory(t)
	t.Setenv("PROXY", "127.0.0.1:3128")

	c, err := servecmd.ReadSettings(settingArgs(t, "egress-proxy: http://me:pa$$WORD@${PROXY}"))
	if err != nil || c.EgressProxy != "http://me:pa$$WORD@127.0.0.1:3128" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestUnsetVariableShowsNoPartOfAPassword(t *testing.T) {
	inEmptyDirectory(t)

	_, err := servecmd.ReadSettings(settingArgs(t, "egress-proxy: http://me:a${hunter2}b@127.0.0.1:3128"))
	if err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Error(err)
	}
}

func TestVariablesOfKubernetesAndClientsGetNoWarning(t *testing.T) {
	inEmptyDirectory(t)
	t.Setenv("EDGERELAY_CLUSTER_PORT", "tcp://127.0.0.1:7070")
	for _, name := range []string{"SERVICE_HOST", "SERVICE_PORT", "API_KEY", "SERVER", "SERVER_CA", "TENANT", "STORE"} {
		t.Setenv("EDGERELAY_"+name, "a")
	}

	file := &servecmd.ConfigFile{}
	if _, err := file.Parse([]string{"serve"}); err != nil || len(file.Warnings()) > 0 {
		t.Error(file.Warnings(), err)
	}
}

func TestExistingFolderKeepsItsDollarSign(t *testing.T) {
	inEmptyDirectory(t)
	clitest.WriteFile(t, "$NOT_SET/other", "")

	clitest.Local(t, "recipe", "elasticsearch", "--dir=$NOT_SET/config").Want(t, 0)
	if _, err := os.Stat("$NOT_SET/config"); err != nil {
		t.Error(err)
	}
}

func TestPathsOfAllCommandsAreExpanded(t *testing.T) {
	home := inEmptyDirectory(t)
	clitest.WriteFile(t, filepath.Join(home, "admin.key"), "0123456789abcdef")
	clitest.WriteFile(t, filepath.Join(home, "node.yaml"), "admin-key-file: $HOME/admin.key\ndata-dir: relay")

	clitest.Local(t, "config", "check", "~/node.yaml").Want(t, 0, "line 2: --data-dir: the path is relative to the working")
	clitest.Local(t, "serve", "--config=~/node.yaml", "--print-config").Want(t, 0, home+"/admin.key")
	clitest.Local(t, "serve", "--admin-key-file=", "--print-config").Want(t, 2, "the path is empty")

	clitest.Local(t, "recipe", "elasticsearch", "--dir=~/config").Want(t, 0)
	if _, err := os.Stat(filepath.Join(home, "config")); err != nil {
		t.Error(err)
	}
}

func FuzzConfigGivesSettingsOrALine(f *testing.F) {
	for _, text := range []string{"zone: a\r---\rzone: #b", " <<: {zone: &a}\n...\njoin: *a", "zone:\u00a0a", "? zone"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := servecmd.ParseConfig(text); err != nil && !strings.HasPrefix(err.Error(), "line ") {
			t.Error(err)
		}
	})
}
