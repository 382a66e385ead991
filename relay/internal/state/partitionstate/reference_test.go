package partitionstate

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// withReferences gives an event data, and the hashes that a leader would add.
func withReferences(n NewEvent, data string, fields ...string) NewEvent {
	e := n.Event
	e.Data = []byte(data)
	e.IndexedFields = reference.Fingerprint(fields)
	e.References = reference.Hashes(e.Tenant, fields, canonical.Outline(e.Data))
	return n
}

// byReference returns a search among orders, with the smallest budget.
func byReference(value string, fields ...string) *Search {
	wanted := &Reference{Value: value, Fields: map[string][]string{"order.created": fields}}
	return &Search{Tenant: 1, Until: math.MaxInt64, Reference: wanted, Budget: 1}
}

// listed returns all that a search finds, newest first.
func (r *rig) listed(q *Search) (sequences []uint64) {
	r.t.Helper()
	q.Reference.Pass = ListIndexed
	for before := uint64(math.MaxUint64); before != 0; {
		var err error
		before, err = q.Run(r.rows, before, func(e *relay.Event, _ []Delivery) bool {
			sequences = append(sequences, e.Sequence)
			return true
		})
		if err != nil {
			r.t.Fatal(err)
		}
	}
	return sequences
}

// toErase returns what both passes of an erasure find.
func (r *rig) toErase(q *Search) (events []EventToErase) {
	r.t.Helper()
	for _, pass := range []ReferencePass{EraseIndexed, EraseUnindexed} {
		q.Reference.Pass = pass
		for before := uint64(math.MaxUint64); before != 0; {
			found, err := q.FindPart(r.rows, before)
			if err != nil {
				r.t.Fatal(err)
			}
			for _, match := range found.ToErase {
				events = append(events, match.EventToErase)
			}
			before = found.Rest
		}
	}
	return events
}

// The events span two generations, two tenants and two types, whose fields change at random.
func TestReferencesAgreeWithReadingEveryEvent(t *testing.T) {
	for seed := range uint64(8) {
		rng := rand.New(rand.NewPCG(seed, 0))
		r := newRig(t)
		_ = r.rows.Set([]byte{tableStatus}, (&Status{Sequence: generationMask - 300}).encode())
		q := byReference("1", "a")
		q.Reference.Fields["order.updated"] = []string{"a"}

		var wantListed, wantErased []uint64
		var wantUnindexed int64
		fields := map[string][]string{}
		for i := range 700 {
			n := r.event(fmt.Sprint("e", i))
			e := n.Event
			e.Tenant = 1 + uint32(rng.IntN(5)/4)
			e.Type = []string{"order.created", "order.updated"}[rng.IntN(2)]
			if rng.IntN(50) == 0 {
				fields[e.Type] = [][]string{nil, {"a"}, {"a"}, {"a"}, {"b"}}[rng.IntN(5)]
				r.p.Reset()
			}

			values := map[string]int{"a": rng.IntN(2), "b": rng.IntN(2)}
			data := fmt.Sprintf(`{"a":%d,"b":%d,"c":1}`, values["a"], values["b"])
			r.stamp++
			sequence := r.accept(withReferences(n, data, fields[e.Type]...)).Accepted[0].Sequence
			if e.Tenant != 1 {
				continue
			}

			field := strings.Join(fields[e.Type], "")
			if values[field] == 1 {
				wantListed = slices.Insert(wantListed, 0, sequence)
			}
			if values[field] == 1 || values["a"] == 1 {
				wantErased = append(wantErased, sequence)
			}
			if field != "a" {
				wantUnindexed = r.stamp
			}
		}

		if got := r.listed(q); !slices.Equal(got, wantListed) {
			t.Fatalf("seed %d: listed %v, want %v", seed, got, wantListed)
		}
		if got, err := q.NewestUnindexed(r.rows); err != nil || got != wantUnindexed {
			t.Fatalf("seed %d: unindexed until %d, want %d: %v", seed, got, wantUnindexed, err)
		}
		var erased []uint64
		for _, e := range r.toErase(q) {
			erased = append(erased, e.Sequence)
		}
		if slices.Sort(erased); !slices.Equal(erased, wantErased) {
			t.Fatalf("seed %d: erases %v, want %v", seed, erased, wantErased)
		}
	}
}

func TestEqualHashAloneFindsNothing(t *testing.T) {
	r := newRig(t)
	wanted := withReferences(r.event("a"), `{"id":7}`, "id")
	otherValue := withReferences(r.event("b"), `{"id":8,"quantity":7}`, "id")
	otherValue.Event.References = wanted.Event.References
	otherTenant := withReferences(r.event("c"), `{"id":7}`, "id")
	otherTenant.Event.Tenant = 2
	r.accept(wanted, otherValue, otherTenant)

	q := byReference("7", "id")
	if listed, erased := r.listed(q), r.toErase(q); !slices.Equal(listed, []uint64{1}) || len(erased) != 1 {
		t.Errorf("listed %v, erases %v", listed, erased)
	}
}

func TestEventWithManyValuesIsFoundByEach(t *testing.T) {
	r := newRig(t)
	values := "0"
	for i := 1; i < 100; i++ {
		values += fmt.Sprint(",", i)
	}
	n := withReferences(r.event("a"), `{"sku":[`+values+`]}`, "sku")
	r.accept(n)

	if got := len(n.Event.References); got != reference.MaxHashes+1 {
		t.Errorf("%d hashes", got)
	}
	for i := range 101 {
		if got := r.listed(byReference(fmt.Sprint(i), "sku")); (len(got) == 1) != (i < 100) {
			t.Errorf("%d finds %v", i, got)
		}
	}
}

func TestErasureCanBeLimitedToOneField(t *testing.T) {
	r := newRig(t)
	r.accept(withReferences(r.event("a"), `{"order":7,"shopper":8}`, "order", "shopper"),
		withReferences(r.event("b"), `{"order":9,"shopper":7}`, "order", "shopper"))

	q := byReference("7", "order", "shopper")
	q.Reference.Field = "shopper"
	if got := r.toErase(q); len(got) != 1 || got[0].Sequence != 2 {
		t.Errorf("erases %v", got)
	}
}

func TestErasureCanBeLimitedToAFormerField(t *testing.T) {
	r := newRig(t)
	r.accept(withReferences(r.event("a"), `{"order":7,"shopper":8}`, "order", "shopper"),
		withReferences(r.event("b"), `{"order":9,"shopper":7}`, "order", "shopper"))

	q := byReference("7", "order")
	q.Reference.Field = "shopper"
	if got := r.toErase(q); len(got) != 1 || got[0].Sequence != 2 {
		t.Errorf("erases %v", got)
	}
}

func TestEventWithoutDataIsErasedButNotListed(t *testing.T) {
	r := newRig(t)
	r.accept(withReferences(r.event("a"), `{"id":7}`, "id"))
	r.record(1)
	r.apply((&Evict{Stamp: r.stamp, Bodies: 1}).Encode())

	q := byReference("7", "id")
	if listed, erased := r.listed(q), r.toErase(q); len(listed) != 0 || len(erased) != 1 {
		t.Errorf("listed %v, erases %v", listed, erased)
	}
}

// checkErased fails if a row has a text, or had it before and is in none of the spans.
func (r *rig) checkErased(before map[string][]byte, spans [][2][]byte, text string) {
	r.t.Helper()
	had := false
	for key, value := range before {
		if !strings.Contains(key+string(value), text) {
			continue
		}
		had = true
		if !slices.ContainsFunc(spans, func(s [2][]byte) bool { return string(s[0]) <= key && key < string(s[1]) }) {
			r.t.Errorf("row %q stays on disk", key)
		}
	}
	if !had {
		r.t.Errorf("no row had %q", text)
	}

	for key, value := range r.rows.Rows {
		if strings.Contains(key+string(value), text) {
			r.t.Errorf("row %q has %q", key, text)
		}
	}
}

// readCounter counts the reads of single rows, by table.
type readCounter struct {
	state.Batch
	reads map[byte]int
}

func (c readCounter) Get(key []byte) ([]byte, bool, error) {
	c.reads[key[0]]++
	return c.Batch.Get(key)
}

func TestErasedOrderingKeyCostsOtherEventsNoRead(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("a"))
	r.apply((&EraseEvents{Stamp: r.stamp, Events: []EventToErase{{Sequence: 1, OrderingKey: true}}}).Encode())

	other := r.event("b")
	other.Event.OrderingKey = "key"
	counter := readCounter{r.rows, map[byte]int{}}
	_, err := r.p.Apply(counter, r.term, (&Accept{Stamp: r.stamp, Events: []NewEvent{other}}).Encode())
	if err != nil || !maps.Equal(counter.reads, map[byte]int{tableID: 1}) {
		t.Errorf("reads by table: %v, %v", counter.reads, err)
	}
}

func TestEraseByIDRemovesTheHashes(t *testing.T) {
	r := newRig(t)
	n := withReferences(r.event("a"), `{"id":7}`, "id")
	r.accept(n)
	before := maps.Clone(r.rows.Rows)

	for range 2 { // a repeated command returns the same spans
		spans := r.apply((&Erase{Stamp: r.stamp, Sequence: 1}).Encode()).Erased.Spans
		r.checkErased(before, spans, string(keyReference(n.Event.References[0], 1)[5:9]))
	}
}

func TestEraseByReferenceRemovesLabelsThatShowOne(t *testing.T) {
	r := newRig(t)
	shopper := withReferences(r.event("a", 1, 2), `{"id":"cus_7","email":"a@b.c"}`, "id", "email")
	shopper.Event.OrderingKey = "shopper/cus_7"
	shopper.Event.Customer = "cus_7"
	shopper.Event.Channels = []string{"cus_7"}
	sameID := withReferences(r.event("a"), `{"id":"cus_8"}`, "id", "email")
	harmless := withReferences(r.event("b"), `{"email":"a@b.c"}`, "id", "email")
	harmless.Event.OrderingKey = "warehouse"
	r.accept(shopper, sameID, harmless)
	r.record(3, r.outcome(1, 1, relay.Dead, 1), r.outcome(1, 2, relay.Dead, 1))
	r.apply((&Replay{Stamp: r.stamp, Webhook: 2, Failures: []string{r.failures(2)[0].ID}}).Encode())
	r.record(3, withRow(r.outcome(1, 2, relay.Succeeded, 1)))
	before := maps.Clone(r.rows.Rows)

	command := (&EraseEvents{Stamp: r.stamp, Events: r.toErase(byReference("a@b.c", "id", "email"))}).Encode()
	r.apply(command)
	r.apply(command)
	r.check()
	numbers, err := PendingPurges(r.rows, 10)
	if err != nil {
		t.Fatal(err)
	}
	spans, err := SpansToPurge(r.rows, numbers)
	if err != nil {
		t.Fatal(err)
	}
	r.checkErased(before, spans, "cus_7")
	if e, _ := LoadHeader(r.rows, 3); e.ErasedAt == 0 || e.OrderingKey != "warehouse" {
		t.Errorf("the event with a harmless key: %+v", e)
	}

	for range 2 {
		inClosed, err := LookupDuplicates(r.rows, []NewEvent{shopper})
		if again := r.accept(shopper).Accepted[0]; err != nil || !again.Duplicate || inClosed[0] != again {
			t.Errorf("published again: %+v, %+v, %v", again, inClosed, err)
		}
		r.p.Reset()
	}

	r.apply((&ConfirmPurge{Stamp: r.stamp, Numbers: numbers}).Encode())
	r.apply((&Expire{Stamp: r.stamp, From: 1, Floor: 3, FailedBefore: r.stamp}).Encode())
	for key := range r.rows.Rows {
		if bytes.IndexByte([]byte{tableID, tableErasedID, tableReference, tablePurge, tableDead}, key[0]) >= 0 {
			t.Errorf("row %q outlives its event", key)
		}
	}
}
