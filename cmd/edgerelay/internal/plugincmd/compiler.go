package plugincmd

import (
	"fmt"
	"os"
	"runtime"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
	"github.com/omnisales/edgerelay/plugins"
)

// Compile is the child process in which a node compiles plugins.
type Compile struct {
	Build string `arg:"" optional:"" help:"The build that started the child; older ones do not say."`
}

// Run doesn't return if it compiles: the process ends with the exit code of the compiler.
func (c Compile) Run() error {
	if c.Build != "" && c.Build != build() {
		return fmt.Errorf("the program was replaced by %s while it ran: restart the node", build())
	}
	os.Exit(plugins.CompileChild())
	return nil
}

func build() string { return buildinfo.Version() + " " + runtime.Version() }

// CompileCommand returns the command line of the compiler, which is this program. On Linux /proc/self/exe refers to the
// running binary even after an upgrade has replaced or deleted the file. On other systems the child process compares
// the builds.
func CompileCommand() ([]string, error) {
	self := "/proc/self/exe"
	if _, err := os.Stat(self); err != nil {
		if self, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	return []string{self, "compile-plugin", build()}, nil
}
