package server

import (
	"context"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
)

// usageInterval is the time that each measurement of usage covers.
const usageInterval = 5 * time.Second

// workDone is the work of a node from its start until a time.
type workDone struct {
	at         time.Time
	cpu        time.Duration
	events     uint64
	deliveries uint64
}

func (n *Node) workDone() workDone {
	return workDone{
		at:         time.Now(),
		cpu:        cpuTime(),
		events:     n.eventMetrics.stored.Load(),
		deliveries: n.engine.Succeeded(),
	}
}

// watchUsage starts to measure how busy the node is, for the status of the cluster.
func (n *Node) watchUsage(context.Context) error {
	go n.measureUsage()
	return nil
}

func (n *Node) measureUsage() {
	before := n.workDone()
	for {
		if !sleep.For(n.ctx, usageInterval) {
			return
		}

		now := n.workDone()
		n.replicas.Cluster.Usage.Store(n.usageBetween(before, now))
		before = now
	}
}

func (n *Node) usageBetween(before, now workDone) *relay.NodeUsage {
	seconds := now.at.Sub(before.at).Seconds()
	usage := &relay.NodeUsage{
		EventsPerSecond:     float64(now.events-before.events) / seconds,
		DeliveriesPerSecond: float64(now.deliveries-before.deliveries) / seconds,
	}

	ownsProcess := n.machine.Memory == 0
	if ownsProcess {
		// The limits are read each time, because a container can be resized while it runs.
		root := os.DirFS("/")
		usage.Memory = residentMemory(root)
		usage.CPU = &relay.Utilization{
			Used:  (now.cpu - before.cpu).Seconds() / seconds,
			Limit: cpuLimit(root, runtime.NumCPU()),
		}
	}
	return usage
}

// residentMemory returns the memory of this process, or nil on a system without /proc.
func residentMemory(root fs.FS) *relay.Utilization {
	var virtualPages, residentPages uint64
	limit, err := memoryLimit()
	if err != nil || !scanFile(root, "proc/self/statm", &virtualPages, &residentPages) {
		return nil
	}
	return &relay.Utilization{Used: float64(residentPages) * float64(os.Getpagesize()), Limit: float64(limit)}
}

// cpuLimit returns how many of the machine's cores the control groups of this process allow. GOMAXPROCS can't tell,
// because it rounds half a core up to two.
func cpuLimit(root fs.FS, cores int) float64 {
	limit := float64(cores)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // only Linux has it

	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		if controllers != "" && !slices.Contains(strings.Split(controllers, ","), "cpu") {
			continue
		}

		// The quotas of parents apply too. A container may have its own group mounted as the root.
		for group = path.Clean("/" + group); group != "/"; group = path.Dir(group) {
			limit = min(limit, cpuQuota(root, group))
		}
	}
	return min(limit, cpuQuota(root, "/"))
}

// cpuQuota returns the cores that a control group of version 2 or 1 allows, or infinity.
func cpuQuota(root fs.FS, group string) float64 {
	v2 := path.Join("sys/fs/cgroup", group)
	v1 := path.Join("sys/fs/cgroup/cpu", group)

	var quota, period int64
	found := scanFile(root, v2+"/cpu.max", &quota, &period) ||
		scanFile(root, v1+"/cpu.cfs_quota_us", &quota) && scanFile(root, v1+"/cpu.cfs_period_us", &period)
	if !found || quota <= 0 || period <= 0 {
		return math.Inf(1)
	}
	return float64(quota) / float64(period)
}

// scanFile reads the numbers at the start of a file, and reports whether it has found all of them.
func scanFile(root fs.FS, name string, numbers ...any) bool {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return false
	}

	_, err = fmt.Sscan(string(text), numbers...)
	return err == nil
}
