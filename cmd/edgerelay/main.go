// `go install …@latest` ignores this line in go.mod.
//go:debug x509negativeserial=1

// Command edgerelay is the webhook gateway. `edgerelay serve` runs a node, `edgerelay demo` shows its main features,
// and `edgerelay bench` measures this machine. The other commands are clients of a running node.
package main

import (
	"os"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
)

func main() {
	os.Exit(program.Run(os.Args[1:]))
}
