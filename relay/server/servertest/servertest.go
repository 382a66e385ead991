// Package servertest starts whole nodes in the process of a test, with their databases and the network in memory.
//
//	func TestMain(m *testing.M) { os.Exit(servertest.Main(m)) }
//
//	func TestDelivery(t *testing.T) {
//		servertest.Run(t, func(t *testing.T) {
//			n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
//			n.Subscribe(t, rc.URL, "")
//			n.Must(t, 202, "POST", "/api/events", servertest.Order)
//			rc.Wait(t, 1)
//		})
//	}
//
// Inside Run, time is virtual: it advances only when all goroutines wait, so timeouts cost nothing and a busy machine
// changes nothing. A goroutine that waits for a mutex or a real socket stops the clock. A test that needs those starts
// its nodes outside Run, in real time.
package servertest

import (
	"fmt"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/plugins/compiletest"
	"github.com/omnisales/edgerelay/relay/server/servertest/contract"
)

// Timeout is how long a test waits for an expected event. Only a failing test waits that long.
const Timeout = 2 * time.Minute

// Contract is the transport of http.DefaultClient. It checks requests and responses against the API description.
var Contract = &contract.Transport{}

// Main runs the tests of a package, and returns the exit code. All HTTP clients of the process use the network in
// memory.
func Main(m *testing.M) int {
	if len(os.Args) > 1 && os.Args[1] == "compile-plugin" { // the test binary is the compiler of its nodes too
		return compiletest.Once(plugins.CompileChild)
	}
	useMemoryNetwork()
	_ = new(fasthttp.ResponseHeader).Header() // starts fasthttp's clock, which never ends, outside of virtual time
	return MainWithTCP(m)
}

// MainWithTCP does the same as Main for a package whose nodes are processes. Its clients and receivers use TCP.
func MainWithTCP(m *testing.M) int {
	http.DefaultClient.Transport = Contract
	code := m.Run()
	for _, fault := range Contract.Faults() {
		fmt.Fprintln(os.Stderr, fault)
		code = 1
	}
	return code
}

// Run runs a test in virtual time, in parallel with others. It fails if a goroutine remains after the test.
func Run(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	t.Parallel()
	RunAlone(t, test)
}

// RunAlone does the same as Run for a test that changes the process, such as its environment.
func RunAlone(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	// Events expire by whole hours, so every run starts at the same minute. It is not ahead of the real clock.
	start := time.Now().Truncate(time.Hour).Add(-40 * time.Minute)
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(start))                 // virtual time begins in the year 2000
		t.Cleanup(func() { <-time.After(time.Minute) }) // fasthttp's idle workers end after some time
		test(t)
	})
}

// Eventually waits until ready returns true. The longer it has waited, the less often it asks.
func Eventually(t testing.TB, what string, ready func() bool) {
	t.Helper()
	for began := time.Now(); !ready(); <-time.After(min(max(time.Since(began)/10, 20*time.Millisecond), time.Second)) {
		if time.Since(began) > Timeout {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}
