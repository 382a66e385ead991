package clustercmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// printUsage prints how busy each node is, and which replicas it receives. Unknown figures are dashes.
func printUsage(w io.Writer, nodes []client.Node) {
	fmt.Fprintln(w)
	table := cli.NewTable(w, "NODE", "CPU", "MEMORY", "EVENTS/S", "DELIVERIES/S", "COPYING")

	for _, n := range nodes {
		name := cli.StripControl(n.ID)
		copies := copiesText(n.IncomingCopies)

		u := n.Usage
		if u == nil {
			table.Row(name, "-", "-", "-", "-", copies)
			continue
		}
		table.Row(name, cpuText(u.CPUCores), memoryText(u.MemoryBytes),
			fmt.Sprintf("%.1f", u.EventsPerSecond), fmt.Sprintf("%.1f", u.DeliveriesPerSecond), copies)
	}
	table.Flush() // w is a buffer
}

func cpuText(cores *client.Utilization) string {
	if cores == nil {
		return "-"
	}

	unit := "cores"
	if cores.Limit == 1 {
		unit = "core"
	}
	return fmt.Sprintf("%.0f %% of %.4g %s", 100*cores.Used/cores.Limit, cores.Limit, unit)
}

func memoryText(bytes *client.Utilization) string {
	if bytes == nil {
		return "-"
	}
	return fmt.Sprintf("%.0f of %.0f MiB", bytes.Used/(1<<20), bytes.Limit/(1<<20))
}

func copiesText(copies []client.IncomingCopy) string {
	var texts []string
	for _, c := range copies {
		group := fmt.Sprint("partition ", c.Partition)
		if c.Partition == 0 {
			group = "metadata"
		}
		texts = append(texts, fmt.Sprintf("%s: %d %%", group, c.Percent))
	}
	return cli.OrDash(strings.Join(texts, ", "))
}
