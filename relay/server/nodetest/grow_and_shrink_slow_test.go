//go:build slow

package nodetest_test

import (
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func TestLoad_OldSetsExpireAfterGrowingAndShrinking(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		// Attempts and statistics expire by whole days, so the old sets get their last ones just before midnight.
		const day = 24 * time.Hour
		midnight := time.Now().Truncate(day).Add(2 * day)
		<-time.After(time.Until(midnight) - 8*time.Minute)

		c := servertest.StartCluster(t, 3, "--retention", "1h")
		traffic := growAndShrinkTwice(t, c)
		if late := time.Since(midnight); late > 0 {
			t.Fatalf("growing and shrinking ended %v after midnight", late)
		}

		traffic.Start(5 * time.Second)
		<-time.After(time.Until(midnight.Add(time.Hour)))
		servertest.Eventually(t, "the old sets to expire", func() bool {
			closed := func(p client.Partition) bool { return p.State == "closed" }
			return !slices.ContainsFunc(c.Node(0).Cluster(t).Partitions, closed)
		})

		traffic.Wait(60)
		traffic.Finish()
		c.Node(0).Settled(t, 3)
	})
}
