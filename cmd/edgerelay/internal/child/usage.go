package child

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// Usage is the resource usage of a process, from /proc.
type Usage struct {
	CPU     time.Duration // user and system
	Read    int64         // bytes read from disk
	Written int64         // bytes written to disk
	RSS     int64         // bytes of memory
	PeakRSS int64         // the highest RSS since the process started
}

// Usage returns the sum over all nodes.
func (c *Cluster) Usage() (sum Usage, err error) {
	for _, n := range c.Nodes {
		u, err := n.Usage()
		if err != nil {
			return sum, err
		}
		sum.CPU, sum.Written, sum.RSS = sum.CPU+u.CPU, sum.Written+u.Written, sum.RSS+u.RSS
		sum.Read += u.Read
		sum.PeakRSS += u.PeakRSS
	}
	return sum, nil
}

// Usage returns the resource usage of the process. In /proc/PID/stat, fields 14 and 15 are CPU time in ticks of 10 ms,
// and field 24 is the memory in pages. See proc(5).
func (p *Process) Usage() (Usage, error) {
	pid := p.Cmd.Process.Pid
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return Usage{}, fmt.Errorf("measure the node (needs Linux): %w", err)
	}
	// The process name in parentheses may contain spaces. The fields after it are numbers.
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	number := func(field int) int64 {
		n, _ := strconv.ParseInt(fields[field-3], 10, 64)
		return n
	}
	u := Usage{CPU: time.Duration(number(14)+number(15)) * 10 * time.Millisecond, RSS: number(24) * int64(os.Getpagesize())}
	if u.Written, err = procNumber(pid, "io", "write_bytes:"); err != nil {
		return u, fmt.Errorf("measure the node's writes: %w", err)
	}
	u.Read, err = procNumber(pid, "io", "read_bytes:")
	if err != nil {
		return u, fmt.Errorf("measure the node's reads: %w", err)
	}
	peakKB, err := procNumber(pid, "status", "VmHWM:")
	u.PeakRSS = peakKB << 10
	return u, err
}

// procNumber returns the number after a label in a file of /proc/PID, or 0 if the file does not have the label.
func procNumber(pid int, file, label string) (n int64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if _, rest, ok := strings.Cut(string(text), "\n"+label); ok {
		_, err = fmt.Sscan(rest, &n)
	}
	return n, err
}
