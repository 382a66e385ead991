package partitionstate

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// logAttempts returns a partition in which each of 400 events was delivered to three webhooks, in two raft entries. A
// few attempts of webhook 3 fail, and a few of webhook 2 have details.
func logAttempts(t *testing.T, inRuns bool) *rig {
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 2))
	for entry := range 2 {
		var outcomes []*relay.Outcome
		for i := range 200 {
			sequence := r.accept(r.event(fmt.Sprint("evt-", entry, "-", i), 1, 2, 3)).Accepted[0].Sequence
			for webhook := uint32(1); webhook <= 3; webhook++ {
				o := r.outcome(sequence, webhook, relay.Succeeded, 1)
				switch rare := rng.IntN(10) == 0; {
				case rare && webhook == 2:
					o.Details = []byte("{}")
				case rare && webhook == 3:
					o = r.outcome(sequence, webhook, relay.Dead, 1)
				}
				outcomes = append(outcomes, o)
			}
		}
		rng.Shuffle(len(outcomes), func(i, j int) { outcomes[i], outcomes[j] = outcomes[j], outcomes[i] })
		r.apply((&RecordOutcomes{Stamp: r.stamp, Term: r.term, Outcomes: outcomes, InRuns: inRuns}).Encode())
	}
	return r
}

func TestAttemptsInRunsNeedFewerRows(t *testing.T) {
	r := logAttempts(t, true)
	from, to := r.rows.Between(keyAttempt(dayOf(r.stamp), 1, 0), keyAttempt(dayOf(r.stamp), 2, 0))
	if to-from != 4 {
		t.Errorf("two entries with 200 attempts each have %d rows, want 4", to-from)
	}
}

func TestAttemptsInRunsAreReadLikeSingleOnes(t *testing.T) {
	read := func(r state.Reader, at uint64) (got []any) {
		collect := func(a *relay.Attempt) bool {
			got = append(got, *a)
			return true
		}
		all := FeedFilter{Tenant: func(uint32) bool { return true }, Webhook: func(uint32) bool { return true }}
		records, reached, err := ReadFeed(r, FeedPosition{400, at}, FeedPosition{400, 1200}, 50, all)
		got = append(got, records, reached)
		for webhook := uint32(1); webhook <= 3; webhook++ {
			err = cmp.Or(err,
				Attempts(r, webhook, at, at+100, collect),
				AttemptsOf(r, webhook, []uint64{1 + at/3}, 0, collect))
		}
		if err != nil || len(records) == 0 || len(got) < 6 {
			t.Fatalf("at %d: %d records and %d results: %v", at, len(records), len(got), err)
		}
		return got
	}
	single, runs := logAttempts(t, false), logAttempts(t, true)
	for at := uint64(0); at < 1200; at += 7 {
		if got, want := read(runs.rows, at), read(single.rows, at); !reflect.DeepEqual(got, want) {
			t.Fatalf("at %d: got %+v, want %+v", at, got, want)
		}
	}
}
