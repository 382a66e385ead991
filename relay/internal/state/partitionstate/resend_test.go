package partitionstate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// A resent event gets a new target, or becomes a replay of the webhook's failure.
func TestResentDeliveryCountsOnce(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 3, 9), r.event("b", 3), r.event("c"))
	r.record(2, r.outcome(1, 3, relay.Succeeded, 1), r.outcome(1, 9, relay.Dead, 3), r.outcome(2, 3, relay.Retrying, 1))
	send := func(webhook uint32, missing bool, sequences ...uint64) *Result {
		t.Helper()
		got := r.apply((&Resend{Stamp: r.stamp, Webhook: webhook, Revision: 2, Missing: missing, Sequences: sequences}).Encode())
		r.check()
		return got
	}
	if got := send(3, true, 1, 2, 3); len(got.Resent) != 1 || len(got.Timers) != 1 || got.Timers[0].Sequence != 3 {
		t.Fatalf("missed by 3: %+v", got)
	}
	if got := send(3, false, 1, 2, 3, 99); len(got.Resent) != 1 || got.Timers[0].Sequence != 1 {
		t.Fatalf("again to 3: %+v", got)
	}
	if got := send(5, false, 1); len(got.Resent) != 1 {
		t.Fatalf("to a new target: %+v", got)
	}
	e, err := LoadHeader(r.rows, 1)
	if err != nil || !slices.Equal(e.Targets, []relay.Target{{Webhook: 3, Revision: 1}, {Webhook: 5, Revision: 2}, {Webhook: 9, Revision: 1}}) {
		t.Fatalf("targets %v, %v", e.Targets, err)
	}
	if c := r.stats(5); c[Counter{Kind: CountCreated}] != 1 || c[Counter{Kind: CountType, Type: "order.created"}] != 1 {
		t.Fatalf("statistics of a new target: %v", c)
	}
	if c := r.stats(3); c[Counter{Kind: CountCreated}] != 3 || c.Count(relay.Succeeded) != 0 {
		t.Fatalf("statistics of what is sent again: %v", c)
	}
	r.record(3, withRow(r.outcome(1, 3, relay.Dead, 3)), withRow(r.outcome(1, 5, relay.Succeeded, 1)))
	failure := r.failures(3)
	send(3, false, 1)
	r.record(3, withRow(r.outcome(1, 3, relay.Succeeded, 1)))
	send(3, false, 1)
	r.record(3, withRow(r.outcome(1, 3, relay.Dead, 3)))
	if l := r.failures(3); len(l) != 1 || l[0].ID != failure[0].ID || l[0].State != relay.Dead {
		t.Fatalf("a failure that was replayed dies elsewhere: %+v", l)
	}
	if got := r.accept(r.event("a", 3)).Accepted[0]; !got.Duplicate || got.Matched != 2 {
		t.Fatalf("published again: %+v", got)
	}
	r.check()
}

// A replay keeps its chain revision through retries and the backlog until it ends. The target of the event does not
// change.
func TestReplayKeepsItsChainRevision(t *testing.T) {
	for _, c := range []struct {
		name string
		send func(r *rig, failure string) []byte
		want uint32
	}{
		{"replay", func(r *rig, failure string) []byte {
			return (&Replay{Stamp: r.stamp, Webhook: 3, Failures: []string{failure}, Revision: 7}).Encode()
		}, 7},
		{"replay as accepted", func(r *rig, failure string) []byte {
			return (&Replay{Stamp: r.stamp, Webhook: 3, Failures: []string{failure}}).Encode()
		}, 0},
		{"resend", func(r *rig, _ string) []byte {
			return (&Resend{Stamp: r.stamp, Webhook: 3, Revision: 7, Sequences: []uint64{1}}).Encode()
		}, 7},
		{"resend as accepted", func(r *rig, _ string) []byte {
			return (&Resend{Stamp: r.stamp, Webhook: 3, Revision: 7, AsAccepted: true, Sequences: []uint64{1}}).Encode()
		}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t)
			r.accept(r.event("a", 3))
			r.record(1, r.outcome(1, 3, relay.Dead, 3))
			r.apply(c.send(r, r.failures(3)[0].ID))
			for _, next := range []relay.State{relay.Retrying, relay.Backlog, relay.Retrying} {
				if p, ok, err := LoadDeliveryRow(r.rows, 1, 3); err != nil || !ok || p.Revision != c.want {
					t.Fatalf("before %v: %+v, %v", next, p, err)
				}
				r.record(1, withRow(r.outcome(1, 3, next, 1)))
				if waiting, err := ReadBacklog(r.rows, 3, 0, 9); err != nil || len(waiting) > 0 && waiting[0] != (BacklogEntry{Sequence: 1, Attempts: 1, Revision: c.want}) {
					t.Fatalf("backlog %+v, %v", waiting, err)
				}
			}
			if e, err := LoadHeader(r.rows, 1); err != nil || e.Targets[0].Revision != 1 {
				t.Errorf("targets %v, %v", e.Targets, err)
			}
			r.record(1, withRow(r.outcome(1, 3, relay.Dead, 3)))
			if p, _, err := LoadDeliveryRow(r.rows, 1, 3); err != nil || p.Revision != 0 {
				t.Errorf("dead: %+v, %v", p, err)
			}
			r.check()
		})
	}
}

// If a plugin drops the event, the attempt is logged, but it does not count in the receiver's response times.
func TestFilteredDeliveryEndsWithoutARequest(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 3), r.event("b", 3))
	r.record(2, r.outcome(1, 3, relay.Filtered, 1), r.outcome(2, 3, relay.Dead, 1))
	r.apply((&Replay{Stamp: r.stamp, Webhook: 3, Failures: []string{r.failures(3)[0].ID}, Revision: 2}).Encode())
	r.record(2, withRow(r.outcome(2, 3, relay.Filtered, 1)))
	r.check()
	if f := r.failures(3); f[0].State != relay.Succeeded {
		t.Errorf("the replayed failure is %+v", f[0])
	}
	if c := r.stats(3); c.Count(relay.Filtered) != 2 || c.Count(relay.Dead) != 0 || c[Counter{Kind: CountAttempts}] != 1 {
		t.Errorf("statistics %v", c)
	}
	logged := 0
	if err := Attempts(r.rows, 3, 0, 0, func(a *relay.Attempt) bool { logged++; return a.Attempt == 1 }); err != nil || logged != 3 {
		t.Errorf("%d attempts in the log, %v", logged, err)
	}
}
