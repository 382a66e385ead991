package partitionstate

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// packed returns a command in which events share one pack, however small they are.
func (r *rig) packed(events ...NewEvent) *PreparedAccept {
	c := &PreparedAccept{Accept: Accept{Stamp: r.stamp}}
	c.addPacked(events)
	return c
}

// sized returns events of a tenant whose data has a size, and begins with the id.
func (r *rig) sized(tenant uint32, count, size int) (events []NewEvent) {
	for i := range count {
		n := r.event(fmt.Sprintf("%d-%d-%d-%d", len(r.log), tenant, size, i))
		n.Event.Tenant = tenant
		n.Event.Data = fmt.Appendf(nil, `"%-*s"`, size-2, n.Event.ID)
		events = append(events, n)
	}
	return events
}

// unpackedRows returns the state as it would be without packs.
func (r *rig) unpackedRows() map[string][]byte {
	r.t.Helper()
	rows := maps.Clone(r.rows.Rows)
	maps.DeleteFunc(rows, func(key string, _ []byte) bool { return key[0] == tableBody })

	err := eachBody(r.rows, sequenceRange{0, r.status().Sequence}, func(sequence uint64, data []byte) {
		key := string(state.KeyByNumber(tableBody, sequence))
		if rows[key] != nil {
			r.t.Fatalf("two rows have the data of event %d", sequence)
		}
		rows[key] = bytes.Clone(data)
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return rows
}

// compareWith checks that the rig has the same events as one without packs, by every way of reading their data.
func (r *rig) compareWith(plain *rig) {
	r.t.Helper()
	if !maps.EqualFunc(r.unpackedRows(), plain.rows.Rows, bytes.Equal) {
		r.t.Fatalf("the states differ after command %x", r.log[len(r.log)-1])
	}

	for sequence := uint64(1); sequence <= r.status().Sequence+1; sequence++ {
		want := plain.rows.Rows[string(state.KeyByNumber(tableBody, sequence))]
		data, loadErr := LoadData(r.rows, sequence)
		has, hasErr := HasData(r.rows, sequence)
		if err := errors.Join(loadErr, hasErr); err != nil || !bytes.Equal(data, want) || has != (want != nil) {
			r.t.Fatalf("event %d has %q (%t), not %q: %v", sequence, data, has, want, err)
		}
	}
}

func TestPacksChangeNothingInARandomLife(t *testing.T) {
	for _, seed := range testseed.Several(t, *lifeRuns) {
		plain := newModel(t, seed)
		packed := newModel(t, seed)
		packed.packs = true

		for range 150 {
			plain.step()
			packed.step()
			packed.compareWith(plain.rig)
		}
	}
}

func TestDeletingDataKeepsTheRestOfEachPack(t *testing.T) {
	for _, seed := range testseed.Several(t, 6) {
		rng := rand.New(rand.NewPCG(seed, 0))
		plain := newRig(t)
		packed := newRig(t)
		for _, count := range []int{3, maxPackEvents, 1, 100, 70, 2} {
			events := plain.sized(1, count, 20)
			plain.accept(events...)
			packed.apply(packed.packed(events...).Encode())
		}

		for range 3 {
			var ranges []sequenceRange
			for after := rng.Uint64N(200); after < plain.status().Sequence; after += rng.Uint64N(3) * rng.Uint64N(100) {
				through := after + rng.Uint64N(3)*rng.Uint64N(minRangeDeletion)
				ranges = append(ranges, sequenceRange{after, through})
				after = through
			}

			for _, r := range []*rig{plain, packed} {
				a := &applier{Batch: r.rows}
				a.deleteBodies(slices.Clone(ranges)...)
				if a.err != nil {
					t.Fatal(a.err)
				}
			}
			packed.compareWith(plain)
		}
	}
}

func TestPrepareChoosesPacks(t *testing.T) {
	r := newRig(t)
	system := r.sized(1, 1, packBytes)
	system[0].Event.Type = deliveryDead

	type run struct{ first, count int }
	for name, test := range map[string]struct {
		events []NewEvent
		want   []run
	}{
		"a few events stay in rows":   {r.sized(1, minPackEvents-1, 4000), nil},
		"little data stays in rows":   {r.sized(1, 50, 100), nil},
		"system events stay in rows":  {system, nil},
		"similar events share a pack": {r.sized(1, 20, 1000), []run{{0, 20}}},
		"a pack has limited data":     {r.sized(1, 66, 4<<10), []run{{0, 32}, {32, 32}}},
		"a pack has limited events":   {r.sized(1, 1000, 100), []run{{0, maxPackEvents}, {maxPackEvents, 488}}},
		"a large event stays alone": {
			slices.Concat(r.sized(1, 1, 100), r.sized(1, 1, 900<<10), r.sized(1, 1, 200)), []run{{1, 1}},
		},
		"tenants never share a pack": {
			slices.Concat(r.sized(1, 20, 1000), r.sized(2, 1, 1000), r.sized(3, 20, 1000)), []run{{0, 20}, {21, 20}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := &Accept{Stamp: r.stamp, Events: test.events}
			prepared := Prepare(c)

			var got []run
			for _, p := range prepared.Packs {
				count, _ := pack(p.Pack).parts()
				got = append(got, run{p.First, count})
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("got the packs %v, want %v", got, test.want)
			}

			plain := newRig(t)
			packed := newRig(t)
			plain.apply(c.Encode())
			packed.apply(prepared.Encode())
			packed.compareWith(plain)
		})
	}
}

func TestPreparedAcceptHasTheResultsOfAccept(t *testing.T) {
	for name, test := range map[string]struct {
		ids     string
		newFrom uint64
		closed  bool
	}{
		"new ids":                   {ids: "a b c", newFrom: 2},
		"unchecked ids":             {ids: "a b c"},
		"a duplicate first":         {ids: "old b c"},
		"a duplicate in the middle": {ids: "a old c"},
		"a repeated id":             {ids: "a b a"},
		"an outdated check":         {ids: "a b old", newFrom: 1},
		"a closed partition":        {ids: "a b c", newFrom: 2, closed: true},
	} {
		t.Run(name, func(t *testing.T) {
			plain := newRig(t)
			packed := newRig(t)
			for _, r := range []*rig{plain, packed} {
				r.accept(r.event("old"))
				if test.closed {
					r.apply((&ClosePartition{Stamp: r.stamp}).Encode())
				}
			}

			var events []NewEvent
			for id := range strings.FieldsSeq(test.ids) {
				events = append(events, plain.event(id, 3))
			}
			c := packed.packed(events...)
			c.NewFrom = test.newFrom

			want := plain.accept(events...)
			got := packed.apply(c.Encode())
			if err := got.OpenPacks(); err != nil {
				t.Fatal(err)
			}
			got.packs = nil
			if !reflect.DeepEqual(got, want) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			packed.compareWith(plain)
		})
	}
}

// idReads counts the lookups of ids.
type idReads struct {
	state.Batch
	count int
}

func (r *idReads) Get(key []byte) ([]byte, bool, error) {
	if key[0] == tableID {
		r.count++
	}
	return r.Batch.Get(key)
}

func TestReplicasDoNotLookUpCheckedIDs(t *testing.T) {
	for newFrom, want := range map[uint64]int{0: 2, 1: 0} {
		r := newRig(t)
		c := r.packed(r.event("a"), r.event("b"))
		c.NewFrom = newFrom

		reads := &idReads{Batch: r.rows}
		if _, err := r.p.Apply(reads, r.term, c.Encode()); err != nil {
			t.Fatal(err)
		}
		if prefetched := len(AppendIDKeys(nil, c.Encode())); reads.count != want || prefetched != want {
			t.Errorf("NewFrom %d: %d ids were read and %d prefetched, want %d", newFrom, reads.count, prefetched, want)
		}
	}
}

func TestAreNew(t *testing.T) {
	r := newRig(t)
	r.accept(r.event("old"))

	for ids, want := range map[string]bool{"a b": true, "a old": false, "a b a": false} {
		var events []NewEvent
		for id := range strings.FieldsSeq(ids) {
			events = append(events, r.event(id))
		}
		if got, err := AreNew(r.rows, IDKeys(events)); err != nil || got != want {
			t.Errorf("%s: got %t: %v", ids, got, err)
		}
	}
}

func TestErasureCoversAPackThatWasSplitEarlier(t *testing.T) {
	r := newRig(t)
	r.apply(r.packed(r.sized(1, maxPackEvents, 20)...).Encode())
	r.apply((&Erase{Stamp: r.stamp, Sequence: 7}).Encode())

	spans := WithPacks(r.apply((&Erase{Stamp: r.stamp, Sequence: 1}).Encode()).Erased.Spans)
	key := state.KeyByNumber(tableBody, maxPackEvents)
	hasPack := func(s Span) bool { return bytes.Compare(s.Lower, key) <= 0 && bytes.Compare(key, s.Upper) < 0 }
	if !slices.ContainsFunc(spans, hasPack) {
		t.Errorf("%x lack the key of the pack", spans)
	}
}

func TestDamagedPackIsNotTakenForDeletedData(t *testing.T) {
	r := newRig(t)
	r.apply(r.packed(r.event("a"), r.event("b")).Encode())
	r.rows.Rows[string(state.KeyByNumber(tableBody, 2))] = []byte{packMarker, 0}

	if _, err := LoadData(r.rows, 1); !errors.Is(err, errDamagedPack) {
		t.Errorf("got %v", err)
	}
}

func TestCallersCannotChangeAPack(t *testing.T) {
	r := newRig(t)
	c := r.packed(r.event("a"), r.event("b"))
	r.apply(c.Encode())

	first, _ := LoadData(r.rows, 1)
	clear(first)
	if again, err := LoadData(r.rows, 1); err != nil || string(again) != `{"of":"a"}` {
		t.Errorf("got %q: %v", again, err)
	}
	runtime.KeepAlive(c)
}

func TestStoredPackStaysReadable(t *testing.T) {
	data, err := pack(samplePack).open()
	if want := [][]byte{[]byte("1"), []byte("{}")}; err != nil || !reflect.DeepEqual(data, want) {
		t.Errorf("got %q: %v", data, err)
	}
}

func FuzzPack(f *testing.F) {
	f.Add(samplePack)
	f.Add(samplePack[:len(samplePack)-1])
	f.Add([]byte(newPack([]NewEvent{{Event: &relay.Event{Data: bytes.Repeat([]byte("[1],"), 50)}}}).pack))
	f.Fuzz(func(t *testing.T, row []byte) {
		data, err := pack(row).open()
		count, _ := pack(row).parts()
		if err == nil && len(data) != count || err != nil && !errors.Is(err, errDamagedPack) {
			t.Errorf("got %d of %d events: %v", len(data), count, err)
		}
	})
}
