package partitionstate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// addFailures adds n failures of a webhook. Those of events with an even sequence failed last.
func (r *rig) addFailures(webhook uint32, n int) {
	var outcomes [2][]*relay.Outcome
	for i := range n {
		a := r.accept(r.event(fmt.Sprint(webhook, "-", i), webhook)).Accepted[0]
		outcomes[a.Sequence%2] = append(outcomes[a.Sequence%2], r.outcome(a.Sequence, webhook, relay.Dead, 3))
	}
	r.record(0, outcomes[1]...)
	r.stamp += 1000
	r.record(r.status().Sequence, outcomes[0]...)
}

// failedEvents returns the events of the open failures that match, ascending.
func (r *rig) failedEvents(webhook uint32, bound uint64, match func(*relay.Failure) bool) (sequences []uint64) {
	err := EachFailure(r.rows, []uint32{webhook}, bound, func(f *relay.Failure) {
		if f.Open() && match(f) {
			sequences = append(sequences, f.Sequence)
		}
	})
	if err != nil {
		r.t.Fatal(err)
	}

	slices.Sort(sequences)
	return sequences
}

func (r *rig) step(c AdvanceJob) *Result {
	r.t.Helper()
	c.Stamp = r.stamp
	return r.apply(c.Encode())
}

func (r *rig) jobStep(job uint64) JobProgressRow {
	r.t.Helper()
	s, err := LoadJobProgress(r.rows, job)
	if err != nil {
		r.t.Fatal(err)
	}
	if s == nil {
		return JobProgressRow{}
	}
	return *s
}

// The test goes through all commands of a job. A step has an effect only if it begins at the stored progress.
func TestJobStepCountsOnce(t *testing.T) {
	r := newRig(t)
	r.addFailures(7, 6)
	begun := JobProgressRow{Bound: 6, Last: 6}
	counted, half := begun, begun
	counted.Counted, counted.Count = true, 6
	half = counted
	half.Cursor, half.Due, half.Done, half.Replayed = 3, 99, 3, 3
	whole := half
	whole.Cursor, whole.Due, whole.Done, whole.Replayed, whole.Ended = 6, 0, 6, 5, true
	for _, c := range []struct {
		name     string
		do       AdvanceJob
		replayed int
		want     JobProgressRow
	}{
		{"a step before the job began", AdvanceJob{Job: 4, Webhook: 7, To: 3, Sequences: []uint64{1, 2, 3}}, 0, JobProgressRow{}},
		{"it begins", AdvanceJob{Job: 4, Webhook: 7, Begin: true}, 0, begun},
		{"again", AdvanceJob{Job: 4, Webhook: 7, Begin: true}, 0, begun},
		{"it is counted", AdvanceJob{Job: 4, Webhook: 7, Counted: true, Count: 6}, 0, counted},
		{"a step", AdvanceJob{Job: 4, Webhook: 7, To: 3, Due: 99, Sequences: []uint64{1, 2, 3}}, 3, half},
		{"the same step", AdvanceJob{Job: 4, Webhook: 7, To: 3, Due: 99, Sequences: []uint64{1, 2, 3}}, 0, half},
		{"a step from elsewhere", AdvanceJob{Job: 4, Webhook: 7, From: 4, To: 6, Sequences: []uint64{5, 6}}, 0, half},
		{"a letter goes by itself", AdvanceJob{Job: 4}, 0, half},
		{"the last step", AdvanceJob{Job: 4, Webhook: 7, From: 3, To: 6, End: true, Sequences: []uint64{4, 5, 6}}, 2, whole},
		{"a step after the end", AdvanceJob{Job: 4, Webhook: 7, From: 6, To: 9, Sequences: []uint64{7}}, 0, whole},
		{"it is forgotten", AdvanceJob{Job: 4, DeleteProgress: true}, 0, JobProgressRow{}},
		{"and does not begin again", AdvanceJob{Job: 4, Webhook: 7, Begin: true}, 0, JobProgressRow{}},
		{"nor does one before it", AdvanceJob{Job: 3, Webhook: 7, Begin: true}, 0, JobProgressRow{}},
	} {
		if c.name == "a letter goes by itself" {
			r.apply((&Replay{Stamp: r.stamp, Webhook: 7, Failures: []string{relay.FailureID(1, "", "7-4", 7)}}).Encode())
			continue
		}
		if got := r.step(c.do); len(got.Resent) != c.replayed || len(got.Timers) != c.replayed {
			t.Errorf("%s: %d replayed, want %d", c.name, len(got.Resent), c.replayed)
		}
		if got := r.jobStep(c.do.Job); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
		r.check()
	}
}

// Deliveries that failed after the start of the job are not replayed, so nothing is sent twice.
func TestJobIgnoresLaterFailures(t *testing.T) {
	r := newRig(t)
	r.addFailures(7, 2)
	r.step(AdvanceJob{Job: 1, Webhook: 7, Begin: true})
	r.addFailures(7, 2)
	if got := r.step(AdvanceJob{Job: 1, Webhook: 7, To: 4, Sequences: []uint64{1, 2, 3, 4}}); len(got.Resent) != 2 {
		t.Errorf("%d replayed, want the 2 of before", len(got.Resent))
	}
}

// Leaders stop at random points, and commands arrive late and twice. Each failure must still be replayed once, in the
// order of the events.
func TestJobSurvivesLeaderChanges(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := newRig(t)
	r.addFailures(7, 200)
	var sent []uint64
	var late []AdvanceJob
	for !r.jobStep(5).Ended {
		var todo []AdvanceJob
		if row := r.jobStep(5); row.Bound == 0 {
			todo = []AdvanceJob{{Job: 5, Webhook: 7, Begin: true}}
		} else {
			left := r.failedEvents(7, row.Bound, func(f *relay.Failure) bool { return f.Sequence > row.Cursor })
			left = left[:min(len(left), 1+rng.IntN(50))]
			for from := row.Cursor; len(left) > 0; { // the steps that this leader plans
				n := min(1+rng.IntN(9), len(left))
				todo = append(todo, AdvanceJob{Job: 5, Webhook: 7, From: from, To: left[n-1], Sequences: left[:n]})
				from, left = left[n-1], left[n:]
			}
			if len(todo) == 0 {
				todo = []AdvanceJob{{Job: 5, Webhook: 7, From: row.Cursor, To: row.Cursor, End: true}}
			}
		}
		todo = todo[:1+rng.IntN(len(todo))] // the steps that it completes
		for _, c := range todo {
			for _, timer := range r.step(c).Timers {
				sent = append(sent, timer.Sequence)
			}
			late = append(late, c)
			if again := r.step(late[rng.IntN(len(late))]); len(again.Resent) != 0 {
				t.Fatalf("%d were sent by a command that came late", len(again.Resent))
			}
		}
		r.check()
	}
	if len(sent) != 200 || !slices.IsSorted(sent) || len(slices.Compact(sent)) != 200 {
		t.Errorf("sent %v", sent)
	}
	if row := r.jobStep(5); row.Done != 200 || row.Replayed != 200 {
		t.Errorf("%+v", row)
	}
}

// Long queues of other webhooks, and rows at or above the position, are skipped wherever they are.
func TestScanFailuresOfSeveralWebhooks(t *testing.T) {
	r := newRig(t)
	for webhook, n := range []int{3, 2 * maxSkippedRows, 0, 2 * maxSkippedRows, 1, 2} {
		if n > 0 {
			r.addFailures(uint32(webhook+1), n)
		}
	}
	for _, webhooks := range [][]uint32{nil, {3}, {1, 5}, {1, 3, 4, 9}, {2, 4, 6}} {
		for _, before := range []uint64{0, 2, 10, 80} {
			var got, want []uint64
			for _, webhook := range slices.Backward(webhooks) {
				found := 0
				for _, f := range r.failures(webhook) {
					if (before == 0 || f.QueueIndex < before) && found < 5 {
						want, found = append(want, f.QueueIndex), found+1
					}
				}
			}
			_, err := ScanFailures(r.rows, webhooks, before, math.MaxInt64, 5, func(f *relay.Failure) bool {
				got = append(got, f.QueueIndex)
				return true
			})
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("webhooks %v below %d: %v, want %v: %v", webhooks, before, got, want, err)
			}
		}
	}
}

func TestJobLeavesOutADeliveryThatWasSupersededAfterItsSelection(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("old", 7), r.event("new", 7))
	r.step(AdvanceJob{Job: 5, Begin: true})

	skip := r.outcome(1, 7, relay.Superseded, 0)
	skip.SupersededBy = "new"
	r.record(2, skip, r.outcome(2, 7, relay.Dead, 1))

	step := AdvanceJob{Job: 5, To: 2, Webhook: 7, Resend: true, Settled: true, CountResults: true, Sequences: []uint64{1, 2}}
	if timers := r.step(step).Timers; len(timers) != 1 || timers[0].Sequence != 2 {
		t.Errorf("the job has queued %+v", timers)
	}
}

func TestJobResultsAreCountedUntilTheyExpire(t *testing.T) {
	r := newRig(t)
	r.addFailures(7, 4)
	r.step(AdvanceJob{Job: 5, Begin: true})
	step := AdvanceJob{Job: 5, To: 1, CountResults: true, Deliveries: []JobDelivery{{7, 0, 1}, {7, 0, 2}, {7, 0, 3}, {7, 0, 4}}}
	r.step(step)
	for sequence, end := range []relay.State{relay.Succeeded, relay.Dead, relay.Retrying, relay.Filtered} {
		o := r.outcome(uint64(sequence+1), 7, end, 1)
		o.HadRow = true
		r.record(0, o)
	}
	r.step(step) // a repeated step must not queue the delivery that failed again
	want := func(results relay.JobResults) {
		t.Helper()
		if got, err := LoadJobResults(r.rows, 5); got != results || err != nil {
			t.Errorf("%+v, want %+v: %v", got, results, err)
		}
	}
	want(relay.JobResults{Succeeded: 1, Failed: 1, Dropped: 1, Waiting: 1})
	r.apply((&EndWait{Stamp: r.stamp, Webhook: 7, Sequence: 3, GiveUp: true}).Encode())
	r.apply((&Expire{Stamp: r.stamp, From: 1, Day: dayOf(r.stamp)}).Encode())
	want(relay.JobResults{Succeeded: 1, Failed: 2, Dropped: 1})
	r.apply((&Expire{Stamp: r.stamp, From: 1, Day: dayOf(r.stamp) + 1}).Encode())
	want(relay.JobResults{})
}

// An older node could not read the mark on a delivery, or a step for several webhooks.
func TestJobStepsForOlderNodes(t *testing.T) {
	step := AdvanceJob{Job: 5, Webhook: 7, To: 1, Sequences: []uint64{1}}
	plain := step.Encode()
	step.CountResults = true
	if got, needs, err := Check(step.Encode(), state.Format7); err != nil || needs.Format > state.Format7 || !slices.Equal(got, plain) {
		t.Errorf("%x needs %+v: %v", got, needs, err)
	}
	step.Deliveries = []JobDelivery{{7, 0, 1}}
	if _, needs, err := Check(step.Encode(), state.Format7); err != nil || needs.Format != state.Format8 {
		t.Errorf("a step for all webhooks needs %+v: %v", needs, err)
	}
}
