//go:build e2e

package main

import (
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// macOS refuses the compiler's memory limit. Here, the kernel refuses every limit.
func TestE2E_ScriptDeliversIfSetrlimitFails(t *testing.T) {
	t.Parallel()

	// A kernel that supports filters tries to read this one from the address 0.
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, 0); errno != unix.EFAULT {
		t.Skip("this kernel does not support seccomp filters:", errno)
	}

	var log strings.Builder
	node, err := child.StartWith(t.Context(), startWithoutSetrlimit, &log,
		"serve", "--data-dir", t.TempDir(), "--http-addr", "127.0.0.1:0", "--log-format", "json")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(node.Stop)

	api := apiOf(node)
	api.WaitReady(t)

	const script = "export default event => { event.data.marked = true }"
	api.Must(t, 201, "POST", "/api/plugins?name=mark", script, "Content-Type: text/javascript")

	receiver := servertest.Receive(t, servertest.OK)
	api.Subscribe(t, receiver.URL, `,"plugins":[{"name":"mark"}]`)
	api.PublishOrder(t)

	if body := string(receiver.Wait(t, 1)[0].Body); !strings.Contains(body, `"marked":true`) {
		t.Errorf("the script did not change the delivery: %s", body)
	}

	node.Stop()
	if !strings.Contains(log.String(), "RLIMIT_DATA: invalid argument") {
		t.Errorf("the log does not name the refused limit:\n%s", &log)
	}
}

// startWithoutSetrlimit starts a process that cannot set resource limits. Its children inherit this restriction.
func startWithoutSetrlimit(cmd *exec.Cmd) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the restricted thread ends with the goroutine

		if err := refuseSetrlimit(); err != nil {
			started <- fmt.Errorf("install the seccomp filter: %w", err)
			return
		}
		started <- cmd.Start()
	}()

	return <-started
}

// refuseSetrlimit makes the kernel return EINVAL when this thread sets a resource limit. Go reads and sets limits with
// the system call prlimit64, whose third argument points to the new limit or is nil.
func refuseSetrlimit() error {
	const (
		load        = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		skipIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K // skips Jt instructions if equal, otherwise Jf

		// Offsets in struct seccomp_data.
		callNumber    = 0
		thirdArgument = 32
	)
	filter := []unix.SockFilter{
		{Code: load, K: callNumber},
		{Code: skipIfEqual, K: unix.SYS_PRLIMIT64, Jf: 5},
		{Code: load, K: thirdArgument},
		{Code: skipIfEqual, K: 0, Jf: 2},
		{Code: load, K: thirdArgument + 4},
		{Code: skipIfEqual, K: 0, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EINVAL)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}

	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}

	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(program)))
	if errno != 0 {
		return errno
	}
	return nil
}
