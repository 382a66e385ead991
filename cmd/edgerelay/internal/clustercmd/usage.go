package clustercmd

import (
	"fmt"

	"github.com/omnisales/edgerelay/sdk/client"
)

// usageCells returns a node's CPU, memory, events and deliveries. Unknown figures are dashes.
func usageCells(u *client.NodeUsage) []string {
	if u == nil {
		return []string{"-", "-", "-", "-"}
	}
	return []string{
		cpuText(u.CPUCores), memoryText(u.MemoryBytes),
		fmt.Sprintf("%.1f", u.EventsPerSecond), fmt.Sprintf("%.1f", u.DeliveriesPerSecond),
	}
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
