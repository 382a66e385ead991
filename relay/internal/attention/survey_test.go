package attention

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

func TestProblemOfOneWebhookIsFoundOnlyByItsTenant(t *testing.T) {
	r := newJudge(t)
	for _, ordinal := range []uint32{7, 8} {
		w := webtest.NewWebhook()
		w.Ordinal = ordinal
		w.Tenant = 1
		w.Quarantined = []relay.Quarantine{{Name: "mask", Version: 1}}
		r.Registry.Put(w)
	}
	if own := r.Find(1, 8); len(own) != 1 || own[0].Webhook.Ordinal != 8 {
		t.Errorf("its tenant finds %+v", own)
	}
	if other := r.Find(2, 8); len(other) != 0 {
		t.Errorf("another tenant finds %+v", other)
	}
}

// BenchmarkProblems reports how much longer it takes to find no problem among 10,000 healthy webhooks than among 100.
func BenchmarkProblems(b *testing.B) {
	find := func(healthy int) func() {
		r := newJudge(b)
		webhooks := r.Registry
		for i := range healthy {
			w := webtest.NewWebhook()
			w.Ordinal = uint32(i + 1)
			webhooks.Put(w)
		}
		return func() {
			if n := len(r.Find(1)); n != 0 {
				b.Fatal(n)
			}
		}
	}
	few, many := find(100), find(10_000)
	var fewTook, manyTook time.Duration
	for b.Loop() {
		began := time.Now()
		few()
		middle := time.Now()
		many()
		fewTook, manyTook = fewTook+middle.Sub(began), manyTook+time.Since(middle)
	}
	b.ReportMetric(float64(manyTook)/float64(fewTook), "times-slower")
}

// newJudge returns the judge of a healthy node.
func newJudge(t testing.TB) *Judge {
	r := webtest.NewRequest(t)
	return &Judge{
		Partitions: webtest.Healthy{},
		Receivers:  webtest.Healthy{},
		Cluster:    webtest.Healthy{},
		Registry:   r.Node.Registry,
		KeyStore:   r.Node.KeyStore,
		Now:        r.Node.Now,
	}
}

func TestPacedWebhookIsForgottenWhenItsExcuseEnds(t *testing.T) {
	r := newJudge(t)
	now := r.Now()
	r.pacedAt.Store(uint32(7), now.Add(-concern.LateAfter).UnixMilli())
	r.pacedAt.Store(uint32(8), now.UnixMilli())

	r.Find(1)

	_, hasOld := r.pacedAt.Load(uint32(7))
	_, hasRecent := r.pacedAt.Load(uint32(8))
	if hasOld || !hasRecent {
		t.Errorf("it remembers the old one: %t, the recent one: %t", hasOld, hasRecent)
	}
}
