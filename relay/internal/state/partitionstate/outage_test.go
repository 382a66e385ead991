package partitionstate

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// die adds failures of a webhook that all have the same error.
func (r *rig) die(webhook uint32, n, statusCode int, fault string) {
	events := make([]NewEvent, n)
	for i := range events {
		events[i] = r.event(fmt.Sprint(webhook, "-", r.status().Sequence, "-", i), webhook)
	}
	var outcomes []*relay.Outcome
	for _, a := range r.accept(events...).Accepted {
		o := r.outcome(a.Sequence, webhook, relay.Dead, 3)
		o.StatusCode, o.Error = statusCode, fault
		outcomes = append(outcomes, o)
	}
	r.record(r.status().Sequence, outcomes...)
}

func (r *rig) outage(webhook uint32) Outage {
	r.t.Helper()
	o, err := OutageOf(r.rows, webhook)
	if err != nil {
		r.t.Fatal(err)
	}
	return o
}

// The summary must equal that of a full scan, whichever failures were replayed.
func TestOutageSummarizesUnavailableReceivers(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	r := newRig(t)
	ends := []struct {
		code  int
		fault string
	}{{0, "connection_refused: nothing listens at the address"}, {503, "status_503"}, {500, "status_500"}, {0, "plugin: it broke"}}
	for range 60 {
		webhook, end := 1+rng.Uint32N(4), ends[rng.IntN(len(ends))]
		r.die(webhook, 1+rng.IntN(5), end.code, end.fault)
		r.stamp += rng.Int64N(3_600_000)
		if all := r.failures(webhook); rng.IntN(3) == 0 {
			r.apply((&Replay{Stamp: r.stamp, Webhook: webhook, Failures: []string{all[rng.IntN(len(all))].ID, all[0].ID}}).Encode())
		}
		for webhook := uint32(1); webhook <= 5; webhook++ {
			var want Outage
			for _, f := range r.failures(webhook) {
				if f.State == relay.Dead && (f.StatusCode == 503 || f.StatusCode == 0 && f.Error == ends[0].fault) {
					e, err := LoadHeader(r.rows, f.Sequence)
					if err != nil {
						t.Fatal(err)
					}
					want.Add(Outage{Deliveries: 1, Since: f.FailedAt, Until: f.FailedAt, ResendFrom: e.AcceptedAt})
				}
			}
			if got := r.outage(webhook); got != want {
				t.Fatalf("webhook %d: %+v, want %+v", webhook, got, want)
			}
		}
	}
}

// If there are more failures than one scan reads, the newest are counted, and the start comes from the oldest. When all
// are replayed, there is no outage.
func TestLongOutageIsReadInPart(t *testing.T) {
	r := newRig(t)
	began := r.stamp
	for range 3 {
		r.die(1, maxOutageRows/2, 0, "timeout: the time ran out")
		r.stamp += 1000
	}
	if o := r.outage(1); !o.More || o.Deliveries < maxOutageRows || o.Since != began || o.Until != r.stamp-1000 {
		t.Errorf("%+v, it began at %d", o, began)
	}
	replay := func(failures []relay.Failure) {
		c := &Replay{Stamp: r.stamp, Webhook: 1}
		for _, f := range failures {
			c.Failures = append(c.Failures, f.ID)
		}
		r.apply(c.Encode())
	}
	replay(r.failures(1))
	if o := r.outage(1); o != (Outage{}) {
		t.Errorf("after a replay of all: %+v", o)
	}
	r.die(1, 3, 502, "status_502")
	if o := r.outage(1); o.Deliveries != 3 || o.More || o.Since != r.stamp {
		t.Errorf("three new ones: %+v", o)
	}
}

func TestNextFailedFindsWebhooksWithDeadLetters(t *testing.T) {
	r := newRig(t)
	for _, webhook := range []uint32{3, 9} {
		r.die(webhook, 2, 500, "status_500")
	}
	for from, want := range map[uint32]uint32{0: 3, 3: 3, 4: 9, 10: 0} {
		if got, ok, err := NextFailed(r.rows, from); got != want || ok != (want != 0) || err != nil {
			t.Errorf("from %d: %d %v %v", from, got, ok, err)
		}
	}
}
