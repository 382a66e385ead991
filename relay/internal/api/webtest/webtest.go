// Package webtest has requests and stand-ins for the tests of single resources. Tests of routes use whole nodes.
package webtest

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

// NewRequest returns a request to a node without data, whose clock stands still.
func NewRequest(t testing.TB) *web.Request {
	keyring, err := access.NewKeyring([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}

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
		Store:          1,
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

// Readers implements web.Partitions with fixed readers.
type Readers []state.Reader

func (r Readers) ReadLinearizable(context.Context) ([]state.Reader, error) { return r, nil }

func (r Readers) ReadBestEffort(context.Context) ([]state.Reader, []relay.Warning, error) {
	return r, nil, nil
}

// Healthy implements problems.Counters, problems.Receivers and problems.Cluster for a cluster in which nothing waits.
type Healthy struct{}

func (Healthy) DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts { return nil }
func (Healthy) Streaks(relay.WebhookSet, []uint32) map[uint32]relay.Streaks     { return nil }
func (Healthy) OfWebhook(uint32) relay.DeliveryHealth                           { return relay.DeliveryHealth{} }
func (Healthy) Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth      { return nil }
func (Healthy) Obstacles(relay.WebhookSet) map[uint32][]relay.Obstacle          { return nil }
func (Healthy) Pauses() *relay.Pauses                                           { return nil }
