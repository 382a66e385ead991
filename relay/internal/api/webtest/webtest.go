// Package webtest has requests and stand-ins for the tests of single resources. Tests of routes use whole nodes.
package webtest

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// NewRequest returns a request to a node without data, whose clock stands still.
func NewRequest(t testing.TB) *web.Request {
	keyring, err := access.NewKeyring([32]byte{1})
	testcheck.NoError(t, err)

	node := &web.Node{
		Registry:   registry.New(),
		Types:      catalogue.New(),
		KeyStore:   access.NewKeyStore(),
		Keyring:    keyring,
		Partitions: Readers{},
		Retention:  func() time.Duration { return 7 * 24 * time.Hour },
		Now:        func() time.Time { return time.Unix(1_700_000_000, 0) },
		Random:     rand.NewChaCha8([32]byte{2}),
	}
	return &web.Request{RequestCtx: &fasthttp.RequestCtx{}, Node: node}
}

// NewWebhook returns a webhook of tenant 1 with default settings.
func NewWebhook() *relay.Webhook {
	return &relay.Webhook{
		Tenant:         1,
		ID:             "id",
		Active:         true,
		Signing:        []string{"v1"},
		TimeoutSeconds: relay.DefaultTimeoutSeconds,
		MaxRetries:     relay.DefaultMaxRetries,
		Retry:          relay.DefaultRetry,
		MaxInFlight:    relay.DefaultMaxInFlight,
		CreatedAt:      1,
		UpdatedAt:      1,
	}
}

// Readers implements query.Cluster with a reader for each partition. A nil reader is a partition that can't be read.
type Readers []state.Reader

// Run implements query.Cluster.
func (r Readers) Run(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
	results := query.Results[any]{Coverage: query.Coverage{Count: len(r)}}
	for i, reader := range r {
		switch {
		case scope.Partitions != nil && !slices.Contains(scope.Partitions, i):
		case reader == nil:
			results.Missing = append(results.Missing, i)
			results.Warnings = []relay.Warning{{Code: "partition_unavailable"}}
		default:
			value, err := q.Run(source{reader, i, ctx}, args)
			if err != nil {
				return results, err
			}
			results.Parts = append(results.Parts, query.Part[any]{Partition: i, Value: value})
		}
	}
	return results, nil
}

type source struct {
	state.Reader
	index int
	ctx   context.Context
}

func (s source) Index() int                   { return s.index }
func (s source) Registry() *registry.Registry { return registry.New() }
func (s source) Context() context.Context     { return s.ctx }

var nothing = query.DefineLoader("test.nothing", func(s query.Source, _ bool) (int, int, error) {
	return s.Index(), 0, nil
})

// List describes a web.PagedList whose rows have nothing to load.
type List[T any] struct {
	Read     func(reader state.Reader, before uint64, limit int) (rows []T, rest uint64, err error)
	Position func(row *T) (number uint64, at int64)
	Show     func(reader state.Reader, row *T) (any, error)
	RestAt   func(reader state.Reader, rest uint64) int64 // nil: the list is no search
}

// Respond responds to a request whose partitions are Readers.
func (l *List[T]) Respond(r *web.Request) error {
	readers := r.Node.Partitions.(Readers)
	list := web.PagedList[T, bool, int]{
		Read:     func(w web.Window) (query.Results[web.Rows[T]], error) { return l.read(readers, w) },
		Position: l.Position,
		Key:      func(*T) bool { return true },
		Loader:   nothing,
		Show:     func(row *T, partition int) (any, error) { return l.Show(readers[partition], row) },
		IsSearch: l.RestAt != nil,
	}
	return list.Respond(r)
}

func (l *List[T]) read(readers Readers, w web.Window) (results query.Results[web.Rows[T]], err error) {
	results.Count = len(readers)
	for i, reader := range readers {
		if reader == nil {
			results.Missing = append(results.Missing, i)
			results.Warnings = []relay.Warning{{Code: "partition_unavailable"}}
			continue
		}

		var page web.Rows[T]
		page.Rows, page.Rest, err = l.Read(reader, w.Before(i), w.Limit)
		if l.RestAt != nil {
			page.RestAt = l.RestAt(reader, page.Rest)
		}
		results.Parts = append(results.Parts, query.Part[web.Rows[T]]{Partition: i, Value: page})
	}
	return results, err
}

// Healthy implements the Counters, Receivers and Cluster of package attention for a cluster in which nothing waits.
type Healthy struct{}

func (Healthy) DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts { return nil }
func (Healthy) Streaks(relay.WebhookSet, []uint32) map[uint32]concern.Streaks   { return nil }
func (Healthy) OfWebhook(uint32) relay.DeliveryHealth                           { return relay.DeliveryHealth{} }
func (Healthy) Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth      { return nil }
func (Healthy) Obstacles(relay.WebhookSet) map[uint32][]relay.Obstacle          { return nil }
func (Healthy) Pauses() *relay.Pauses                                           { return nil }
