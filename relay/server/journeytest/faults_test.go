package journeytest_test

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// patient makes a webhook retry until the end of a journey.
const patient = `,"max_retries":50,"retry":{"initial_delay_ms":1000,"multiplier":1}`

// publishOrders publishes enough events through a node that each partition gets some, and returns their ids.
func publishOrders(t *testing.T, n *servertest.Node) []string {
	t.Helper()
	return n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(20, func(i int) string {
		return fmt.Sprintf(`,"id":"%s-%d"`, rand.Text(), i)
	})).IDs(t)
}

func TestAcceptedEventsSurviveTheLossOfTheirLeader(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		rc := newReceiver(t)
		rc.down.Store(true)
		c.Node(0).Subscribe(t, rc.URL, patient)
		c.Node(0).Balanced(t)
		leader := c.Node(0).Leader(t, 1)
		c.SetDelay(10 * time.Millisecond) // so an early 202 is ahead of the other nodes' disks

		before := publishOrders(t, c.Node(leader))
		c.Node(leader).LoseDisk()

		rc.down.Store(false)
		rc.awaitEvents(t, before...)
		rc.awaitEvents(t, publishOrders(t, c.Node((leader+1)%nodes))...)
	})
}

func TestLeaderWithoutAMajorityAcceptsNothing(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		c.Node(0).Balanced(t)
		leader := c.Node(0).Leader(t, 1)
		c.Node((leader + 1) % nodes).Freeze()
		c.Node((leader + 2) % nodes).Freeze()

		if r := c.Node(leader).Ask(t, "POST", "/api/events", servertest.Order); r.Status != 503 {
			t.Errorf("%d %s", r.Status, r.Raw)
		}
	})
}

func TestRestartOfAllNodesKeepsWebhooksSecretsAndRetries(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		rc := newReceiver(t)
		rc.down.Store(true)
		w := c.Node(0).Subscribe(t, rc.URL, patient)
		ids := publishOrders(t, c.Node(1))
		rc.Wait(t, 1)

		for i := range nodes {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		rc.down.Store(false)

		rc.awaitEvents(t, ids...)
		all := rc.Wait(t, len(ids))
		checkSignatures(t, all[len(all)-1], w.Secret)
	})
}
