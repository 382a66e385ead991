package plugins

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cluster/longtest"
)

func init() {
	if len(os.Args) > 2 && os.Args[1] == "test-mdwe" {
		withoutExecutableMemory(os.Args[2:])
		os.Exit(1)
	}
}

// withoutExecutableMemory runs the tests selected by args in a process that cannot create executable memory, as with
// systemd's MemoryDenyWriteExecute. It only returns if Linux does not support this setting.
func withoutExecutableMemory(args []string) {
	err := unix.Prctl(unix.PR_SET_MDWE, unix.PR_MDWE_REFUSE_EXEC_GAIN, 0, 0, 0)
	if errors.Is(err, unix.EINVAL) {
		fmt.Println("SKIP", err)
		return
	}

	if err == nil {
		err = unix.Exec(os.Args[0], append(os.Args[:1:1], args...), os.Environ())
	}
	fmt.Println(err)
}

func TestPluginsRunWithoutExecutableMemory(t *testing.T) {
	longtest.Skip(t)
	if machineCodeError() != nil {
		t.Skip("it is one of the tests that run so")
	}
	out, err := exec.Command(os.Args[0], "test-mdwe", "-test.v", "-test.run", "^"+strings.Join(interpretedTests, "$|^")).CombinedOutput()
	if strings.HasPrefix(string(out), "SKIP") {
		t.Skip("needs Linux 6.3: ", string(out))
	}
	if err != nil || !strings.Contains(string(out), "--- PASS: TestInterpreted") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestPluginsAreInterpretedWithoutSSE41(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("only AMD64 has SSE4.1")
	}

	test := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run", "^TestInterpreted$")
	test.Env = append(os.Environ(), "GODEBUG=cpu.sse41=off")

	out, err := test.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestInterpreted") {
		t.Errorf("%v\n%s", err, out)
	}
}

// interpretedTests are patterns of the tests that also run without executable memory.
var interpretedTests = []string{
	"TestInterpreted",
	"TestChainAppliesEachPluginInOrder$/^(retry|drop|deliver).*",
	"TestResultIsReusableWithoutWebhookData",
	"TestPluginsReplaceEarlierHeaders",
	"TestLogsAreLimited",
	"TestOutputIsTheSameOnEveryNode",
	"TestLargeMemoriesAreRestored",
	"TestConcurrentCallsShareInstances",
	"TestCacheIsUsedAfterARestart",
	"TestStackIsReleasedAfterADeepCall",
}

// TestInterpreted only runs in the processes that the tests above start.
func TestInterpreted(t *testing.T) {
	if machineCodeError() == nil {
		t.Skip("this process can run machine code")
	}
	h := openHost(t)
	if err := h.Prepare(t.Context(), h.add("echo", guest(t, "echo"), "").Plugin); err != nil {
		t.Error(err)
	}
}
