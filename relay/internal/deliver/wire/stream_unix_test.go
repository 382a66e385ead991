//go:build unix

package wire_test

import (
	"errors"
	"io"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// A reset shows that the kernel has dropped what it had not delivered yet.
func TestClosedConnectionToABrokerSendsNothingMore(t *testing.T) {
	ended := make(chan error, 1)
	s := serve(t, func(p *peer) {
		p.say("x")
		_, err := io.Copy(io.Discard, p.r)
		ended <- err
	})

	host, _ := destination.ParseHost(s.addr, "", false)
	conn, failure := newClient(t, local()).Dial(&wire.Request{Target: host, Timeout: time.Minute})
	if failure != nil {
		t.Fatal(failure)
	}
	_, _ = conn.Read(make([]byte, 1))
	conn.Close()

	if err := <-ended; !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the broker's read ends with %v", err)
	}
}
