package server

import (
	"strings"
	"testing"
)

func TestNameHasAnsweredWithAllAddressesOfOneFamily(t *testing.T) {
	for _, c := range []struct{ addresses, answered, want string }{
		{"[::1]:1 127.0.0.1:1", "127.0.0.1:1", ""},
		{"[::1]:1 127.0.0.1:1", "[::1]:1", ""},
		{"10.0.0.1:1 10.0.0.2:1", "10.0.0.1:1", "10.0.0.2:1"},
		{"10.0.0.1:1 10.0.0.2:1 [fd00::1]:1 [fd00::2]:1", "10.0.0.1:1 [fd00::1]:1", "10.0.0.2:1 [fd00::2]:1"},
		{"unknown-name:1", "10.0.0.1:1", "unknown-name:1"},
	} {
		got := unansweredOfName(strings.Fields(c.addresses), strings.Fields(c.answered))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestBootstrapExpectReplacesTheWaitForAllNodes(t *testing.T) {
	var c Config
	c.Join = []string{"127.0.0.1:1", "127.0.0.1:2"}
	if got := c.unanswered(t.Context(), c.Join[:1]); len(got) != 1 {
		t.Errorf("by default, the node waits for %s", got)
	}

	c.BootstrapExpect = 3
	if got := c.unanswered(t.Context(), c.Join[:1]); len(got) != 0 {
		t.Errorf("with --bootstrap-expect, the node waits for %s", got)
	}
}
