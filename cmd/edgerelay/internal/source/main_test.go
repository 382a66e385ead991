package source

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/resulttest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// noNode is an address on which nothing listens.
const noNode = "http://127.0.0.1:1"

func TestMain(m *testing.M) {
	os.Unsetenv(dsnVariable)
	os.Setenv("GOMEMLIMIT", "off") // a reader's own limit would apply to the nodes in this process too
	os.Unsetenv("EDGERELAY_SERVER")
	os.Exit(servertest.Main(m))
}

// running is a command that runs in the background.
type running struct {
	cancel context.CancelFunc
	done   chan struct{}
	code   int // once done is closed

	mu     sync.Mutex
	output strings.Builder
}

// start runs `edgerelay source` with the address of a source, until the test ends.
func start(t *testing.T, server, dsn string, args ...string) *running {
	file := t.TempDir() + "/dsn"
	if err := os.WriteFile(file, []byte(dsn+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{cancel: cancel, done: make(chan struct{})}
	parser := kong.Must(&Command{}, cli.Vars, kong.Vars{"server": server})
	go func() {
		defer close(r.done)
		terminal := &cli.Terminal{Out: r, Err: r}
		r.code = cli.Report(r, cli.Execute(ctx, parser, nil, append(args, "--dsn-file", file), terminal, func(err error) error { return err }))
	}()
	t.Cleanup(func() {
		if r.stop(); t.Failed() {
			t.Logf("%v printed:\n%s", args, r)
		}
	})
	return r
}

func (r *running) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.output.Write(b)
}

func (r *running) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.output.String()
}

// wait waits until the command ends by itself.
func (r *running) wait(t *testing.T) resulttest.Result {
	t.Helper()
	servertest.Eventually(t, "the end of the command", func() bool {
		select {
		case <-r.done:
			return true
		default:
			return false
		}
	})
	return r.stop()
}

func (r *running) stop() resulttest.Result {
	r.cancel()
	<-r.done
	return resulttest.Result{Code: r.code, Out: r.String()}
}

func (r *running) waitFor(t *testing.T, text string) {
	t.Helper()
	servertest.Eventually(t, text, func() bool { return strings.Contains(r.String(), text) })
}
