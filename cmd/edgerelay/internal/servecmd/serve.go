// Package servecmd has the commands serve and config, which read the settings of a node from flags, environment
// variables and a configuration file.
package servecmd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/plugincmd"
	"github.com/omnisales/edgerelay/relay/server"
)

// Serve runs a node.
type Serve struct {
	server.Config `embed:""`

	PrintConfig printConfigFlag `help:"Print the settings in effect and where each comes from, without starting the node."`
}

// Run starts a node, and stops it when ctx ends. SIGHUP makes the node read its files again.
func (c *Serve) Run(ctx context.Context, k *kong.Context, file *ConfigFile) error {
	if err := file.finish(k); err != nil {
		return err
	}
	c.logWarnings(file)

	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // before the start, because the signal would end the process
	compiler, err := plugincmd.CompileCommand()
	if err != nil {
		return err
	}
	machine := server.Machine{Version: buildinfo.Version(), Compiler: compiler, Log: os.Stderr, Listen: net.Listen}
	for {
		if err := c.serve(ctx, machine, hangups, k.Args); !errors.Is(err, server.ErrRestart) {
			return err
		}
	}
}

func (c *Serve) serve(ctx context.Context, machine server.Machine, hangups <-chan os.Signal, args []string) error {
	node, err := server.Start(ctx, c.Config, machine)
	if err != nil {
		if errors.Is(err, ctx.Err()) { // it was told to stop while it waited for others
			return nil
		}
		return err
	}
	go func() {
		for {
			select {
			case <-hangups:
				path, _ := configPath(args) // readSettings reports the error
				node.Reload(path, func() (*server.Config, error) { return readSettings(args) })
			case <-node.Done():
				return
			}
		}
	}()
	select {
	case <-ctx.Done():
	case <-node.Done():
	}
	return node.Stop()
}

// readSettings returns the settings that a node would start with now.
func readSettings(args []string) (*server.Config, error) {
	file, err := ReadConfigFile(args)
	if err != nil {
		return nil, err
	}
	c, err := file.parse(args)
	if err == nil {
		err = c.Check()
	}
	if err != nil {
		return nil, file.WithLine(err)
	}

	c.logWarnings(file)
	return &c.Config, nil
}

// logWarnings writes the warnings about the settings in the format of the node's log.
func (c *Serve) logWarnings(file *ConfigFile) {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	if c.LogFormat == "json" {
		log = slog.New(slog.NewJSONHandler(os.Stderr, nil))
	}

	for _, m := range file.warnings {
		log.Warn("check the settings", "warning", m.String())
	}
}
