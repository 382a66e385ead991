package partitionstate

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

func TestUnfinishedEqualsAFullScan(t *testing.T) {
	const events = 3000
	rng := rand.New(rand.NewPCG(testseed.New(t), 0))
	r := newRig(t)

	var pending []Position
	for sequence := uint64(1); sequence <= events; sequence++ {
		var webhooks []uint32
		for i, oneIn := range []int{2, 20, 1000} { // the last webhook skips whole blocks
			if rng.IntN(oneIn) == 0 {
				webhooks = append(webhooks, uint32(i+1))
			}
		}
		r.accept(r.event(fmt.Sprint(sequence), webhooks...))

		for _, webhook := range webhooks {
			others := []relay.State{relay.Succeeded, relay.Retrying, relay.Dead, relay.Backlog}
			if rng.IntN(2) == 0 {
				pending = append(pending, Position{webhook, sequence})
			} else {
				r.record(0, r.outcome(sequence, webhook, others[rng.IntN(len(others))], 1))
			}
		}
	}

	for _, webhooks := range [][]uint32{{1}, {2}, {3}, {4}, {2, 3}, {1, 2, 3}} {
		u := Unfinished{
			Webhooks:   webhooks,
			After:      rng.Uint64N(events / 4),
			Through:    events - rng.Uint64N(events/4),
			Limit:      20 + rng.IntN(300),
			AcceptedBy: AnyTime,
		}
		want := slices.DeleteFunc(slices.Clone(pending), func(p Position) bool {
			return p.Sequence <= u.After || p.Sequence > u.Through || !slices.Contains(webhooks, p.Webhook)
		})
		if got := r.readUnfinished(u); !slices.Equal(got, want) {
			t.Errorf("%+v: %v, want %v", u, got, want)
		}
	}
}

func (r *rig) readUnfinished(u Unfinished) (deliveries []Position) {
	for u.After < u.Through {
		events, readThrough, err := u.Read(r.rows)
		if err != nil || readThrough <= u.After || len(events) > u.Limit {
			r.t.Fatalf("%+v: %d events through %d, %v", u, len(events), readThrough, err)
		}

		for _, e := range events {
			if string(e.Data) != fmt.Sprintf(`{"of":"%d"}`, e.Sequence) {
				r.t.Errorf("event %d has the data %s", e.Sequence, e.Data)
			}
			for _, target := range e.Targets {
				deliveries = append(deliveries, Position{target.Webhook, e.Sequence})
			}
		}
		u.After = readThrough
	}
	return deliveries
}

func TestPositionsAreRaisedToTheCursor(t *testing.T) {
	r := newRig(t)
	r.apply((&Positions{Others: 90, Behind: []Position{{1, 10}, {2, 50}}}).Encode())

	for cursor, want := range map[uint64]Positions{
		10: {Others: 90, Behind: []Position{{1, 10}, {2, 50}}},
		30: {Others: 90, Behind: []Position{{1, 30}, {2, 50}}},
		95: {Others: 95},
	} {
		if got, err := LoadPositions(r.rows, cursor); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("at %d: %+v, %v, want %+v", cursor, got, err, want)
		}
	}
}
