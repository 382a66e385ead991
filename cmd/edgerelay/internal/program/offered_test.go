package program_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
	"github.com/omnisales/edgerelay/relay/offeredtest"
)

// Users call the program in scripts and service files, which have to keep working. testdata/offered.txt lists the
// commands, flags, values and environment variables of all releases. Lines may only be added.
func TestOfferedCommandsStillWork(t *testing.T) {
	parser, err := program.NewParser()
	if err != nil {
		t.Fatal(err)
	}
	now := map[string]bool{}
	for _, line := range offered(parser.Model.Node, "") {
		now[line] = true
	}
	offeredtest.Check(t, "testdata/offered.txt", now)
}

// offered lists a command under each of its names, with its flags, their values and variables, and its subcommands.
func offered(n *kong.Node, path string) (all []string) {
	if path != "" {
		all = append(all, path)
	}
	for _, f := range n.Flags {
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			at := strings.TrimSpace(path + " --" + name)
			all = append(all, at)
			for _, value := range f.EnumSlice() {
				if value != "" {
					all = append(all, at+"="+value)
				}
			}
			for _, variable := range f.Envs {
				all = append(all, at+" $"+variable)
			}
		}
		if f.Short != 0 {
			all = append(all, strings.TrimSpace(path+" -"+string(f.Short)))
		}
		if f.Tag.Negatable != "" {
			all = append(all, strings.TrimSpace(path+" --no-"+f.Name))
		}
	}
	for _, child := range n.Children {
		for _, name := range append([]string{child.Name}, child.Aliases...) {
			all = append(all, offered(child, strings.TrimSpace(path+" "+name))...)
		}
	}
	return all
}

// A released command has to keep working, so further benchmarks for developers must not become commands.
func TestNoBenchmarkCommandIsAdded(t *testing.T) {
	released := []string{
		"bench", "bench-beside", "bench-compare", "bench-filled", "bench-import", "bench-join", "bench-listen",
		"bench-lists", "bench-load", "bench-many", "bench-receiver", "bench-scale", "bench-soak", "bench-still",
		"bench-streams",
	}

	for _, command := range mustParser(t).Model.Leaves(false) {
		name := command.Path()
		isBenchmark := strings.HasPrefix(name, "bench") || strings.HasSuffix(command.Target.Type().PkgPath(), "/bench")
		if isBenchmark && !slices.Contains(released, name) {
			t.Errorf("%s is a new benchmark in the program: write a Go benchmark or a test with the tag slow", name)
		}
	}
}
