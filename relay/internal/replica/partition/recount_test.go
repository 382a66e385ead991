package partition_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestManyPendingDeliveriesAreCountedInTheBackground(t *testing.T) {
	s := replicatest.OpenService(t, vfs.NewMem())
	defer s.Close(t)
	w, err := s.Service.Changes.PutWebhook(t.Context(), &relay.Webhook{ID: "w", Tenant: 1, Events: []string{"*"}})
	if err != nil {
		t.Fatal(err)
	}

	const stored = 10_000
	events := make([]partitionstate.NewEvent, stored+1)
	for i := range events {
		events[i] = replicatest.Event(fmt.Sprint(strings.Repeat("e", 120), i), w.Ordinal)
	}

	p := s.Service.Partitions.Started()[0]
	replicatest.Eventually(t, p.Leads)
	err = p.WithoutDispatcher(func() error {
		s.Accept(t, events[:stored])
		inBackground, err := p.RestoredDuring(func() {
			s.Accept(t, events[stored:])
			if pending, _ := p.Load(); pending != stored+1 {
				t.Errorf("the partition has %d pending deliveries", pending)
			}
		})

		pending := s.Service.Events.DeliveryCounts(relay.AllWebhooks)[w.Ordinal].Pending
		if !inBackground || pending != stored+1 {
			t.Errorf("the webhook has %d pending deliveries; counted in the background: %t", pending, inBackground)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
