// Package child starts this program again as child processes: nodes, clusters of nodes, and the parts of a benchmark.
package child

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// Process is another process of this program: a node with its own data, or a part of bench. Its address comes from
// the first log line that has the field "api".
type Process struct {
	URL  string
	Cmd  *exec.Cmd
	Done chan struct{} // closed when the process has ended
	Log  []byte        // the end of its log, to explain a failure; it changes until Done is closed
	err  error         // of the process, once Done is closed

	cpuGroup string // directory of the control group that LimitCPU created, or empty
}

// Start starts the program, and waits until it listens.
func Start(ctx context.Context, args ...string) (*Process, error) {
	return StartWith(ctx, (*exec.Cmd).Start, io.Discard, args...)
}

// StartWith does the same as Start, but starts the process with start, and copies its whole log to log.
func StartWith(ctx context.Context, start func(*exec.Cmd) error, log io.Writer, args ...string) (*Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &Process{Cmd: exec.Command(self, args...), Done: make(chan struct{})}
	stderr, err := c.Cmd.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := start(c.Cmd); err != nil {
		return nil, err
	}
	up := make(chan string, 1)
	go func() {
		defer close(c.Done)
		c.readLog(io.TeeReader(stderr, log), up)
		c.err = c.Cmd.Wait()
	}()
	select {
	case c.URL = <-up:
		return c, nil
	case <-c.Done:
		return nil, fmt.Errorf("%s ended before it listened: %v\n%s", args[0], c.err, c.Log)
	case <-ctx.Done():
		c.Kill()
		return nil, ctx.Err()
	}
}

// readLog keeps the end of the log, and sends the address that the process logs when it listens.
func (p *Process) readLog(r io.Reader, up chan<- string) {
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		var line struct{ API string }
		if json.Unmarshal(lines.Bytes(), &line) == nil && line.API != "" {
			select {
			case up <- line.API:
			default:
			}
		}
		p.Log = append(append(p.Log, lines.Bytes()...), '\n')
		p.Log = p.Log[max(0, len(p.Log)-8<<10):]
	}
}

// Stop asks the process to stop, and waits until it has ended. After 30 s it kills the process.
func (p *Process) Stop() {
	_ = p.Cmd.Process.Signal(syscall.SIGTERM) // fails if the process has already ended
	select {
	case <-p.Done:
	case <-time.After(30 * time.Second):
	}
	p.Kill()
}

// Kill ends the process without warning, and waits until it has ended.
func (p *Process) Kill() {
	_ = p.Cmd.Process.Kill()
	<-p.Done
	if p.cpuGroup != "" {
		_ = os.Remove(p.cpuGroup) // an empty group that stays behind does no harm
	}
}

// Client returns a client of a child process that is a node.
func (p *Process) Client() *client.Client {
	api, _ := client.New(client.Options{Server: p.URL, Retries: 4}) // the address is valid, because the node logged it
	return api
}
