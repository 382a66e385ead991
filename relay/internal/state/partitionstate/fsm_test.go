package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestEventIDIsAcceptedOnce(t *testing.T) {
	r := newRig(t)
	first := r.accept(r.event("a", 7))
	again := r.accept(r.event("a", 7, 8)).Accepted[0]
	if !again.Duplicate || again.Conflict || again.Matched != 1 || again.Sequence != first.Accepted[0].Sequence {
		t.Errorf("the same event again: %+v", again)
	}
	other := r.event("a", 7)
	other.Digest[0] = 9
	if got := r.accept(other).Accepted[0]; !got.Conflict || got.Duplicate {
		t.Errorf("another event under the id: %+v", got)
	}
	keyed := r.event("a", 7)
	keyed.Event.OrderingKey = "cart-1"
	if got := r.accept(keyed).Accepted[0]; got.Duplicate || got.Conflict {
		t.Errorf("the id under an ordering key: %+v", got)
	}
	foreign := r.event("a", 9)
	foreign.Event.Tenant = 2
	if got := r.accept(foreign).Accepted[0]; got.Duplicate || got.Conflict {
		t.Errorf("the id in another store: %+v", got)
	}
	twice := r.accept(r.event("b", 7), r.event("b", 7)).Accepted
	if twice[0].Duplicate || !twice[1].Duplicate {
		t.Errorf("twice in one entry: %+v", twice)
	}
	if found, err := FindEvents(r.rows, 1, "a"); err != nil || len(found) != 2 || found[0] != 1 {
		t.Errorf("FindEvents = %v, %v: the one without a key comes first", found, err)
	}
}

func TestDeliveryIsRetriedFailsAndIsReplayed(t *testing.T) {
	r := newRig(t)
	s := r.accept(r.event("a", 7)).Accepted[0].Sequence
	r.record(0, r.outcome(s, 7, relay.Retrying, 1))
	if d := r.delivery(s, 7); d.State != relay.Retrying || d.Attempts != 1 || d.NextAt != r.stamp+1000 {
		t.Fatalf("after a failure: %+v", d)
	}
	due := RetryTimer{Due: r.stamp + 1000, Sequence: s, Webhook: 7}
	if timers, _, _ := Timers(r.rows, RetryTimer{}, r.stamp+1000, 10); len(timers) != 1 || timers[0] != due {
		t.Fatalf("timers %v", timers)
	}
	r.record(s, withRow(r.outcome(s, 7, relay.Dead, 2)))
	failures := r.failures(7)
	if len(failures) != 1 || failures[0].Attempts != 2 || failures[0].Error != "status_500" || failures[0].ID != relay.FailureID(1, "", "a", 7) {
		t.Fatalf("dead letters %+v", failures)
	}
	if timers, _, _ := Timers(r.rows, RetryTimer{}, r.stamp+9999, 10); len(timers) != 0 {
		t.Fatalf("timers of the dead: %v", timers)
	}
	replay := &Replay{Stamp: r.stamp, Webhook: 7, Failures: []string{failures[0].ID, "fail_unknown", failures[0].ID}}
	if got := r.apply(replay.Encode()); len(got.Resent) != 1 || len(got.Timers) != 1 {
		t.Fatalf("replay: %+v", got)
	}
	wrong := &Replay{Stamp: r.stamp, Webhook: 8, Failures: []string{failures[0].ID}}
	if got := r.apply(wrong.Encode()); len(got.Resent) != 0 {
		t.Fatal("another webhook's failure was replayed")
	}
	r.record(s, withRow(r.outcome(s, 7, relay.Dead, 1)))
	if l := r.failures(7); len(l) != 1 || l[0].State != relay.Dead || l[0].ID != failures[0].ID {
		t.Fatalf("a replay that dies returns to its place: %+v", l)
	}
	r.apply(replay.Encode())
	r.record(s, withRow(r.outcome(s, 7, relay.Succeeded, 1)))
	if d := r.delivery(s, 7); d.State != relay.Succeeded {
		t.Fatalf("after the replay: %+v", d)
	}
	if l := r.failures(7); l[0].State != relay.Succeeded {
		t.Fatalf("its failure: %+v", l)
	}
	c := r.stats(7)
	if c.Count(relay.Succeeded) != 1 || c.Count(relay.Dead) != 0 || c[Counter{Kind: CountAttempts}] != 4 || c[Counter{Kind: CountCreated}] != 1 {
		t.Fatalf("statistics %v", c)
	}
}

// An outcome has no effect if it comes from an earlier term, if its event is below the cursor, or if its row was
// deleted.
func TestOutcomesCountOnce(t *testing.T) {
	r := newRig(t)
	s := r.accept(r.event("a", 7, 8)).Accepted[0].Sequence
	stale := &RecordOutcomes{Stamp: r.stamp, Term: r.term + 1, Cursor: s, Outcomes: []*relay.Outcome{r.outcome(s, 7, relay.Succeeded, 1)}}
	if got := r.apply(stale.Encode()); len(got.Outcomes) != 0 || r.status().Cursor != 0 {
		t.Fatal("an outcome of another term took effect")
	}
	r.record(s, r.outcome(s, 7, relay.Succeeded, 1), r.outcome(s, 8, relay.Backlog, 0))
	if got := r.record(s, r.outcome(s, 7, relay.Dead, 1)); len(got.Outcomes) != 0 {
		t.Fatal("a fresh outcome below the cursor took effect")
	}
	r.record(s, withRow(r.outcome(s, 8, relay.Succeeded, 1)))
	if got := r.record(s, withRow(r.outcome(s, 8, relay.Dead, 2))); len(got.Outcomes) != 0 {
		t.Fatal("an outcome of a row that is gone took effect")
	}
	if n := r.stats(8)[Counter{Kind: CountAttempts}]; n != 1 {
		t.Fatalf("%d attempts counted", n)
	}
	if r.record(99); r.status().Cursor != s {
		t.Fatalf("the cursor passed the last event: %d", r.status().Cursor)
	}
}

func TestExpiredEventsAreDeleted(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("delivered", 7), r.event("dead", 7), r.event("pending", 7), r.event("young", 7))
	r.record(4, r.outcome(1, 7, relay.Succeeded, 1), r.outcome(2, 7, relay.Dead, 3), r.outcome(3, 7, relay.Retrying, 1), r.outcome(4, 7, relay.Succeeded, 1))
	r.stamp += 8 * dayMS
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 3, FailedBefore: r.stamp - 9*dayMS}).Encode())
	for id, want := range map[string]int{"delivered": 0, "dead": 1, "pending": 1, "young": 1} {
		if found, _ := FindEvents(r.rows, 1, id); len(found) != want {
			t.Errorf("%s: %d events stay, want %d", id, len(found), want)
		}
	}
	if d := r.delivery(3, 7); d.State != relay.Dead {
		t.Fatalf("what was held past the retention is %v, not a dead letter", d.State)
	}
	failures := r.failures(7)
	if len(failures) != 2 || failures[0].EventID != "pending" || failures[0].Error != expiredError {
		t.Fatalf("dead letters %+v", failures)
	}
	if e, err := LoadEvent(r.rows, 3); err != nil || e.Data == nil {
		t.Fatal("a dead letter without its body cannot be replayed")
	}
	// Later both failures are old. Deleting them makes their events deletable too.
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 3, FailedBefore: r.stamp + 1}).Encode())
	if l := r.failures(7); len(l) != 0 {
		t.Fatalf("old dead letters stay: %+v", l)
	}
	for s := uint64(1); s <= 3; s++ {
		if e, _ := LoadHeader(r.rows, s); e != nil {
			t.Errorf("event %d stays", s)
		}
	}
	if got := r.accept(r.event("delivered", 7)).Accepted[0]; got.Duplicate {
		t.Error("an id is remembered past the retention")
	}
}

func TestReplayedFailuresExpireWithTheirEvent(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 7), r.event("b", 7))
	r.record(2, r.outcome(1, 7, relay.Dead, 3), r.outcome(2, 7, relay.Dead, 3))
	r.apply((&Replay{Stamp: r.stamp, Webhook: 7, Failures: []string{r.failures(7)[1].ID}}).Encode())
	r.record(2, withRow(r.outcome(1, 7, relay.Succeeded, 1)))
	if l := r.failures(7); len(l) != 2 || l[1].State != relay.Succeeded {
		t.Fatalf("failures %+v", l)
	}
	r.stamp += 8 * dayMS
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 2, FailedBefore: r.stamp - 9*dayMS}).Encode())
	if l := r.failures(7); len(l) != 1 || l[0].EventID != "b" {
		t.Errorf("failures %+v, want b's", l)
	}
	r.check()
}

func TestEvictionKeepsDataOfPendingDeliveries(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 7), r.event("b", 7), r.event("c", 7), r.event("open", 7))
	full := r.outcome(1, 7, relay.Succeeded, 1)
	full.Details = []byte("{}")
	r.record(3, full, r.outcome(2, 7, relay.Dead, 3), r.outcome(3, 7, relay.Succeeded, 1))
	r.apply((&Evict{Stamp: r.stamp, Details: 99, Bodies: 99}).Encode())
	for s, want := range map[uint64]bool{1: false, 2: true, 3: false, 4: true} {
		e, err := LoadEvent(r.rows, s)
		if err != nil || e == nil {
			t.Fatalf("event %d is gone: %v", s, err)
		}
		if (e.Data != nil) != want {
			t.Errorf("event %d has its body: %v, want %v", s, e.Data != nil, want)
		}
	}
	if v, _ := LoadDetails(r.rows, 1); v != nil {
		t.Error("the details stay")
	}
	if got := r.accept(r.event("a", 7)).Accepted[0]; !got.Duplicate {
		t.Error("an id was forgotten")
	}
}

// Evicting failures also deletes the data that was kept for them. Pending deliveries stay.
func TestFailuresAreEvictedLast(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("dead", 7), r.event("half", 7, 8), r.event("pending", 7))
	r.record(3, r.outcome(1, 7, relay.Dead, 3), r.outcome(2, 7, relay.Dead, 3), r.outcome(2, 8, relay.Backlog, 0), r.outcome(3, 7, relay.Retrying, 1))
	r.apply((&Evict{Stamp: r.stamp, Details: 99, Bodies: 99}).Encode())
	r.apply((&EvictFailures{Stamp: r.stamp, From: 1, To: 99}).Encode())
	for s, want := range map[uint64]bool{1: false, 2: true, 3: true} {
		e, err := LoadEvent(r.rows, s)
		if err != nil || e == nil || (e.Data != nil) != want {
			t.Errorf("event %d: %+v, %v; want its body: %v", s, e, err, want)
		}
	}
	if l := r.failures(7); len(l) != 0 {
		t.Errorf("failures %+v", l)
	}
	if d := r.delivery(1, 7); d.State != relay.Dead {
		t.Errorf("the delivery is %v, not dead", d.State)
	}
	r.check()
}

func TestDeletedWebhookLosesItsFailures(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a", 7, 8))
	r.record(1, r.outcome(1, 7, relay.Dead, 3), r.outcome(1, 8, relay.Dead, 3))
	r.apply((&PurgeWebhook{Stamp: r.stamp, Webhook: 7}).Encode())
	if len(r.failures(7)) != 0 || len(r.failures(8)) != 1 {
		t.Fatalf("failures %v and %v", r.failures(7), r.failures(8))
	}
	r.check()
}

func TestUnknownCommandsStopTheReplica(t *testing.T) {
	r := newRig(t)
	unordered := (&Accept{Stamp: r.stamp, Events: []NewEvent{r.event("a", 8, 7)}}).Encode()
	for _, data := range [][]byte{nil, {1}, {2, kindAccept}, {1, 0}, {1, kindAccept, 0xff}, unordered} {
		if _, err := r.p.Apply(r.rows, 1, data); err == nil {
			t.Errorf("%x was applied", data)
		}
	}
}

// A new leader's clock may be behind.
func TestTimeNeverGoesBack(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a"))
	later := r.stamp
	r.stamp -= 3600_000
	if got := r.accept(r.event("b")); got.Time != later || got.Events[0].AcceptedAt != later {
		t.Fatalf("accepted at %d, after %d", got.Events[0].AcceptedAt, later)
	}
}
