package main

import (
	"cmp"
	"fmt"
	"strings"
)

// cliFlag is a field of the CLI's struct settingFlags.
type cliFlag struct{ Name, Type, Tag string }

func (f field) hasFlag() bool { return f.Generate.Has("flag") }

// Flags returns the flags of the setting and its parts, except for those that are written by hand.
func (s setting) Flags() (flags []cliFlag) {
	for _, f := range append([]field{s.field}, s.Members()...) {
		if f.hasFlag() {
			flags = append(flags, f.flag())
		}
	}
	return flags
}

// flag returns the field's flag. That of a time has no unit in its name, because it takes a duration.
func (f field) flag() cliFlag {
	described := f.Generate.At("flag")
	goType := f.flagType()
	name := strings.NewReplacer("_", "-", ".", "-").Replace(f.Path)
	placeholder := scalars[f.baseType()].placeholder
	if goType == "cli.Seconds" || goType == "*cli.Milliseconds" {
		name = name[:strings.LastIndex(name, "-")]
		placeholder = "DURATION"
	}

	value := fmt.Sprintf("placeholder:%q", cmp.Or(described.Text("placeholder"), placeholder))
	if goType == "*bool" {
		value = `negatable:""`
	}

	name = cmp.Or(described.Text("name"), name)
	help := strings.ReplaceAll(described.Text("help"), "`", "")
	return cliFlag{goName(f.Path), goType, fmt.Sprintf("setting:%q name:%q %s help:%q", f.Path, name, value, help)}
}

// flagType returns a type whose zero value means that the flag was not given. The flag of an object turns it on or off.
func (f field) flagType() string {
	base := f.baseType()
	positive := f.IsNumber() && !f.allowsZero()

	switch {
	case f.isObject():
		return "*bool"
	case isCollection(base):
		return base
	case base == "int" && strings.HasSuffix(f.Path, "_ms"):
		return "*cli.Milliseconds"
	case base == "int" && positive && strings.HasSuffix(f.Path, "_seconds"):
		return "cli.Seconds"
	case base == "int" && positive:
		return "cli.Positive"
	case positive:
		return "cli.Rate"
	}
	return "*" + base
}
