//go:debug x509negativeserial=1

// Command benchmarks has the measurements for developers of edgerelay. DESIGN.md explains their method.
package main

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
)

type commands struct {
	Compare compareCmd `cmd:"" help:"Compare builds of edgerelay that take turns."`
	Filled  filledCmd  `cmd:"" help:"Compare a node that has many events with a new one."`
	Import  importCmd  `cmd:"" help:"Measure the delay of orders during a catalogue import."`
	Beside  besideCmd  `cmd:"" help:"Measure healthy webhooks next to failing ones."`
	Many    manyCmd    `cmd:"" help:"Measure a node with many webhooks."`
	Lists   listsCmd   `cmd:"" help:"Measure the API's lists with much data stored."`
	Streams streamsCmd `cmd:"" help:"Measure many live streams."`
	Soak    soakCmd    `cmd:"" help:"Measure memory and disk under load for a long time."`
	Scale   scaleCmd   `cmd:"" help:"Measure how throughput grows with the number of nodes."`
	Join    joinCmd    `cmd:"" help:"Measure publishing while a node joins."`

	Listen listenCmd `cmd:"" hidden:""`
}

// childCommands are the commands of edgerelay with which benchmarks and nodes start this program again.
var childCommands = []string{"serve", "compile-plugin", "bench-receiver", "bench-load", "bench-still"}

func main() {
	if len(os.Args) > 1 && slices.Contains(childCommands, os.Args[1]) {
		os.Exit(program.Run(os.Args[1:]))
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	k := kong.Parse(&commands{}, kong.BindTo(ctx, (*context.Context)(nil)))
	k.FatalIfErrorf(k.Run())
}
