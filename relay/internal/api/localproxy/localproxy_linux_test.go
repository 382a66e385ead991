package localproxy

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

// With this variable, the test program connects to an address, and stays until the connection ends.
const connectTo = "TEST_CONNECT_TO"

func TestMain(m *testing.M) {
	address := os.Getenv(connectTo)
	if address == "" {
		os.Exit(m.Run())
	}

	if c, err := net.Dial("tcp", address); err == nil {
		_, _ = io.Copy(io.Discard, c)
	}
}

func TestOnlyTheConnectionOfAProxyIsNamed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testcheck.NoError(t, err)
	defer listener.Close()
	self, err := os.Executable()
	testcheck.NoError(t, err)

	// The proxy still runs when the other program connects.
	var d Detector
	for _, c := range []struct{ program, want string }{{"haproxy", "haproxy"}, {"curl", ""}} {
		link := filepath.Join(t.TempDir(), c.program)
		testcheck.NoError(t, os.Symlink(self, link))
		client := exec.Command(link)
		client.Env = []string{connectTo + "=" + listener.Addr().String()}
		testcheck.NoError(t, client.Start())

		accepted, err := listener.Accept()
		testcheck.NoError(t, err)
		t.Cleanup(func() {
			accepted.Close()
			testcheck.NoError(t, client.Wait())
		})

		if got := d.Find(accepted); got != c.want {
			t.Errorf("the connection of %s comes from %q", c.program, got)
		}
	}
}

func TestProxyThatHasEndedIsNotNamed(t *testing.T) {
	self, err := os.Executable()
	testcheck.NoError(t, err)
	link := filepath.Join(t.TempDir(), "ended")
	testcheck.NoError(t, os.Symlink(self, link))

	ended := exec.Command(link)
	ended.Env = []string{connectTo + "=nowhere"}
	testcheck.NoError(t, ended.Start())
	defer func() { testcheck.NoError(t, ended.Wait()) }()

	// The process stays in the table until Wait.
	testcheck.NoError(t, unix.Waitid(unix.P_PID, ended.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, nil))
	process, err := procfs.NewProc(ended.Process.Pid)
	testcheck.NoError(t, err)

	if got := ownerOf(map[procfs.Proc]string{process: "socat"}, 1, uint64(os.Geteuid())); got != "" {
		t.Errorf("the connection comes from %q", got)
	}
}
