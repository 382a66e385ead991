//go:build linux && e2e

package nettest

import (
	"bytes"
	"io"
	"os/exec"
	"testing"
	"time"
)

// twoHosts returns two hosts, a and b, and the address of an echo server on b.
func twoHosts(t *testing.T) (n *Network, a, b *Host, echo string) {
	n = New(1)
	hosts := []*Host{nil, nil}
	for i := range hosts {
		h, err := n.Host(byte(i + 1))
		if err != nil {
			t.Fatal(err)
		}
		hosts[i] = h
	}
	l, err := hosts[1].Listen(0)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.Copy(c, c)
			c.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-done
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	return n, hosts[0], hosts[1], l.Addr().String()
}

// Data arrives until the link is cut in either direction, and again after it is healed. The TCP connection survives.
func TestTorture_ConnectionSurvivesLinkFaults(t *testing.T) {
	n, a, b, address := twoHosts(t)
	c, err := a.DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	came := make(chan byte)
	go func() {
		one := make([]byte, 1)
		for {
			if _, err := c.Read(one); err != nil {
				close(came)
				return
			}
			came <- one[0]
		}
	}()
	send := func(b byte) {
		if _, err := c.Write([]byte{b}); err != nil {
			t.Fatal(err)
		}
	}
	for i, f := range []LinkFault{{}, {Cut: true}, {Loss: 1}, {Loss: 0.3, Delay: 5 * time.Millisecond}} {
		for _, link := range [][2]*Host{{a, b}, {b, a}} {
			n.Set(link[0], link[1], f)
			send(byte(i))
			if f.Loss == 1 || f.Cut {
				for lost := n.Lost(); n.Lost() < lost+2; { // TCP sends it again
					<-time.After(time.Millisecond)
				}
				select {
				case <-came:
					t.Errorf("%+v from %s: it came", f, link[0].Addr)
				default:
				}
				n.Heal()
			}
			if got := <-came; got != byte(i) {
				t.Errorf("%d came, not %d", got, i)
			}
			n.Heal()
		}
	}
}

// A process that was started on a host sees only that host's network.
func TestTorture_ProcessSeesOnlyItsHostsNetwork(t *testing.T) {
	_, _, b, _ := twoHosts(t)
	cmd := exec.Command("cat", "/proc/net/dev", "/proc/net/fib_trie")
	var out bytes.Buffer
	cmd.Stdout = &out
	if err := b.Start(cmd); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(out.Bytes(), []byte(b.Addr.String())) || bytes.Contains(out.Bytes(), []byte("eth0:")) {
		t.Errorf("not on %s alone:\n%s", b.Addr, &out)
	}
}
