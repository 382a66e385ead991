package localproxy

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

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
