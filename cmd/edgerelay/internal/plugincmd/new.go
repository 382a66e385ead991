package plugincmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk"
)

type pluginNewCmd struct {
	Lang    string `enum:"javascript,typescript,go,rust,assemblyscript,c" default:"javascript" help:"Programming language: javascript (the default), typescript, go, rust, assemblyscript or c."`
	Example string `default:"" enum:"money,dates,mask,slack,teams,discord,xml,form,put,hashed-email,hmac,cloudevents," placeholder:"NAME" help:"Example of a script to start from: money, dates, mask, slack, teams, discord, xml, form, put, hashed-email, hmac or cloudevents."`
	Name    string `arg:"" help:"Name of the plugin and of its new folder."`
}

var scriptEndings = map[string]string{"javascript": ".js", "typescript": ".ts"}

// Help returns the text that follows the examples.
func (pluginNewCmd) Help() string {
	return `The folder has an example to start from, its types or SDK, and test cases. The tests need no node.`
}

// Run writes the folder.
func (c *pluginNewCmd) Run(s *cli.Session) error {
	if !relay.ValidPluginName(c.Name) {
		return userinput.Mistake(fmt.Sprintf("%q is not a valid plugin name: use 1 to %d of a-z 0-9 _ -, starting with a letter or digit", c.Name, relay.MaxPluginName))
	}
	content, err := c.files()
	if err != nil {
		return err
	}
	if err := os.Mkdir(c.Name, 0o777); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists: choose another name or remove it", c.Name)
	} else if err != nil {
		return err
	}
	var files []string
	for _, f := range content {
		path := filepath.Join(c.Name, filepath.FromSlash(f.Path))
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return errors.Join(err, os.RemoveAll(c.Name))
		}
		if err := os.WriteFile(path, []byte(f.Text), 0o666); err != nil {
			return errors.Join(err, os.RemoveAll(c.Name))
		}
		files = append(files, path)
	}
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(map[string]any{"name": c.Name, "files": files})
	}
	self, err := os.Executable()
	if _, missing := exec.LookPath("edgerelay"); missing == nil || err != nil {
		self = "edgerelay"
	}
	if ending, isScript := scriptEndings[c.Lang]; isScript {
		_, err = fmt.Fprintf(s.Out, newScript, strings.Join(files, "\n"), c.Name, self, ending)
		return err
	}
	test := "make test"
	if self != "edgerelay" {
		test += " EDGERELAY=" + self
	}
	_, err = fmt.Fprintf(s.Out, newPlugin, strings.Join(files, "\n"), c.Name, test, sdk.Needs(c.Lang))
	return err
}

func (c *pluginNewCmd) files() ([]sdk.File, error) {
	if _, isScript := scriptEndings[c.Lang]; !isScript {
		if c.Example != "" {
			return nil, userinput.Mistake("--example is for JavaScript and TypeScript: remove --example or --lang")
		}
		return sdk.New(c.Lang, c.Name), nil
	}
	examples := sdk.Examples()
	i := max(0, slices.IndexFunc(examples, func(e sdk.Example) bool { return e.Name == c.Example }))
	if c.Lang == "typescript" {
		return examples[i].TypeScriptPlugin(c.Name), nil
	}
	return examples[i].Plugin(c.Name), nil
}

const newScript = `%[1]s

  cd %[2]s
  %[3]s plugins test %[2]s%[4]s --cases cases.json
  %[3]s plugins push %[2]s%[4]s
  %[3]s webhooks update WEBHOOK --plugin %[2]s
`

const newPlugin = `%[1]s

  cd %[2]s && make && %[3]s      (needs %[4]s)
  edgerelay plugins push %[2]s.wasm
`
