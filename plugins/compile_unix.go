//go:build unix

package plugins

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// limitProcess applies as many limits of a compilation to this process as the system accepts. The error names the
// others. Memory is limited by RLIMIT_DATA, because Go reserves more addresses than RLIMIT_AS would allow.
func limitProcess() error {
	return errors.Join(
		setLimit("RLIMIT_CPU", unix.RLIMIT_CPU, compileCPU),
		setLimit("RLIMIT_DATA", unix.RLIMIT_DATA, compileMemory),
		setLimit("RLIMIT_FSIZE", unix.RLIMIT_FSIZE, maxCompiledBytes),
		setLimit("RLIMIT_CORE", unix.RLIMIT_CORE, 0),
	)
}

// setLimit sets the soft and hard limit of a resource. It never raises the hard limit.
func setLimit(name string, resource int, limit uint64) error {
	limit = min(limit, hardLimit(resource))

	if err := unix.Setrlimit(resource, &unix.Rlimit{Cur: limit, Max: limit}); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// hardLimit returns this process's hard limit of a resource. An unknown limit counts as infinite.
func hardLimit(resource int) uint64 {
	var limit unix.Rlimit
	if err := unix.Getrlimit(resource, &limit); err != nil {
		return unix.RLIM_INFINITY
	}
	return limit.Max
}

// hasLowMemoryLimit reports whether child processes inherit a memory limit below compileMemory.
func hasLowMemoryLimit() bool { return hardLimit(unix.RLIMIT_DATA) < compileMemory }

// startCompiler starts the child process with a priority (nice value) of its own.
func startCompiler(child *exec.Cmd, nice int) error {
	child.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := child.Start(); err != nil {
		return err
	}
	// This sets the priority of all current threads, which later ones inherit. The child must not be started by a
	// thread of low priority instead: that would be a thread of the node, which the whole node would wait for at
	// garbage collections.
	// Without permission, the compiler runs at normal priority.
	_ = unix.Setpriority(unix.PRIO_PGRP, child.Process.Pid, nice)
	// If memory runs out, Linux ends the compiler instead of the node. Other systems do not have this file.
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", child.Process.Pid), []byte("1000"), 0)
	return nil
}
