package server

import (
	"strings"
	"testing"
)

// A DNS server without a host or a valid port is refused at the start.
func TestDNSServerFlag(t *testing.T) {
	for server, valid := range map[string]bool{
		"127.0.0.1:53": true, "[::1]:5353": true, "dns.internal:53": true,
		"127.0.0.1": false, "127.0.0.1:": false, "127.0.0.1:x": false, "127.0.0.1:0": false, "127.0.0.1:99999": false, ":53": false, " 127.0.0.1:53": false,
	} {
		found := (&Config{DNSServer: []string{server}}).egressMistakes()
		if m := found[len(found)-1]; m.made == valid || !strings.HasPrefix(m.message, "--dns-server must be host:port,… such as 10.0.0.2:53") {
			t.Errorf("%q: %+v", server, m)
		}
	}
}
