package routetest_test

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The flags of a node change the resource limits of plugins.
func TestPluginLimits(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		large := servertest.Guest(0, 0) + "\x00" + string(binary.AppendUvarint(nil, 9<<20)) + "\x00" + strings.Repeat("x", 9<<20-1) // a custom section, which has no effect
		wide := strings.Replace(servertest.Guest(0, 0), "\x05\x03\x01\x00\x01", "\x05\x04\x01\x00\xd8\x04", 1)                      // 600 pages, 37.5 MiB
		for _, c := range []struct {
			flags       []string
			large, wide int
			fuel        float64 // minimum that an endless module uses; on a busy machine the time limit may end it after a thousandth
		}{
			{nil, 413, 400, 1e9},
			{[]string{"--plugin-module-bytes", "10000000", "--plugin-memory-bytes", "67108864", "--plugin-fuel", "100000"}, 201, 201, 1e5},
		} {
			n := servertest.Start(t, c.flags...)
			if a := n.Push(t, "name=large", large); a.Status != c.large {
				t.Errorf("%v: 9 MiB: %d %s", c.flags, a.Status, a.Raw)
			}
			if a := n.Push(t, "name=wide", wide); a.Status != c.wide {
				t.Errorf("%v: 600 pages: %d %s", c.flags, a.Status, a.Raw)
			}
			n.Pushed(t, "probe", "probe")
			servertest.Eventually(t, "an endless module uses its fuel", func() bool {
				a := n.Must(t, 200, "POST", "/api/plugins/probe/test", `{"config":{"do":"spin"}}`).Object(t)
				if a["fuel"].(float64) > c.fuel {
					t.Errorf("%v: fuel %v, want %v", c.flags, a["fuel"], c.fuel)
				}
				return a["fuel"].(float64) >= c.fuel/1000
			})
		}
	})
}
