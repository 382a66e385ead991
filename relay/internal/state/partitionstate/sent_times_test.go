package partitionstate

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestSentTimesHideNoNewerState(t *testing.T) {
	const webhook = 7
	r := newRig(t)
	random := rand.New(rand.NewPCG(1, 2))
	newest := map[string]int64{}

	for n := range 300 {
		if n%20 == 0 {
			r.p.Reset() // as after a restart
		}

		e := r.event(fmt.Sprint("e", n), webhook)
		key := fmt.Sprint("k", random.IntN(10))
		e.Event.OrderingKey = key
		e.Event.CreatedAt -= random.Int64N(1000)
		accepted := r.accept(e)
		stateTime := accepted.Events[0].StateTime()

		subject := SubjectOf(key, e.Event.Type, "")
		want := newest[key] > stateTime
		if got := accepted.SentTimes.MayReplace(webhook, subject, stateTime); got != want {
			t.Fatalf("event %d may be replaced: %t, want %t", n, got, want)
		}

		o := r.outcome(accepted.Accepted[0].Sequence, webhook, relay.Succeeded, 1)
		o.NewestState = true
		r.record(0, o)
		newest[key] = max(newest[key], stateTime)
		if sent, err := LoadNewestState(r.rows, webhook, subject); err != nil || sent.Time != newest[key] {
			t.Fatalf("after event %d, the newest state is %+v, %v", n, sent, err)
		}
	}
}
