package main

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
)

type versionCmd struct {
	Output string `short:"o" enum:"text,json" default:"text" help:"Output format: text or json."`
}

// Run prints the version.
func (c *versionCmd) Run() error {
	if c.Output == "json" {
		commit, date := buildinfo.Commit()
		return json.NewEncoder(os.Stdout).Encode(map[string]string{"version": buildinfo.Version(), "commit": commit, "date": date})
	}
	_, err := fmt.Println("edgerelay", buildinfo.Version())
	return err
}

// versionFlag is the flag --version.
type versionFlag bool

// BeforeReset prints the version and ends the program.
func (versionFlag) BeforeReset(k *kong.Kong) error {
	err := new(versionCmd).Run()
	k.Exit(0)
	return err
}
