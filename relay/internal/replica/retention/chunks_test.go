package retention_test

import (
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestEvictionBetweenHeldEventsTakesSmallSteps(t *testing.T) {
	longtest.Skip(t)
	const events, size = 1000, 16 << 10
	onePartition := func(opt *replica.Options) { opt.Partitions = 1 }

	for name, evict := range map[string]func(*retention.Keeper, *testing.T) error{
		"bodies": func(k *retention.Keeper, t *testing.T) error { return k.EvictBodies(t.Context()) },
		"events": func(k *retention.Keeper, t *testing.T) error { return k.EvictAll(t.Context()) },
	} {
		t.Run(name, func(t *testing.T) {
			withLimit(t, 2, onePartition, func(t *testing.T, l *limited) {
				l.publish("order.created", events, size)
				group := l.Service.Partitions.Started()[0].Raft()
				replicatest.Eventually(t, func() bool { // an eviction never passes the cursor
					status, err := partitionstate.LoadStatus(group.View())
					return err == nil && status.Cursor == events
				})

				before := group.AppliedIndex()
				l.check(evict(l.Service.Retention, t))
				if commands := group.AppliedIndex() - before; commands < 7 || commands > 20 {
					t.Errorf("%d commands have covered 16 MB, want about one for 2 MB", commands)
				}

				for sequence := uint64(1); sequence <= events; sequence++ {
					e := l.event(sequence)
					hasData := e != nil && len(e.Data) == size
					if held := sequence%2 == 0; hasData != held {
						t.Fatalf("event %d is held: %t, and has its data: %t", sequence, held, hasData)
					}
				}
			})
		})
	}
}
