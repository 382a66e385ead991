package child

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// LimitCPU limits each node to a number of cores.
func (c *Cluster) LimitCPU(cores float64) error {
	for _, n := range c.Nodes {
		if err := n.LimitCPU(cores); err != nil {
			return err
		}
	}
	return nil
}

// LimitCPU moves the process into a new control group that limits it to a number of cores, which may be a fraction.
func (p *Process) LimitCPU(cores float64) error {
	pid := p.Cmd.Process.Pid
	const root = "/sys/fs/cgroup"
	// The period is short, so that a node that has used up its share doesn't pause for long.
	const period = 25 * time.Millisecond
	quota := strconv.FormatInt(int64(cores*float64(period.Microseconds())), 10)
	length := strconv.FormatInt(period.Microseconds(), 10)
	name := fmt.Sprintf("edgerelay-bench-%d", pid)
	files := [][2]string{{"cpu.cfs_period_us", length}, {"cpu.cfs_quota_us", quota}} // version 1
	group := filepath.Join(root, "cpu", name)
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err == nil {
		group, files = filepath.Join(root, name), [][2]string{{"cpu.max", quota + " " + length}}
		err = os.WriteFile(filepath.Join(root, "cgroup.subtree_control"), []byte("+cpu"), 0o600)
		if err != nil {
			return fmt.Errorf("limit a node's CPU (needs root, and the cpu controller): %w", err)
		}
	}
	if err := os.Mkdir(group, 0o700); err != nil {
		return fmt.Errorf("limit a node's CPU (needs root, and control groups at %s): %w", root, err)
	}
	for _, f := range append(files, [2]string{"cgroup.procs", strconv.Itoa(pid)}) {
		if err := os.WriteFile(filepath.Join(group, f[0]), []byte(f[1]), 0o600); err != nil {
			return errors.Join(fmt.Errorf("limit a node's CPU: %w", err), os.Remove(group))
		}
	}
	p.cpuGroup = group
	return nil
}
