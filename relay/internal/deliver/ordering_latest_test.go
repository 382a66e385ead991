package deliver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestImportGetsRowsOnlyWhenAKeyRepeats(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	for name, repeated := range map[string]int{"in memory": 12, "unread": 100} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { importAndRepeat(t, repeated) })
		})
	}
}

func importAndRepeat(t *testing.T, repeated int) {
	s := closedNode(t, vfs.NewMem())
	s.client = secondClient{}
	s.bounds = &bounds{events: 32, deliveries: 32, bytes: 1 << 20, laneParked: 8, idleLanes: 8}
	s.open()
	defer s.Close(t)

	w := s.subscribe("http://127.0.0.1:1000", func(w *relay.Webhook) {
		w.MaxInFlight = 1
		w.Ordered = true
		w.LatestOnly = &relay.LatestOnly{Events: []string{"product.updated"}}
	})
	update := func(n int) string { return s.publishOne(w, "product.updated", fmt.Sprint("sku", n)) }

	var ids []string
	for n := range 200 {
		ids = append(ids, update(n))
		synctest.Wait()
	}
	time.Sleep(3 * time.Second)
	groups, err := partitionstate.OrderingGroups(replicatest.Readers(s.Service.Partitions)[0], w.Ordinal)
	if err != nil || len(groups) > 0 {
		t.Fatalf("%d keys have rows: %v", len(groups), err)
	}

	newer := update(repeated)
	time.Sleep(300 * time.Second)
	s.wantState(ids[repeated], relay.Superseded)
	s.wantState(newer, relay.Succeeded)
}
