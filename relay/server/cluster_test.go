package server

import (
	"log/slog"
	"net"
	"strings"
	"testing"
)

// A node without --cluster-addr that joins others uses loopback if all nodes are on this machine. Otherwise it listens
// on all addresses, and needs certificates.
func TestClusterAddressOfJoiningNode(t *testing.T) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	outside := ""
	for _, a := range addresses {
		if ip := a.(*net.IPNet).IP; ip.IsGlobalUnicast() {
			outside = ip.String()
		}
	}
	if outside == "" {
		t.Skip("this machine has no address but loopback")
	}
	there := net.JoinHostPort(outside, "1")
	for _, c := range []struct {
		what, ca, addr, join   string
		listens, told, refused string
	}{
		{what: "alone"},
		{what: "on this machine", join: "localhost:1"},
		{what: "on this machine, with certificates", ca: "ca.pem", join: "127.0.0.1:1"},
		{what: "beyond it", ca: "ca.pem", join: there, listens: ":7070", told: net.JoinHostPort(outside, "7070")},
		{what: "beyond it, and it was told", ca: "ca.pem", addr: there, join: there, listens: there},
		{what: "beyond it, without certificates", addr: there, join: there, listens: there, refused: "edgerelay cluster init-ca"},
	} {
		s := Config{DataDir: t.TempDir(), clusterFlags: clusterFlags{ClusterCA: c.ca, ClusterAddr: c.addr}}
		if c.join != "" {
			s.Join = []string{c.join}
		}
		err := s.chooseAddresses(t.Context(), slog.New(slog.DiscardHandler))
		if s.ClusterAddr != c.listens || s.AdvertiseAddr != c.told || (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%s: listens on %q, tells %q, %v", c.what, s.ClusterAddr, s.AdvertiseAddr, err)
		}
	}
}
