package counts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// LongestDelay returns the longest delay of the webhooks that have pending deliveries.
func (c *Counts) LongestDelay() (longest time.Duration) {
	for webhook, n := range c.deliveries.byWebhook(relay.AllWebhooks) {
		if n.Pending > 0 {
			longest = max(longest, c.opt.Registry.Webhook(webhook).Delay())
		}
	}
	return longest
}

// maxBacklogsRead limits the work of oldestDue. FindLate has a recent age of the other backlogs, and they are younger.
const maxBacklogsRead = 32

// oldestDue is OldestPending for a partition with delays, in which the oldest event may not have the longest wait.
func (c *Counts) oldestDue(r state.Reader) (at int64, err error) {
	counts := c.deliveries.byWebhook(relay.AllWebhooks)
	maps.DeleteFunc(counts, func(_ uint32, n relay.DeliveryCounts) bool { return n.Pending == 0 })

	now := c.opt.Now().UnixMilli()
	ages := c.backlogAges()
	webhooks := slices.SortedFunc(maps.Keys(counts), func(a, b uint32) int {
		return cmp.Compare(cmp.Or(ages[a].since, now), cmp.Or(ages[b].since, now))
	})

	for _, webhook := range webhooks[:min(len(webhooks), maxBacklogsRead)] {
		oldest, err := partitionstate.SummarizePending(r, webhook)
		if err != nil {
			return 0, err
		}
		at = relay.Earliest(at, oldest.DueSince(c.opt.Registry.Webhook(webhook), now))
	}
	return at, nil
}
