package partitionstate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// An automatic job replays each failure of an outage once. A failure that comes after the job has begun is for the next
// one.
func TestAutomaticJobReplaysFailuresOfAnOutageOnce(t *testing.T) {
	const hook = 3
	r := newRig(t)
	job := uint64(0)
	fail := func(sequence uint64, outage bool) {
		o := r.outcome(sequence, hook, relay.Dead, 3)
		o.Outage = outage
		r.record(r.status().Cursor, o)
	}
	replay := func() (replayed []uint64) {
		job++
		r.apply((&AdvanceJob{Stamp: r.stamp, Job: job, Webhook: hook, Begin: true, Automatic: true}).Encode())
		row, err := LoadJobProgress(r.rows, job)
		if err != nil {
			t.Fatal(err)
		}
		replayed = r.failedEvents(hook, row.Bound, (*relay.Failure).AwaitsResend)
		r.apply((&AdvanceJob{Stamp: r.stamp, Job: job, Webhook: hook, To: 9, Sequences: replayed, End: true}).Encode())
		return replayed
	}
	expected := func() int {
		all, err := Recoveries(r.rows)
		if err != nil {
			t.Fatal(err)
		}
		return len(all)
	}

	r.accept(r.event("outage", hook), r.event("bad event", hook), r.event("late", hook))
	fail(1, true)
	fail(2, false)
	if expected() != 1 {
		t.Fatal("no recovery is expected after an outage")
	}
	if got := replay(); !slices.Equal(got, []uint64{1}) {
		t.Errorf("replayed %v, want only the failure of the outage", got)
	}
	if expected() != 0 {
		t.Error("the job has begun, but a recovery is still expected")
	}
	fail(3, true)
	again := r.outcome(1, hook, relay.Dead, 3)
	again.HadRow, again.Outage = true, true
	r.record(r.status().Cursor, again)
	if got := replay(); !slices.Equal(got, []uint64{3}) {
		t.Errorf("replayed %v, want only the failure that was not replayed before", got)
	}
	if expected() != 0 {
		t.Error("a recovery is expected although everything was replayed")
	}
}
