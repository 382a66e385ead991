//go:build linux

package dbtest

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// nobody is the user and the group that run the servers for root, because PostgreSQL and PgBouncer refuse to run as root.
const nobody = 65534

// process is a server with its directory and its port.
type process struct {
	dir, host, port string
	args            []string
	stop            syscall.Signal // ends the server at once
	admin           *sql.DB
	cmd             *exec.Cmd
	done            chan struct{} // closed when cmd has ended
	log             bytes.Buffer  // changes until done is closed
}

func newProcess(t testing.TB, stop syscall.Signal) *process {
	t.Helper()
	address, err := child.FreeAddresses(1)
	testcheck.NoError(t, err)
	p := &process{stop: stop}
	p.host, p.port, _ = net.SplitHostPort(address[0])
	p.dir, err = os.MkdirTemp("", "dbtest") // other users cannot enter t.TempDir
	testcheck.NoError(t, err)
	t.Cleanup(func() {
		if p.done != nil {
			_ = p.cmd.Process.Signal(stop) // fails after Kill
			if <-p.done; t.Failed() {
				t.Logf("%s ended with %v, and its log with\n%s", p.args[0], p.cmd.ProcessState, p.log.Bytes()[max(0, p.log.Len()-4<<10):])
			}
		}
		testcheck.NoError(t, os.RemoveAll(p.dir))
	})
	if os.Geteuid() == 0 {
		testcheck.NoError(t, os.Chown(p.dir, nobody, nobody))
	}
	return p
}

// write creates a file in the server's directory, and returns its path.
func (p *process) write(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(p.dir, name)
	testcheck.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// command returns a command that ends with the test binary, even if that crashes.
func (p *process) command(t testing.TB, args []string) *exec.Cmd {
	t.Helper()
	for _, dir := range []string{"/usr/lib/postgresql/*/bin/", "/usr/sbin/", "/usr/bin/"} {
		if found, _ := filepath.Glob(dir + args[0]); found != nil {
			cmd := exec.Command(found[len(found)-1], args[1:]...)
			cmd.Dir, cmd.Env, cmd.SysProcAttr = p.dir, []string{"PATH=/usr/bin:/bin"}, &syscall.SysProcAttr{Pdeathsig: p.stop}
			if os.Geteuid() == 0 {
				cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
			}
			return cmd
		}
	}
	t.Fatalf("%s is not installed: run testdata/databases/install", args[0])
	return nil
}

func (p *process) run(t testing.TB, args ...string) {
	t.Helper()
	if out, err := p.command(t, args).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", args[0], err, out)
	}
}

// Start starts the server again after Kill, with the same port and data, and waits until it answers.
func (p *process) Start(t testing.TB) {
	t.Helper()
	cmd, done := p.command(t, p.args), make(chan struct{})
	cmd.Stdout, cmd.Stderr = &p.log, &p.log
	testcheck.NoError(t, cmd.Start())
	p.cmd, p.done = cmd, done
	go func() {
		defer close(done)
		_ = cmd.Wait() // it also waits for the children, because they have the pipe of the log open
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for {
		err := p.admin.PingContext(ctx)
		if err == nil {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
			continue
		case <-ctx.Done():
			p.Kill()
		case <-done:
		}
		t.Fatalf("%s did not start: %v", p.args[0], err)
	}
}

// Kill ends all processes of the server with SIGKILL, and waits until they have ended.
func (p *process) Kill() {
	// PostgreSQL's children have process groups of their own. A stopped parent starts no more of them.
	if p.cmd.Process.Signal(syscall.SIGSTOP) != nil {
		return
	}
	files, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, file := range files {
		if status, _ := os.ReadFile(file); bytes.Contains(status, fmt.Appendf(nil, "\nPPid:\t%d\n", p.cmd.Process.Pid)) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	_ = p.cmd.Process.Kill()
	<-p.done
}
