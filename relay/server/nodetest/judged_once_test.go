package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// withTenPartitions runs a test on one node and on five.
func withTenPartitions(t *testing.T, test func(*testing.T, *tenPartitions), flags ...string) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	t.Parallel()
	for _, size := range []int{1, 5} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				c := &tenPartitions{t: t, size: size}
				if size == 1 {
					n := servertest.Start(t, flags...)
					c.Node = func(int) *servertest.Node { return n }
					c.Restart = func(...int) { n = n.Restart(flags...) }
				} else {
					cluster := servertest.StartCluster(t, size, flags...)
					c.Node = cluster.Node
					c.Restart = cluster.Restart
				}

				c.Node(0).Settled(t, min(size, 3))
				if r := c.Node(0).Ask(t, "POST", "/api/cluster/partitions", `{"partitions":10}`); r.Status >= 300 {
					t.Fatal(r.Raw)
				}
				c.Node(0).Settled(t, min(size, 3))
				c.Node(0).Balanced(t)
				test(t, c)
			})
		})
	}
}

type tenPartitions struct {
	Node    func(int) *servertest.Node
	Restart func(...int)

	t               *testing.T
	size, published int
}

// publish spreads events over the partitions, one after the other.
func (c *tenPartitions) publish(events int, eventType string) { c.publishText(events, eventType, "") }

func (c *tenPartitions) publishText(events int, eventType, text string) {
	for range events {
		c.published++
		event := fmt.Sprintf(`{"event":%q,"ordering_key":"k%d","data":{"text":%q}}`, eventType, c.published, text)
		c.Node(c.published%c.size).Must(c.t, 202, "POST", "/api/events", event)
		<-time.After(50 * time.Millisecond)
	}
}

func (c *tenPartitions) webhookHas(id, text string) bool {
	return strings.Contains(c.Node(0).Must(c.t, 200, "GET", "/api/webhooks/"+id, "").Raw, text)
}

func TestOutageEndsForAllPartitions(t *testing.T) {
	withTenPartitions(t, func(t *testing.T, c *tenPartitions) {
		var repaired atomic.Bool
		var accepted atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			if !repaired.Load() {
				return 404
			}
			accepted.Add(1)
			return 200
		})
		c.Node(0).Subscribe(t, rc.URL, `,"max_retries":1`)

		const failures = 10
		c.publish(failures, "order.created")
		<-time.After(6 * time.Minute) // probes are now minutes apart

		repaired.Store(true)
		c.publish(1, "order.created")
		<-time.After(35 * time.Second)
		if resent := accepted.Load() - 1; resent != failures {
			t.Errorf("%d deliveries were resent, want %d", resent, failures)
		}
	})
}

func TestFiveCrashesInAnyPartitionsQuarantineAPlugin(t *testing.T) {
	withTenPartitions(t, func(t *testing.T, c *tenPartitions) {
		// The plugin traps if its input has more than 255 bytes.
		c.Node(0).Push(t, "name=picky", servertest.Guest(0, 1, 0x20, 0, 0x41, 8, 0x76, 0x04, 0x40, 0, 0x0b))
		crash := func(events int) { c.publishText(events, "order.created", strings.Repeat("x", 256)) }

		url := servertest.Respond(t, 200, "")
		webhooks := map[string]string{}
		for _, onError := range []string{"retry", "drop", "deliver_original"} {
			webhooks[onError] = c.Node(0).Subscribe(t, url, `,"plugins":[{"name":"picky","on_error":"`+onError+`"}]`).ID
		}
		wantQuarantine := func(want bool) {
			t.Helper()
			<-time.After(time.Second) // after a release, the nodes take turns with one slot
			for onError, id := range webhooks {
				if got := c.webhookHas(id, `"quarantined":[{`); got != want {
					t.Fatalf("%s: quarantine is %v after %d events", onError, got, c.published)
				}
			}
		}

		for range 8 {
			crash(4)
			c.publish(1, "order.created")
		}
		for range 2 {
			crash(4)
			wantQuarantine(false)
			crash(1)
			wantQuarantine(true)

			for _, id := range webhooks {
				c.Node(0).Must(t, 200, "POST", "/api/webhooks/"+id+"/plugins/picky@1/release", "")
			}
		}
	})
}
