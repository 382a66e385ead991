//go:build !race

package wire_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// The race detector makes sync.Pool drop values, so this test is left out with it.
func TestReusedConnectionAllocatesNothing(t *testing.T) {
	s := serve(t, lean)
	c := newClient(t, local())
	req, resp := s.post(t), new(wire.Response)
	n := testing.AllocsPerRun(500, func() {
		if err := c.Do(req, resp); err != nil {
			t.Fatal(err)
		}
	})
	if n != 0 {
		t.Errorf("%v allocations per attempt", n)
	}
}
