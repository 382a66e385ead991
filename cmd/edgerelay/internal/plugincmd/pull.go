package plugincmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"unicode/utf8"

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
	if s.IsStdout(c.Out) {
		if cli.IsTerminal(s.Out) && !utf8.Valid(module) {
			return errors.New("a terminal would damage the module: write it to a file or a pipe")
		}
		_, err := cli.FileOutput(s.Out).Write(module)
		return err
	}
	if c.Out == "" {
		c.Out = ref(p) + cli.PluginExtensions[mediaType]
		if _, err := os.Lstat(c.Out); err == nil {
			return fmt.Errorf("%s exists already: choose a file with --out", c.Out)
		}
	}
	if err := writeModule(c.Out, module); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(map[string]string{"plugin": ref(p), "file": c.Out})
	}
	_, err = fmt.Fprintf(s.Out, "%s: %s, %s\n", c.Out, ref(p), cli.Size(len(module)))
	return err
}

// writeModule writes to a file, pipe or device. If that fails, it leaves no new file.
func writeModule(path string, module []byte) error {
	_, err := os.Lstat(path)
	isNew := errors.Is(err, os.ErrNotExist)

	err = os.WriteFile(path, module, 0o666)
	if err != nil && isNew {
		_ = os.Remove(path) // it may not have been created
	}
	return err
}
