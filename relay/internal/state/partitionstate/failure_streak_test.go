package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A streak begins with a failure of the receiver, counts up to its limit, and ends with a success. Rows and memory must
// agree.
func TestFailureStreakEndsWithASuccess(t *testing.T) {
	r := newRig(t)
	begin := r.stamp
	r.accept(r.event("a", 3), r.event("b", 3))
	attempt := func(s relay.State, change func(*relay.Outcome)) {
		o := r.outcome(1, 3, s, 1)
		if change != nil {
			change(o)
		}
		r.record(0, o)
	}
	plain := func(n int) {
		for range n {
			r.stamp += 1000
			attempt(relay.Dead, nil)
		}
	}
	for _, c := range []struct {
		name string
		do   func()
		want FailureStreak
	}{
		{"a test's fails", func() { attempt(relay.Dead, func(o *relay.Outcome) { o.Test = true }) }, FailureStreak{}},
		{"a plugin breaks", func() { attempt(relay.Retrying, func(o *relay.Outcome) { o.Error = "plugin: redact@1: trap" }) }, FailureStreak{}},
		{"the receiver fails", func() { plain(1) }, FailureStreak{begin + 1000, 1}},
		{"again", func() { plain(2) }, FailureStreak{begin + 1000, 3}},
		{"its test succeeds", func() { attempt(relay.Succeeded, func(o *relay.Outcome) { o.Test = true }) }, FailureStreak{begin + 1000, 3}},
		{"a plugin drops", func() { attempt(relay.Filtered, nil) }, FailureStreak{begin + 1000, 3}},
		{"for long", func() { plain(50) }, FailureStreak{begin + 1000, MaxStreakCount}},
		{"another leads", func() { r.p = FSM{} }, FailureStreak{begin + 1000, MaxStreakCount}},
		{"it succeeds", func() { attempt(relay.Succeeded, nil) }, FailureStreak{}},
		{"it fails anew", func() { plain(1) }, FailureStreak{begin + 54_000, 1}},
		{"it is deleted", func() { r.apply((&PurgeWebhook{Stamp: r.stamp, Webhook: 3}).Encode()) }, FailureStreak{}},
	} {
		c.do()
		if got, err := LoadStreak(r.rows, 3); err != nil || got != c.want {
			t.Errorf("%s: %+v, want %+v: %v", c.name, got, c.want, err)
		}
	}
}

func TestNodeFaultsStartNoStreakOnceAllNodesKnowThem(t *testing.T) {
	for format, want := range map[int]int{state.Format8: 1, state.Format9: 0} {
		r := newRig(t)
		r.accept(r.event("a", 3))
		o := r.outcome(1, 3, relay.Retrying, 1)
		o.Error = "proxy: the egress proxy cannot be reached"
		o.UncountedForReceiver = true

		command, _, err := Check((&RecordOutcomes{Outcomes: []*relay.Outcome{o}}).Encode(), format)
		if err != nil {
			t.Fatal(err)
		}
		d := codec.NewReader(command[2:])
		r.record(0, readRecordOutcomes(&d).Outcomes...)

		if got := r.p.streaks[3].Failures; got != want {
			t.Errorf("format %d: the streak has %d failures, want %d", format, got, want)
		}
	}
}
