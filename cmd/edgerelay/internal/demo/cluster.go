package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

const eventsPublished = 60

// killLeader kills a node that leads partitions while events are published through the other nodes, and counts the
// deliveries.
func (d *demo) killLeader(ctx context.Context) error {
	var now *client.Cluster
	victim := -1
	err := poll.Until(ctx, func() (found bool, err error) { // there is no leader during an election
		if now, err = d.api.GetCluster(ctx); err == nil {
			victim = d.cluster.Index(now.MetaLeader)
		}
		return victim >= 0, err
	})
	if err != nil {
		return fmt.Errorf("find the leader: %w", err)
	}
	fmt.Printf("\nKilling %s (leader of %d of %d raft groups) with kill -9 while events are published through the others\n",
		now.MetaLeader, now.Nodes[victim].Leaders, len(now.Partitions)+1)
	var through []*client.Client
	for i, n := range d.cluster.Nodes {
		if i != victim {
			through = append(through, n.Client())
		}
	}
	d.api = through[0]
	longest := time.Duration(0)
	for i := range eventsPublished {
		if i == eventsPublished/3 {
			d.cluster.Nodes[victim].Kill()
		}
		before := time.Now()
		if _, err := through[i%len(through)].Publish(ctx, client.NewEvent{Event: "order.shipped", Data: json.RawMessage(fmt.Sprintf(`{"order_id":"ord_%d"}`, i))}); err != nil {
			return fmt.Errorf("publish without %s: %w", now.MetaLeader, err)
		}
		longest = max(longest, time.Since(before))
	}
	fmt.Printf("  %d events accepted; the slowest took %.2f s, until there was a new leader\n", eventsPublished, longest.Seconds())
	return d.countDeliveries(ctx, victim)
}

// countDeliveries waits for every event, then restarts the killed node.
func (d *demo) countDeliveries(ctx context.Context, victim int) error {
	seen, before := map[string]bool{}, d.receiver.repeated
	for len(seen) < eventsPublished {
		h, err := d.receiver.next(ctx)
		if err != nil {
			return fmt.Errorf("wait for %d events, saw %d: %w", eventsPublished, len(seen), err)
		}
		d.expect(h.fault == nil, "%s: %v", h.hook, h.fault)
		seen[h.body] = true
	}
	fmt.Printf("  all %d delivered, %d duplicates\n", len(seen), d.receiver.repeated-before)
	if err := d.cluster.Start(ctx, victim); err != nil {
		return fmt.Errorf("start the node again: %w", err)
	}
	return poll.Until(ctx, func() (bool, error) {
		now, err := d.api.GetCluster(ctx)
		if err != nil || now.Nodes[victim].Status != "ready" {
			return false, err
		}
		fmt.Printf("  %s is back and has caught up\n", now.Nodes[victim].ID)
		return true, nil
	})
}
