package attention

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Outages has the deliveries that webhooks have lost because their receivers were unavailable.
type Outages struct {
	ByWebhook map[uint32]partitionstate.Outage
	Unread    uint32          // the first webhook that some partition has not read; 0: all were read
	Warnings  []relay.Warning // about partitions that have not answered
}

// ReadOutages reads the outages of webhooks, whose ordinals must ascend. Each partition stops after limit outages.
func ReadOutages(c query.Cluster, webhooks []uint32, limit int) (Outages, error) {
	results, err := outagesQuery.All(context.Background(), c, outagesArgs{webhooks, limit})
	all := Outages{ByWebhook: map[uint32]partitionstate.Outage{}, Warnings: results.Warnings}
	for part := range results.Values {
		for webhook, outage := range part.ByWebhook {
			sum := all.ByWebhook[webhook]
			sum.Add(outage)
			all.ByWebhook[webhook] = sum
		}
		if part.Unread != 0 && (all.Unread == 0 || part.Unread < all.Unread) {
			all.Unread = part.Unread
		}
	}
	return all, err
}

const (
	// maxOutageCost limits the work of one request in a partition. The cursor continues after it. Skipping to the
	// tenant's next webhook costs 1, reading a dead-letter queue queueCost.
	maxOutageCost = 20_000
	queueCost     = 100
)

type outagesArgs struct {
	Webhooks []uint32 // ascending
	Limit    int
}

type outagesPart struct {
	ByWebhook map[uint32]partitionstate.Outage
	Unread    uint32 // the first webhook that was not read; 0: all were
}

var outagesQuery = query.Define("outages", func(s query.Source, args outagesArgs) (outagesPart, error) {
	part := outagesPart{ByWebhook: map[uint32]partitionstate.Outage{}}
	left := args.Webhooks
	for cost := 0; len(left) > 0; cost++ {
		webhook, ok, err := partitionstate.NextFailed(s, left[0])
		if err != nil || !ok {
			return part, err
		}

		i, wanted := slices.BinarySearch(left, webhook)
		left = left[i:]
		if len(left) > 0 && (len(part.ByWebhook) == args.Limit || cost >= maxOutageCost) {
			part.Unread = left[0]
			break
		}
		if !wanted {
			continue
		}

		outage, err := partitionstate.OutageOf(s, webhook)
		if err != nil {
			return part, err
		}
		if outage.Deliveries > 0 || outage.More {
			part.ByWebhook[webhook] = outage
		}
		cost += queueCost
		left = left[1:]
	}
	return part, nil
})
