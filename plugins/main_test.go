package plugins

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/plugins/compiletest"
	"github.com/omnisales/edgerelay/plugins/examples"
	"github.com/omnisales/edgerelay/relay"
)

// The test binary also runs as the compile process.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "compile-plugin":
			os.Exit(CompileChild())
		case "test-compile-once":
			os.Exit(compiletest.Once(CompileChild))
		case "test-killed": // for example by its limit of CPU time
			self, _ := os.FindProcess(os.Getpid())
			_ = self.Kill()
			time.Sleep(time.Minute) // the signal may arrive after Kill has returned
		case "test-threads":
			panic("failed to create new OS thread")
		case "test-failed":
			panic("oh")
		}
	}
	os.Exit(m.Run())
}

// testHost is a host with the modules that it can fetch.
type testHost struct {
	*Host
	tb      testing.TB
	mu      sync.Mutex
	modules map[string][]byte
}

// openHost opens a host. In tests, its clock advances by a nanosecond whenever it is read, so that modules end by their
// fuel, not by the time that they take on a slow machine.
func openHost(tb testing.TB, change ...func(*Options)) *testHost {
	tb.Helper()
	th := &testHost{tb: tb, modules: map[string][]byte{}}
	command := []string{os.Args[0], "test-compile-once"}
	if machineCodeError() != nil { // the shared results are machine code
		command[1] = "compile-plugin"
	}

	o := Options{Dir: tb.TempDir(), Compile: command, NoDeliveries: true, Module: func(sha string) ([]byte, error) {
		th.mu.Lock()
		defer th.mu.Unlock()
		if m := th.modules[sha]; m != nil {
			return m, nil
		}
		return nil, fmt.Errorf("no module %s", sha)
	}}
	if _, measured := tb.(*testing.B); !measured {
		var readings atomic.Int64
		o.Now = func() time.Time { return time.Unix(0, readings.Add(1)) }
	}
	for _, f := range change {
		f(&o)
	}
	var err error
	if th.Host, err = Open(o); err != nil {
		tb.Fatal(err)
	}
	th.compiler.wall *= 10 // other tests run at the same time
	th.compiler.patience = th.compiler.wall
	tb.Cleanup(th.Close)
	return th
}

// add uploads a module for tenant 1 and returns a chain entry for it.
func (th *testHost) add(name string, module []byte, config string) relay.ResolvedPlugin {
	sha := th.store(module)
	l := relay.ResolvedPlugin{Plugin: &relay.Plugin{Tenant: 1, Name: name, Version: 1, SHA256: sha, Size: len(module)}, Use: relay.ChainEntry{Name: name, OnError: relay.OnErrorRetry}}
	l.Plugin.AttemptClock = true
	if config != "" {
		l.Use.Config = []byte(config)
	}
	return l
}

// store lets the host fetch a module, and returns its hash. Tests add large modules many times, and comparing them is
// quicker than hashing.
func (th *testHost) store(module []byte) (sha string) {
	th.mu.Lock()
	defer th.mu.Unlock()
	for sha, stored := range th.modules {
		if bytes.Equal(stored, module) {
			return sha
		}
	}

	sha = hashOf(module)
	th.modules[sha] = slices.Clone(module)
	return sha
}

// guest returns a module from testdata or from package examples.
func guest(tb testing.TB, name string) []byte {
	tb.Helper()
	switch name {
	case "set_field":
		return slices.Clone(examples.SetField)
	case "redact":
		return slices.Clone(examples.Redact)
	case "large_orders":
		return slices.Clone(examples.LargeOrders)
	case "set_field_go":
		return goGuest(tb, "../testdata/plugins/set_field")
	case "set_field_js":
		return transform(tb, "event.data.status = 'reviewed'")
	}
	module, err := os.ReadFile(filepath.Join("..", "testdata", "plugins", name+".wasm"))
	if err != nil {
		tb.Fatal(err)
	}
	return module
}

// built contains the compiled guests in Go, by their directories. They are too large for the repository.
var built = struct {
	sync.Mutex
	modules map[string][]byte
}{modules: map[string][]byte{}}

func goGuest(tb testing.TB, folder string) []byte {
	tb.Helper()
	built.Lock()
	defer built.Unlock()
	if module := built.modules[folder]; module != nil {
		return module
	}

	to := filepath.Join(tb.TempDir(), "guest.wasm")
	build := exec.CommandContext(tb.Context(), "go", "build", "-buildmode=c-shared", "-trimpath", "-ldflags=-s -w -buildid=", "-o", to, "./"+folder)
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("%v: %s", err, out)
	}
	module, err := os.ReadFile(to)
	if err != nil {
		tb.Fatal(err)
	}
	built.modules[folder] = module
	return module
}

// event returns an input whose body contains the given data.
func event(id, data string) *relay.ChainInput {
	in := &relay.ChainInput{StoreName: "default", WebhookID: "5b0c3c3e-0a44-4d43-9d43-6a3a0a5e3a11", WebhookName: "Orders", EventID: id,
		EventType: "order.created", CreatedAt: 1_763_980_200, Headers: [][2]string{{"X-Static", "s"}}}
	in.Body = (&relay.Event{ID: id, Type: in.EventType, CreatedAt: in.CreatedAt, Data: []byte(data)}).AppendBody(nil)
	return in
}
