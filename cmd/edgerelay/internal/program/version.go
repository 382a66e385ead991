package program

import (
	"encoding/json"
	"fmt"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
)

type versionCmd struct {
	Output string `short:"o" enum:"text,json" default:"text" help:"Output format: text or json."`
}

// Run prints the version.
func (c *versionCmd) Run(k *kong.Kong) error {
	if c.Output == "json" {
		commit, date := buildinfo.Commit()
		return json.NewEncoder(k.Stdout).Encode(map[string]string{"version": buildinfo.Version(), "commit": commit, "date": date})
	}
	_, err := fmt.Fprintln(k.Stdout, "edgerelay", buildinfo.Version())
	return err
}

// versionFlag is the flag --version.
type versionFlag bool

// BeforeReset prints the version and ends the program.
func (versionFlag) BeforeReset(k *kong.Kong) error {
	err := new(versionCmd).Run(k)
	k.Exit(0)
	return err
}
