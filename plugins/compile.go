package plugins

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
)

// Limits of a compilation.
const (
	compileWall      = 5 * time.Minute // a busy node may need it for a few seconds of CPU time
	compileCPU       = 60              // seconds; a plugin in Go takes six on a fast machine
	compileMemory    = 1 << 30         // bytes
	maxCompiledBytes = 512 << 20
)

// rejection is an error in the module itself, which any node would find. Its message is a sentence for the person who
// uploaded the module.
type rejection struct{ message string }

func (r *rejection) Error() string { return r.message }

// compiler runs the child processes that compile modules. They are separate because wazero's compiler cannot be
// interrupted, and a hostile module can make it use any amount of time and memory.
type compiler struct {
	command      []string
	noDeliveries bool          // no deliveries run here that need priority
	patience     time.Duration // how long a background compilation may take at the lowest priority
	wall         time.Duration
	slots        chan struct{} // limits the compilations that deliveries wait for
	log          *slog.Logger
	ctx          context.Context
	close        context.CancelFunc
}

func newCompiler(command []string) compiler {
	ctx, cancel := context.WithCancel(context.Background())
	cores := min(runtime.NumCPU(), runtime.GOMAXPROCS(0))

	return compiler{
		command:  command,
		patience: 10 * time.Second,
		wall:     compileWall,
		slots:    make(chan struct{}, max(1, cores/2)),
		log:      slog.New(slog.DiscardHandler),
		ctx:      ctx,
		close:    cancel,
	}
}

// compile compiles a module into dir, which must be empty. A background compilation needs no slot, because its caller
// has waited in a queue already. It starts at the lowest priority. If that is not enough on a busy node, it starts
// again at the priority of the others, because only root may raise the priority of a process.
func (c *compiler) compile(ctx context.Context, module []byte, dir string, background bool) error {
	if background {
		patience, cancel := context.WithTimeout(ctx, c.patience)
		defer cancel()
		err := c.runChild(patience, module, dir, 19)
		if err == nil || patience.Err() == nil || ctx.Err() != nil || c.ctx.Err() != nil {
			return err
		}
		if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
			return fmt.Errorf("compile plugin again: %w", err)
		}
		return c.runChild(ctx, module, dir, 5)
	}
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return errClosed
	}
	return c.runChild(ctx, module, dir, 5)
}

// runChild compiles a module in a child process, which receives only the module: no environment, no files, and an empty
// working directory.
func (c *compiler) runChild(ctx context.Context, module []byte, dir string, nice int) error {
	wall, cancel := context.WithTimeout(ctx, c.wall)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	child := exec.CommandContext(wall, c.command[0], c.command[1:]...)
	child.Env, child.Dir, child.Stdin = []string{}, dir, bytes.NewReader(module)
	report := &outputHead{}
	child.Stderr = report
	if c.noDeliveries {
		nice = 0
	}
	err := startCompiler(child, nice)
	if err == nil {
		err = child.Wait()
	}

	if err == nil {
		if len(report.text) > 0 {
			c.log.Warn("a plugin was compiled without some resource limits because the system refused them",
				"error", string(report.text))
		}
		return nil
	}

	outOfMemory := strings.Contains(string(report.text), "out of memory")

	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case c.ctx.Err() != nil:
		return errClosed
	case wall.Err() != nil: // it did not get enough CPU time
		return &relay.Error{Code: relay.CodeOverloaded, Message: fmt.Sprintf("this node is too busy: compiling the plugin took longer than %v", c.wall), RetryAfter: 10}
	case errors.Is(err, syscall.EAGAIN), strings.Contains(string(report.text), "failed to create new OS thread"), strings.Contains(string(report.text), "pthread_create failed"):
		return &relay.Error{Code: relay.CodeOverloaded, Message: "the plugin could not be compiled, because this node has reached its limit of threads (pids.max, TasksMax= or ulimit -u)", RetryAfter: 10}
	case !errors.As(err, &exit):
		return fmt.Errorf("start the compiler of plugins: %w", err)
	case exit.ExitCode() == childRefused:
		return &rejection{"the module does not compile: " + report.firstLine()}
	case exit.ExitCode() == childFailed:
		return errors.New("compile plugin: " + report.firstLine())
	case outOfMemory && hasLowMemoryLimit():
		return &relay.Error{
			Code: relay.CodeOverloaded,
			Message: "the plugin could not be compiled, because this node's memory limit is below 1 GiB " +
				"(LimitDATA= or ulimit -d)",
			RetryAfter: 10,
		}
	case outOfMemory:
		return &rejection{fmt.Sprintf("the module needs more than %d MiB of memory to compile; make its functions smaller", compileMemory>>20)}
	case exit.ExitCode() < 0 && exit.UserTime()+exit.SystemTime() < compileCPU*time.Second*9/10:
		return &relay.Error{Code: relay.CodeOverloaded, Message: "the plugin could not be compiled, because this node probably has too little memory; compiling may need up to 1 GiB", RetryAfter: 10}
	case exit.ExitCode() < 0:
		return &rejection{fmt.Sprintf("the module needs more than %d s of CPU time to compile; make its functions smaller", compileCPU)}
	}
	return &rejection{"the module does not compile, because the compiler failed: " + report.firstLine()}
}

// outputHead keeps the first 4 KiB of a child's output and drops the rest.
type outputHead struct{ text []byte }

func (t *outputHead) Write(p []byte) (int, error) {
	t.text = append(t.text, p[:min(len(p), 4<<10-len(t.text))]...)
	return len(p), nil
}

func (t *outputHead) firstLine() string {
	line, _, _ := strings.Cut(string(t.text), "\n")
	return printable([]byte(line))
}

// Exit codes of the child process.
const (
	childFailed  = 1
	childRefused = 3 // the module was rejected
)

// CompileChild is the main function of the child process. It limits its own process, reads a module from stdin and
// compiles it into the working directory. It returns the exit code. After a successful compilation, stderr names the
// limits that the system refused.
func CompileChild() int {
	refused := limitProcess()

	err := compileStdin()
	if err == nil {
		if refused != nil {
			fmt.Fprint(os.Stderr, refused)
		}
		return 0
	}

	fmt.Fprintln(os.Stderr, err)
	if _, ok := errors.AsType[*rejection](err); ok {
		return childRefused
	}
	return childFailed
}

func compileStdin() error {
	debug.SetMemoryLimit(compileMemory * 3 / 4)
	module, err := io.ReadAll(io.LimitReader(os.Stdin, int64(2*wasm.MaxLimits().ModuleBytes)))
	if err != nil {
		return err
	}

	if source, isTypeScript := bytes.CutPrefix(module, []byte(typeScriptMark)); isTypeScript {
		err = writeStripped(source)
	} else {
		err = compileTo(".", module)
	}

	var disk *fs.PathError
	if err == nil || errors.As(err, &disk) {
		return err
	}
	return &rejection{err.Error()}
}
