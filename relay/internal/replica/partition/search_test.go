package partition_test

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var searchEvents = flag.Int("search.events", 100_000, "events that BenchmarkSearch looks among")

// BenchmarkSearch reads the first page and one in the middle of each list of events, 50 per page, with their data, from
// disk. Webhook 1 gets every event, webhook 2 one of 100, webhook 3 one of 10,000. One of 1000 becomes a dead letter.
func BenchmarkSearch(b *testing.B) {
	dir := b.TempDir()
	if err := os.Chdir(dir); err != nil {
		b.Fatal(err)
	}
	replicatest.DeadEvery.Store(1000)
	defer replicatest.DeadEvery.Store(0)
	s := replicatest.OpenService(b, vfs.Default)
	defer s.Close(b)
	fillSearch(b, s)
	r := replicatest.Readers(s.Service.Partitions)[0]
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		b.Fatal(err)
	}
	index, err := s.Service.Partitions.Started()[0].Raft().DiskUsage([]byte{'k'}, []byte{'l'})
	if err != nil {
		b.Fatal(err)
	}
	b.Logf("%d events, %d bytes an event on disk, %.1f of them index", status.Sequence, uint64(s.Node.DiskUsage())/status.Sequence, float64(index)/float64(status.Sequence))
	middle, err := partitionstate.LoadHeader(r, status.Sequence/2)
	if err != nil {
		b.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		search partitionstate.Search
		status relay.State
	}{
		{"all", partitionstate.Search{}, relay.Pending}, {"type", partitionstate.Search{Type: "order.created"}, relay.Pending}, {"webhook 1:100", partitionstate.Search{Webhook: 2}, relay.Pending},
		{"webhook 1:10000", partitionstate.Search{Webhook: 3}, relay.Pending}, {"type and webhook", partitionstate.Search{Type: "order.updated", Webhook: 3}, relay.Pending},
		{"dead", partitionstate.Search{Open: true}, relay.Dead}, {"dead of webhook", partitionstate.Search{Open: true, Webhook: 3}, relay.Dead}, {"cancelled", partitionstate.Search{}, relay.Cancelled},
		{"until the middle", partitionstate.Search{Until: middle.AcceptedAt}, relay.Pending},
	} {
		c.search.Tenant, c.search.Budget = 1, 10_000
		if c.search.Until == 0 {
			c.search.Until = math.MaxInt64
		}
		for at, before := range map[string]uint64{"first": 0, "middle": status.Sequence / 2} {
			b.Run(c.name+"/"+at, func(b *testing.B) {
				n := 0
				for b.Loop() {
					n = page(b, r, &c.search, before, c.status)
				}
				b.ReportMetric(float64(n), "rows")
			})
		}
	}
}

func fillSearch(b *testing.B, s *replicatest.Instance) {
	types := catalogue.AllBuiltIn()
	for n := 0; n < *searchEvents; {
		batch := make([]partitionstate.NewEvent, 500)
		for i := range batch {
			targets := []uint32{1}
			if n%100 == 0 {
				targets = append(targets, 2)
			}
			if n%10_000 == 0 {
				targets = append(targets, 3)
			}
			batch[i] = replicatest.Event(fmt.Sprintf("evt_%032d", n), targets...)
			batch[i].Event.Type = types[n%len(types)].Name
			n++
		}
		if _, err := s.Enqueue(context.Background(), batch); err != nil {
			b.Fatal(err)
		}
	}
	replicatest.Eventually(b, func() bool {
		status, err := partitionstate.LoadStatus(replicatest.Readers(s.Service.Partitions)[0])
		return err == nil && status.Cursor == status.Sequence
	})
}

func page(b *testing.B, r state.Reader, q *partitionstate.Search, before uint64, status relay.State) (n int) {
	_, err := q.Run(r, before, func(e *relay.Event, ds []partitionstate.Delivery) bool {
		passes := status == relay.Pending
		for _, d := range ds {
			passes = passes || d.State == status
		}
		if passes {
			if _, err := partitionstate.LoadEvent(r, e.Sequence); err != nil {
				b.Fatal(err)
			}
			n++
		}
		return n < 50
	})
	if err != nil {
		b.Fatal(err)
	}
	return n
}
