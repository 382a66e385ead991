package partitionstate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

func TestSmallConflictsDoNotReadAllLargeEvents(t *testing.T) {
	r := newRig(t)
	large, small := r.event("e"), r.event("e")
	large.Event.Data = []byte(`{"text":"` + strings.Repeat("x", 1<<20) + `"}`)
	large.Digest = Digest(large.Event)
	r.accept(large)
	events := slices.Repeat([]NewEvent{small}, 1000)
	reader := &measuringReader{Reader: r.rows}
	got, err := ResolveConflicts(reader, events, r.accept(events...).Accepted)
	if err != nil || slices.ContainsFunc(got, func(a Accepted) bool { return !a.Conflict }) {
		t.Errorf("%+v, %v", got, err)
	}
	if reader.bytes > 20<<20 {
		t.Errorf("%d MB were read", reader.bytes>>20)
	}
}

// measuringReader adds up the sizes of the values that Get returns.
type measuringReader struct {
	state.Reader
	bytes int
}

func (r *measuringReader) Get(key []byte) ([]byte, bool, error) {
	value, ok, err := r.Reader.Get(key)
	r.bytes += len(value)
	return value, ok, err
}

// During an upgrade, and for as long as older events are kept, a repeat may have another kind of digest.
func TestRepeatIsRecognizedByEitherDigest(t *testing.T) {
	type digest = func(*relay.Event) [DigestSize]byte
	for _, c := range []struct {
		name, data string
		erase      bool
		duplicate  bool
	}{
		{"the same data", `{"a":1,"b":2}`, false, true},
		{"another order", `{"b":2,"a":1}`, false, true},
		{"other data", `{"a":1,"b":3}`, false, false},
		{"erased data", `{"a":1,"b":2}`, true, true},
		{"other data than the erased", `{"a":1,"b":3}`, true, false},
	} {
		for i, digests := range [][2]digest{{SHA256Digest, Digest}, {Digest, SHA256Digest}} {
			r := newRig(t)
			event := func(data string, digest digest) NewEvent {
				n := r.event("e")
				n.Event.Data = []byte(data)
				n.Event.OrderingKey = "shopper"
				n.Digest = digest(n.Event)
				return n
			}

			r.accept(event(`{"a":1,"b":2}`, digests[0]))
			if c.erase {
				r.apply((&EraseEvents{Stamp: r.stamp, Events: []EventToErase{{Sequence: 1, OrderingKey: true}}}).Encode())
			}

			repeat := []NewEvent{event(c.data, digests[1])}
			got, err := ResolveConflicts(r.rows, repeat, r.accept(repeat...).Accepted)
			if err != nil || got[0].Duplicate != c.duplicate || got[0].Conflict == c.duplicate || got[0].Sequence != 1 {
				t.Errorf("%s, case %d: %+v, %v", c.name, i, got, err)
			}
		}
	}
}

// Stored events have these values.
func TestDigestsDoNotChange(t *testing.T) {
	e := &relay.Event{Type: "order.created", OrderingKey: "k", Customer: "c", Data: []byte(`{"a":1}`)}
	const want = "15de6a337e5159c00000000000000000 bd3626383e68fba51ba3f19b95e10953"
	if got := fmt.Sprintf("%x %x", Digest(e), SHA256Digest(e)); got != want {
		t.Errorf("the digests are %s", got)
	}
}
