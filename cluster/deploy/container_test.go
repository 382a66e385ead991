//go:build linux && e2e

// Package deploy tests the files that install edgerelay, with the image that image/build makes. Its tests need root,
// buildah and podman.
package deploy

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/nettest"
)

var image = flag.String("image", "edgerelay:latest", "`image` of the nodes")

// TestMain runs the tests in a mount namespace of their own if the machine has both versions of cgroups, because podman
// needs one.
func TestMain(m *testing.M) {
	flag.Parse()
	const hybrid = "/sys/fs/cgroup/unified"
	if _, err := os.Stat(hybrid); err == nil {
		args := append([]string{"unshare", "-m", "sh", "-ec", `mount -t cgroup2 cgroup2 /sys/fs/cgroup; exec "$@"`, "sh"}, os.Args...)
		path, err := exec.LookPath(args[0])
		if err == nil {
			err = unix.Exec(path, args, os.Environ())
		}
		panic(err)
	}
	os.Exit(m.Run())
}

// user owns the files of the nodes, as in the image and in the chart.
const user = 65532

// container is a running container of the image: without root, privileges or a writable root file system.
type container struct {
	name string
	host *nettest.Host
	cmd  *exec.Cmd
	log  clustertest.Log
	done chan struct{} // closed when it has ended
}

// start starts a container on a host. Options are those of podman run, args the arguments of edgerelay.
func start(t *testing.T, host *nettest.Host, name string, options, args []string) *container {
	t.Helper()
	command := append([]string{
		"run", "--rm", "--replace", "--name", name, "--cgroups=disabled", "--pids-limit=-1", "--ulimit=nofile=16384:16384",
		"--ulimit=nproc=4096:4096", "--network=host", "--no-hosts", "--pull=never", "--read-only", "--read-only-tmpfs=false",
		"--cap-drop=all", "--security-opt=no-new-privileges",
	}, options...)
	c := &container{name: name, host: host, done: make(chan struct{})}
	c.cmd = exec.Command("podman", append(append(command, *image), args...)...)
	c.cmd.Stdout, c.cmd.Stderr = &c.log, &c.log
	if err := host.Start(c.cmd); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(c.done)
		_ = c.cmd.Wait() // exitCode returns the result
	}()
	t.Cleanup(func() {
		_ = exec.Command("podman", "kill", name).Run() // it may have ended
		<-c.done
		if t.Failed() {
			t.Logf("%s at %s:\n%s", name, host.Addr, c.log.String())
		}
	})
	return c
}

// exitCode waits until the container has ended.
func (c *container) exitCode(t *testing.T) int {
	t.Helper()
	select {
	case <-c.done:
	case <-time.After(2 * time.Minute):
		t.Fatal(c.name, "did not end")
	}
	return c.cmd.ProcessState.ExitCode()
}

func (c *container) stop(t *testing.T) {
	t.Helper()
	if out, err := exec.Command("podman", "kill", "--signal=TERM", c.name).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if code := c.exitCode(t); code != 0 {
		t.Fatalf("%s ended with %d", c.name, code)
	}
}

// run runs a command of edgerelay in the container, and returns its output.
func (c *container) run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("podman", append([]string{"exec", c.name, "edgerelay"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("edgerelay %v: %v\n%s", args, err, out)
	}
	return string(out)
}

// ready waits until the nodes are ready.
func ready(t *testing.T, nodes ...*container) {
	t.Helper()
	for _, c := range nodes {
		client := &http.Client{Transport: &http.Transport{DialContext: c.host.DialContext, DisableKeepAlives: true}}
		eventually(t, c.name+" to become ready", func() error {
			select {
			case <-c.done:
				t.Fatal(c.name, "has ended")
			default:
			}
			answer, err := client.Get("http://" + c.host.Addr.String() + ":8080/readyz")
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				return errors.New(answer.Status)
			}
			return nil
		})
	}
}

// eventually waits until f returns nil.
func eventually(t *testing.T, what string, f func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	again := time.NewTicker(200 * time.Millisecond)
	defer again.Stop()
	for {
		err := f()
		if err == nil {
			return
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			t.Fatalf("waited for %s: %v", what, err)
		}
	}
}

func addHost(t *testing.T, network *nettest.Network, number byte) *nettest.Host {
	t.Helper()
	host, err := network.Host(number)
	if err != nil {
		t.Fatal(err)
	}
	return host
}

// podman runs a command of podman and returns its output.
func podman(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("podman", args...).Output()
	if err != nil {
		t.Fatalf("podman %v: %v", args, err)
	}
	return string(out)
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
