package partitionstate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// found runs a search to its end, page by page, and returns the ids. Events arrive between the pages.
func (r *rig) found(q Search, page int) []string {
	r.t.Helper()
	return r.foundIn(r.rows, q, page)
}

func (r *rig) foundIn(reader state.Reader, q Search, page int) (ids []string) {
	r.t.Helper()
	q.Tenant = 1
	for before, more := uint64(0), true; more; {
		n := 0
		rest, err := q.Run(reader, before, func(e *relay.Event, _ []Delivery) bool {
			if n == page {
				return false
			}
			n++
			ids = append(ids, e.ID)
			return true
		})
		if err != nil {
			r.t.Fatal(err)
		}
		if before != 0 && rest >= before {
			r.t.Fatalf("the cursor went from %d to %d", before, rest)
		}
		before, more = rest, rest != 0
		if len(ids) < 3*page {
			r.accept(r.event(fmt.Sprint("late-", r.status().Sequence), 7))
		}
	}
	return ids
}

// Pages of any size must give the same events as a full scan, newest first, while events arrive.
func TestSearchFindsMatchingEventsInPages(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := newRig(t)
	types := []string{"order.created", "order.updated", "customer.created"}
	for i := range 900 {
		e := r.event(fmt.Sprint("e", i))
		e.Event.Type = types[rng.IntN(len(types))]
		if i%300 < 20 {
			e.Event.Type = "rare.type"
		}
		for h := uint32(1); h <= 3; h++ {
			if rng.IntN(int(h)*4) == 0 {
				e.Event.Targets = append(e.Event.Targets, relay.Target{Webhook: h, Revision: 1})
			}
		}
		if rng.IntN(3) == 0 {
			e.Event.Tenant = 2
		}
		r.stamp += rng.Int64N(3000)
		r.accept(e)
	}
	r.recordSome(700, rng)
	begin, end := r.stamp-1_000_000, r.stamp-300_000
	for name, q := range map[string]Search{
		"all": {}, "type": {Type: "order.updated"}, "rare": {Type: "rare.type"}, "webhook": {Webhook: 3}, "both": {Type: "rare.type", Webhook: 3}, "nothing": {Type: "no.such"},
		"since": {Since: begin}, "until": {Until: end}, "between": {Since: begin, Until: end, Type: "order.created"}, "open": {Open: true}, "open of one": {Open: true, Webhook: 2}, "never": {Since: r.stamp + 1},
	} {
		if q.Until == 0 {
			q.Until = math.MaxInt64
		}
		want := r.matching(q)
		for _, page := range []int{7, 5000} {
			for _, q.Budget = range []int{1, 300, 1 << 30} { // of rows
				got := slices.DeleteFunc(r.found(q, page), func(id string) bool { return id[0] == 'l' })
				if !slices.Equal(got, want) {
					t.Fatalf("%s, pages of %d, budget %d: %d found, want %d\n%v\n%v", name, page, q.Budget, len(got), len(want), got, want)
				}
			}
		}
	}
}

// finder is a reader that runs searches itself.
type finder struct{ *statetest.Memory }

func (f finder) Find(q *Search, before uint64) (*Matches, error) {
	return q.Find(f.Memory, before)
}

// A text search gives the same events as a look at each event's data.
func TestTextSearchFindsWhatDataContains(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := newRig(t)
	for i := range 900 {
		e := r.event(fmt.Sprint("e", i), 1+uint32(i%2))
		e.Event.OrderingKey = []string{"", "ord_7", "Ord_7", "ord_77"}[rng.IntN(4)]
		e.Event.Data = fmt.Appendf(nil, `{"order":"%s_%d","name":"%s"}`, []string{"ord", "ORD", "inv"}[rng.IntN(3)], rng.IntN(100), []string{"Émile", "ÉMILE", "say \\\"hi\\\""}[rng.IntN(3)])
		if e.Event.Tenant = 1; i%400 < 100 {
			e.Event.Tenant = 2
		}
		r.stamp += rng.Int64N(3000)
		r.accept(e)
	}
	r.recordSome(700, rng)
	for range 30 {
		r.apply((&Erase{Stamp: r.stamp, Sequence: 1 + rng.Uint64N(900)}).Encode())
	}
	for name, q := range map[string]Search{
		"rare": {Text: "Ord_41"}, "common": {Text: "ORD"}, "every event": {Text: `"order":`}, "no event": {Text: "ord_4711"}, "an id": {Text: "E123"}, "an ordering key": {Text: "ord_77"},
		"beyond ASCII": {Text: "émile"}, "escaped": {Text: `say "hi"`}, "one webhook": {Text: "inv_", Webhook: 2}, "open": {Text: "ord_", Open: true}, "since": {Text: "ord_1", Since: r.stamp - 300_000},
	} {
		q.Until = math.MaxInt64
		want := r.matching(q)
		if (len(want) == 0) != (name == "no event") {
			t.Fatalf("%s: %d events match", name, len(want))
		}
		for where, reader := range map[string]state.Reader{"plain reader": r.rows, "finder": finder{r.rows}} {
			for _, q.Budget = range []int{1, 2000, 1 << 30} {
				if got := r.foundIn(reader, q, 60); !slices.Equal(got, want) {
					t.Fatalf("%s, %s, budget %d: found %v, want %v", name, where, q.Budget, got, want)
				}
			}
		}
	}
}

// recordSome ends or stores all deliveries up to a sequence.
func (r *rig) recordSome(cursor uint64, rng *rand.Rand) {
	r.t.Helper()
	var outcomes []*relay.Outcome
	for s := uint64(1); s <= cursor; s++ {
		e, err := LoadHeader(r.rows, s)
		if err != nil {
			r.t.Fatal(err)
		}
		for _, target := range e.Targets {
			state := relay.Succeeded
			if rng.IntN(30) == 0 {
				state = []relay.State{relay.Dead, relay.Retrying, relay.Backlog}[rng.IntN(3)]
			}
			outcomes = append(outcomes, r.outcome(s, target.Webhook, state, 1))
		}
	}
	r.record(cursor, outcomes...)
}

// matching returns the ids that a full scan finds.
func (r *rig) matching(q Search) (ids []string) {
	status := r.status()
	for s := status.Sequence; s > 0; s-- {
		e, err := LoadHeader(r.rows, s)
		if err != nil {
			r.t.Fatal(err)
		}
		if e == nil || e.ID[0] == 'l' || e.Tenant != 1 || q.Type != "" && e.Type != q.Type || q.Webhook != 0 && !e.HasTarget(q.Webhook) || e.AcceptedAt < q.Since || e.AcceptedAt > q.Until {
			continue
		}
		data, err := LoadData(r.rows, s)
		if err != nil {
			r.t.Fatal(err)
		}
		text := strings.ToLower(q.Text)
		escaped := strings.ReplaceAll(text, `"`, `\"`)
		if lower := strings.ToLower(string(data)); !strings.Contains(lower, text) && !strings.Contains(lower, escaped) && strings.ToLower(e.ID) != text && (e.ErasedAt != 0 || strings.ToLower(e.OrderingKey) != text) {
			continue
		}
		open := s > status.Cursor
		for _, target := range e.Targets {
			_, hasRow, _ := LoadDeliveryRow(r.rows, s, target.Webhook)
			open = open || hasRow
		}
		if !q.Open || open {
			ids = append(ids, e.ID)
		}
	}
	return ids
}
