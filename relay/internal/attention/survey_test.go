package attention

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

// A change of a disabled webhook doesn't move the time since when it has been disabled. Older releases didn't store it.
func TestDisabledWebhookIsAProblemSinceItWasDisabled(t *testing.T) {
	r := newJudge(t)
	for disabledAt, since := range map[int64]int64{1_700_000_000: 1_700_000_000_000, 0: 0} {
		w := webtest.NewWebhook()
		w.Ordinal = 7
		w.Store = 1
		w.DisabledReason = "gone"
		w.DisabledAt = disabledAt
		w.UpdatedAt = 1_800_000_000
		r.Registry.Put(w)
		all := r.Find(1)
		if len(all) != 1 {
			t.Fatalf("%d problems", len(all))
		}
		if p := all[0]; p.Since != since {
			t.Errorf("since %v, want %v", p.Since, since)
		}
	}
}

func TestProblemOfOneWebhookIsFoundOnlyByItsTenant(t *testing.T) {
	r := newJudge(t)
	for _, ordinal := range []uint32{7, 8} {
		w := webtest.NewWebhook()
		w.Ordinal = ordinal
		w.Store = 1
		w.DisabledReason = "gone"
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
	r.pacedAt.Store(uint32(7), now.Add(-relay.LateAfter).UnixMilli())
	r.pacedAt.Store(uint32(8), now.UnixMilli())

	r.Find(1)

	_, hasOld := r.pacedAt.Load(uint32(7))
	_, hasRecent := r.pacedAt.Load(uint32(8))
	if hasOld || !hasRecent {
		t.Errorf("it remembers the old one: %t, the recent one: %t", hasOld, hasRecent)
	}
}
