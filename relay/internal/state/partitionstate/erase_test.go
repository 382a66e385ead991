package partitionstate

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// The state of the deliveries does not matter. Attempts in flight leave no data behind either.
func TestErasedEventKeepsOnlyItsIDAndTargets(t *testing.T) {
	r := newRig(t)
	n := r.event("a", 1, 2, 3, 4, 5)
	n.Event.Data = []byte(`{"secret":"marker"}`)
	r.accept(n, r.event("b", 1))
	echo := func(o *relay.Outcome) *relay.Outcome {
		o.Details = []byte(`{"b":"marker"}`)
		if o.Error != "" {
			o.StatusCode, o.Error = 0, "plugin: redact@3: marker: refused"
		}
		return o
	}
	r.record(0, echo(r.outcome(1, 1, relay.Succeeded, 1)), echo(r.outcome(1, 2, relay.Dead, 3)), echo(r.outcome(1, 3, relay.Retrying, 1)), r.outcome(1, 4, relay.Backlog, 0), echo(r.outcome(2, 1, relay.Succeeded, 1)))
	got := r.apply((&Erase{Stamp: r.stamp, Sequence: 1}).Encode())
	if got.Erased == nil || got.Erased.Event.ID != "a" || len(got.Erased.Spans) != 5 || len(got.Timers) != 2 {
		t.Fatalf("erased: %+v", got)
	}
	for _, timer := range got.Timers {
		if timer.Due != r.stamp {
			t.Errorf("what is pending is due at %d, not now", timer.Due)
		}
	}
	r.record(1, echo(r.outcome(1, 5, relay.Dead, 1)), withRow(echo(r.outcome(1, 3, relay.Succeeded, 2))), withRow(r.outcome(1, 4, relay.Backlog, 0)))
	for webhook, want := range map[uint32]relay.State{1: relay.Succeeded, 2: relay.Cancelled, 3: relay.Succeeded, 4: relay.Cancelled, 5: relay.Cancelled} {
		if d := r.delivery(1, webhook); d.State != want {
			t.Errorf("webhook %d: %v, want %v", webhook, d.State, want)
		}
		c := r.stats(webhook)
		if c[Counter{Kind: CountCreated}] != c.Count(relay.Succeeded)+c.Count(relay.Cancelled) || c.Count(relay.Dead) != 0 {
			t.Errorf("webhook %d: statistics %v", webhook, c)
		}
	}
	for k, v := range r.rows.Rows {
		if bytes.Contains(v, []byte("marker")) && !bytes.Equal([]byte(k), state.KeyByNumber(tableDetails, 5)) {
			t.Errorf("row %x holds %s", k, v)
		}
	}
	if v, err := LoadDetails(r.rows, 5); err != nil || v == nil {
		t.Errorf("another event's evidence: %s, %v", v, err)
	}
	if err := Attempts(r.rows, 2, 0, 0, func(a *relay.Attempt) bool {
		if a.Error != "plugin: redact@3" || a.Attempt != 3 || a.State != relay.Dead || a.HasDetails {
			t.Errorf("an attempt that a plugin refused: %+v", a)
		}
		return true
	}); err != nil {
		t.Fatal(err)
	}
	e, err := LoadEvent(r.rows, 1)
	if err != nil || e.Data != nil || e.ErasedAt != r.stamp {
		t.Errorf("the event: %+v, %v", e, err)
	}
	if again := r.accept(n).Accepted[0]; !again.Duplicate {
		t.Errorf("published again: %+v", again)
	}
	if got := r.apply((&Resend{Stamp: r.stamp, Webhook: 1, Sequences: []uint64{1}}).Encode()); len(got.Resent) != 0 || len(r.failures(2)) != 0 {
		t.Errorf("sent again: %+v; failures %v", got, r.failures(2))
	}
	// Readers of the change feed pass the event, whether its tenant is selected or not.
	for _, wanted := range []bool{true, false} {
		s := r.status()
		steps, reached, err := ReadFeed(r.rows, FeedPosition{}, s.FeedEnd(), 100, FeedFilter{Tenant: func(uint32) bool { return wanted }, Webhook: func(uint32) bool { return wanted }})
		if err != nil || reached != s.FeedEnd() || wanted && (len(steps) == 0 || steps[0].Event == nil || steps[0].Event.Data != nil || steps[0].Event.ErasedAt == 0) {
			t.Errorf("followed to %v: %+v, %v", reached, steps, err)
		}
	}
	// Erasing again returns the same spans, because a crash may have kept the values on disk.
	if again := r.apply((&Erase{Stamp: r.stamp + 5, Sequence: 1}).Encode()); len(again.Erased.Spans) != 5 || again.Erased.Event.ErasedAt != r.stamp || len(again.Outcomes) != 0 {
		t.Errorf("erased again: %+v", again.Erased)
	}
	if got := r.apply((&Erase{Stamp: r.stamp, Sequence: 99}).Encode()); got.Erased != nil {
		t.Errorf("erased an event that is not there: %+v", got.Erased)
	}
	r.check()
}

// A plugin's text in the failure of a replayed delivery may contain event data. The failure keeps its place in the
// queue.
func TestErasedEventLeavesNoFailureOfAReplayOnDisk(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 2))
	r.record(1, r.outcome(1, 2, relay.Dead, 3))
	if got := r.apply((&Replay{Stamp: r.stamp, Webhook: 2, Failures: []string{r.failures(2)[0].ID}}).Encode()); len(got.Resent) != 1 {
		t.Fatalf("replayed %+v", got)
	}
	again := withRow(r.outcome(1, 2, relay.Dead, 1))
	again.StatusCode = 0
	again.Error = "plugin: redact@3: marker"
	again.Details = []byte(`{}`)
	r.record(1, again)
	failure := r.failures(2)[0]
	if failure.Error != again.Error {
		t.Fatalf("the failure is %+v", failure)
	}
	got := r.apply((&Erase{Stamp: r.stamp, Sequence: 1}).Encode())
	key := state.KeyByWebhook(tableDead, 2, failure.QueueIndex)
	if !slices.ContainsFunc(got.Erased.Spans, func(span [2][]byte) bool {
		return bytes.Compare(span[0], key) <= 0 && bytes.Compare(key, span[1]) < 0
	}) {
		t.Errorf("%x stays on disk; removed are %x", key, got.Erased.Spans)
	}
	r.check()
}

// An erased event may expire before a dispatcher has cancelled its pending deliveries. They are then cancelled, counted
// and reported, and the event is deleted immediately.
func TestErasedEventExpiresWithPendingDeliveries(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 1, 2), r.event("b", 1))
	r.record(2, r.outcome(1, 1, relay.Backlog, 0), r.outcome(1, 2, relay.Succeeded, 1), r.outcome(2, 1, relay.Succeeded, 1))
	r.apply((&Erase{Stamp: r.stamp, Sequence: 1}).Encode())
	got := r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 1, FailedBefore: r.stamp}).Encode())
	if len(got.Outcomes) != 1 || got.Outcomes[0].Webhook != 1 || got.Outcomes[0].State != relay.Cancelled {
		t.Errorf("told: %+v", got.Outcomes)
	}
	if e, err := LoadHeader(r.rows, 1); err != nil || e != nil {
		t.Errorf("the event stays: %+v, %v", e, err)
	}
	if c := r.stats(1); c[Counter{Kind: CountCreated}] != 2 || c.Count(relay.Cancelled) != 1 || c.Count(relay.Succeeded) != 1 || len(r.failures(1)) != 0 {
		t.Errorf("statistics %v, failures %v", c, r.failures(1))
	}
	r.check()
}

// Rows of older releases, which name no webhook, are skipped.
func TestLatestDetailsAreFound(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 1, 900), r.event("b", 1))
	with := func(o *relay.Outcome) *relay.Outcome { o.Details = []byte("{}"); return o }
	r.record(0, with(r.outcome(1, 1, relay.Retrying, 1)), with(r.outcome(1, 900, relay.Filtered, 1)), with(r.outcome(2, 1, relay.Succeeded, 1)))
	r.record(2, withRow(with(r.outcome(1, 1, relay.Retrying, 2))))
	r.record(2, withRow(r.outcome(1, 1, relay.Succeeded, 3)))
	_ = r.rows.Set(keyDetailsIndex(1, 99), nil)
	if got, err := LatestDetails(r.rows, 1); err != nil || !maps.Equal(got, map[uint32]uint64{1: 4, 900: 2}) {
		t.Errorf("%v, %v", got, err)
	}
}
