package plugincmd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type pluginPullCmd struct {
	Name string `arg:"" name:"plugin" help:"Name, optionally with a version: redact or redact@3."`
	Out  string `placeholder:"FILE" help:"File to write, or - for standard output. Default: the plugin's name and version, such as redact@3.wasm."`
}

// Run writes the module to a file. It doesn't replace a file that the user didn't name.
func (c *pluginPullCmd) Run(ctx context.Context, s *cli.Session) error {
	p, err := s.GetPlugin(ctx, c.Name)
	if err != nil {
		return err
	}
	module, mediaType, err := s.PullPlugin(ctx, ref(p))
	if err != nil {
		return err
	}
	if c.Out == "-" {
		_, err := cli.FileOutput(s.Out).Write(module)
		return err
	}
	if c.Out == "" {
		c.Out = ref(p) + cli.PluginExtensions[mediaType]
		if _, err := os.Stat(c.Out); err == nil {
			return fmt.Errorf("%s exists already: choose a file with --out", c.Out)
		}
	}
	if err := os.WriteFile(c.Out, module, 0o666); err != nil {
		return err
	}
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(map[string]string{"plugin": ref(p), "file": c.Out})
	}
	_, err = fmt.Fprintf(s.Out, "%s: %s, %s\n", c.Out, ref(p), cli.Size(len(module)))
	return err
}
