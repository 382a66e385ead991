package deliver

import (
	"fmt"
	"log/slog"
	"runtime"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// memoryPartition is a partition without rows. It passes outcomes to the benchmark, which commits them.
type memoryPartition struct {
	partitionstate.Leader
	outcomes chan *relay.Outcome
}

func (memoryPartition) Reader() state.Reader  { return noRows{} }
func (memoryPartition) HasPredecessors() bool { return false }
func (memoryPartition) HasLease() bool        { return true }
func (memoryPartition) WantedCursor() uint64  { return 0 }

func (memoryPartition) HeldByJob(_, _ uint32, _, _ uint64) bool { return false }
func (memoryPartition) Skips(uint32) bool                       { return false }

func (memoryPartition) SetPositions(*partitionstate.Positions) {}

func (memoryPartition) SetCursor(uint64)                 {}
func (p memoryPartition) RecordOutcome(o *relay.Outcome) { p.outcomes <- o }

func (memoryPartition) DownSince() (map[uint32]int64, error) { return nil, nil }

type noRows struct{}

func (noRows) Get([]byte) ([]byte, bool, error)                         { return nil, false, nil }
func (noRows) Scan(_, _ []byte, _ bool, _ func(k, v []byte) bool) error { return nil }

// withoutPlugins is a Registry whose webhooks have no plugins and never change.
type withoutPlugins struct{ webhookMap }

func (withoutPlugins) Chain(_, _ uint32) []relay.ResolvedPlugin { return nil }
func (withoutPlugins) Watch(func(uint32)) (stop func())         { return func() {} }

func (withoutPlugins) ChainAfter(_, earlier uint32) ([]relay.ResolvedPlugin, uint32, bool) {
	return nil, earlier, false
}

// yielding is a client without a network. Other goroutines run before it returns, as they do while a worker waits for a
// receiver.
type yielding struct{}

func (yielding) Do(_ *wire.Request, resp *wire.Response) *relay.AttemptError {
	runtime.Gosched()
	resp.Status = 200
	return nil
}

// BenchmarkDeliver measures what a delivery costs between the commit of its event and that of its outcome, without the
// network. 64 deliveries are pending at any time. With the lower limit, most of them wait in their webhook's queue.
func BenchmarkDeliver(b *testing.B) {
	const pending = 64
	for _, limit := range []int{256, 8} {
		b.Run(fmt.Sprintf("max_in_flight=%d", limit), func(b *testing.B) {
			settings := &relay.Settings{}
			webhook := &relay.Webhook{
				Tenant:         1,
				Ordinal:        1,
				ID:             "hook",
				URL:            "http://127.0.0.1:1000",
				Active:         true,
				TimeoutSeconds: 30,
				MaxRetries:     1,
				MaxInFlight:    limit,
				Secret:         sealed(secretA),
			}
			e := New(Options{
				Preparer: sender.Preparer{
					Keys:       plain{},
					FieldAAD:   func(uint32, string, string) []byte { return nil },
					Client:     yielding{},
					TenantName: func(uint32) string { return "default" },
					Settings:   func(uint32) *relay.Settings { return settings },
				},
				Registry:             withoutPlugins{webhookMap{webhooks: map[uint32]*relay.Webhook{1: webhook}}},
				Plugins:              script{},
				MaxInFlight:          1024,
				MaxPerHost:           512,
				DetailBytesPerSecond: 4096,
				Logger:               slog.New(slog.DiscardHandler),
				Now:                  time.Now,
				Abort:                func() {},
			})
			partition := memoryPartition{outcomes: make(chan *relay.Outcome, pending)}
			d := e.StartDispatcher(partition, 1)
			data := make([]byte, 500)
			sequence := uint64(0)
			b.ReportAllocs()
			for b.Loop() {
				var r partitionstate.Result
				if sequence >= pending {
					r.Outcomes = []*relay.Outcome{<-partition.outcomes}
				}
				sequence++
				r.Events = []*relay.Event{{
					Sequence: sequence,
					Tenant:   1,
					ID:       "evt_0123456789abcdef0123456789abcdef",
					Type:     "order.created",
					Targets:  []relay.Target{{Webhook: 1}},
					Data:     data,
				}}
				d.Applied(&r)
			}
			for range min(sequence, pending) {
				d.Applied(&partitionstate.Result{Outcomes: []*relay.Outcome{<-partition.outcomes}})
			}
			d.Stop()
			e.Close()
		})
	}
}
