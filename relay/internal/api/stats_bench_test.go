package api

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/cluster"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	benchWebhooks = 10_000
	benchTenants  = 5_001 // the default tenant has half of the webhooks, and the others one each
	benchEvents   = 1_000_000
	benchWeek     = 7 * 24 * time.Hour
)

func benchTenantOf(webhook uint32) uint32 { return 1 + webhook%2*(1+webhook/2%(benchTenants-1)) }

// BenchmarkStats measures GET /api/stats on one of six nodes, which holds only some of the four partitions. They have
// a week of events, each with a delivery.
func BenchmarkStats(b *testing.B) {
	attach := func(_ *replica.Options, _ *replica.Service, using *replica.Consumers) func() {
		using.Deliveries = noDeliveries{using.Deliveries}
		return func() {}
	}
	retention := func() time.Duration { return benchWeek + 24*time.Hour }
	replicatest.InRealTime(b, attach, func(opt *replica.Options) { opt.Retention = retention }, func(r *replicatest.Cluster) {
		r.AddNode("n4")
		r.AddNode("n5")
		n := r.AddNode("n6")
		placed := r.Placed()
		for partition := range placed {
			fillWeek(r, partition, benchEvents/len(placed))
		}
		b.Logf("replicas of the partitions: %v", placed)
		tenants := access.NewKeyStore()
		for i := uint32(2); i <= benchTenants; i++ {
			tenants.PutTenant(relay.Tenant{Ordinal: i, Name: fmt.Sprint("tenant-", i)})
		}
		for i := uint32(1); i <= benchWebhooks; i++ {
			w := webtest.NewWebhook()
			w.Ordinal = i
			w.Tenant = benchTenantOf(i)
			w.ID = fmt.Sprint(i)
			n.Registry.Put(w)
		}
		opt := bareOptions()
		opt.Lease = starting{}
		opt.Retention = retention
		opt.Registry = n.Registry
		opt.KeyStore = tenants
		opt.Partitions = n.Service.Events
		opt.Judge.Partitions = n.Service.Events
		opt.Judge.Receivers = n.Service.Health
		opt.Judge.Flows = n.Service.Flows
		opt.Judge.Cluster = notPaused{}
		opt.Judge.Registry = n.Registry
		opt.Judge.KeyStore = tenants
		opt.Cluster = notPaused{}
		s := New(opt)

		for _, query := range []string{"window=24h", "window=7d", "window=24h&all_tenants=true", "window=7d&all_tenants=true"} {
			b.Run(query, func(b *testing.B) { measureGet(b, s, "/api/stats?"+query) })
		}
	})
}

func measureGet(b *testing.B, s *Server, uri string) {
	var ctx fasthttp.RequestCtx
	ctx.Init(&fasthttp.Request{}, nil, nil)
	ctx.Request.SetRequestURI(uri)
	ctx.Request.Header.SetHost("localhost")
	var took []time.Duration
	for b.Loop() {
		ctx.Response.Reset()
		began := time.Now()
		if s.handle(&ctx); ctx.Response.StatusCode() != 200 {
			b.Fatalf("%s", &ctx.Response)
		}
		took = append(took, time.Since(began))
	}
	b.ReportMetric(slices.Max(took).Seconds()*1000, "slowest-ms")
	b.Logf("%.330s", ctx.Response.Body())
}

// fillWeek commits events and their outcomes, evenly over the last week. Attempts take from 5 ms to 5 s. One in
// 1,000 deliveries fails.
func fillWeek(r *replicatest.Cluster, partition, count int) {
	const perEntry = 100
	rng, types, start := rand.New(rand.NewPCG(uint64(partition), 0)), catalogue.AllBuiltIn(), time.Now().Add(-benchWeek)
	p := r.Nodes[r.LeaderOf(partition)].Service.Partitions.Started()[partition]
	propose := func(command []byte) *partitionstate.Result {
		result, err := p.Propose(r.Context(), command)
		if err != nil {
			r.Fatal(err)
		}
		return result
	}
	propose((&partitionstate.StartTotals{Stamp: start.UnixMilli()}).Encode())
	for first := 0; first < count; first += perEntry {
		stamp := start.Add(benchWeek / time.Duration(count) * time.Duration(first)).UnixMilli()
		accept, record := partitionstate.Accept{Stamp: stamp}, partitionstate.RecordOutcomes{Stamp: stamp, Term: p.Raft().Term()}
		for i := range perEntry {
			webhook := 1 + rng.Uint32N(benchWebhooks)
			e := replicatest.Event(fmt.Sprintf("evt_%07d", first+i), webhook)
			e.Event.Tenant, e.Event.Type = benchTenantOf(webhook), types[rng.IntN(len(types))].Name
			accept.Events = append(accept.Events, e)
		}
		for _, e := range propose(accept.Encode()).Events {
			o := &relay.Outcome{
				Sequence: e.Sequence, Webhook: e.Targets[0].Webhook, EventType: e.Type, AcceptedAt: stamp, StartedAt: stamp,
				State: relay.Succeeded, Attempt: 1, StatusCode: 200, DurationUS: int64(5000 * math.Pow(1000, rng.Float64())),
			}
			if rng.IntN(1000) == 0 {
				o.State, o.StatusCode, o.Error = relay.Dead, 500, "status_500"
			}
			record.Outcomes, record.Cursor = append(record.Outcomes, o), e.Sequence
		}
		propose(record.Encode())
	}
}

type notPaused struct{ cluster.Cluster }

func (notPaused) Pauses() *relay.Pauses { return &relay.Pauses{} }

// noDeliveries leaves the outcomes to the benchmark, which gives them times of the past.
type noDeliveries struct{ replica.Deliveries }

func (d noDeliveries) StartDispatcher(partitionstate.Leader, uint64) partitionstate.Dispatcher {
	return idle{}
}

type idle struct{ partitionstate.Dispatcher }

func (idle) Applied(*partitionstate.Result) {}
func (idle) StopForTransfer()               {}
func (idle) Stop()                          {}
