package stream

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Messages of any size are read back unchanged from any position. Those that the ring has dropped are reported as late.
func TestRingReturnsNewestMessages(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	const most = 256 << 10
	at := cursor{{}, {}}
	r := newRing(names, at)
	var all []string
	for range 3000 {
		p := &at[rng.IntN(2)]
		p.Sequence, p.Number = p.Sequence+rng.Uint64N(2), p.Number+1
		message := fmt.Sprintf("id: %s\nevent: event\ndata: %s\n\n", names.append(nil, at), strings.Repeat("x", rng.IntN(2000)))
		r.add([]byte(message), filterKey{}, most)
		all = append(all, message)
		if r.bytes > most {
			t.Fatalf("%d bytes", r.bytes)
		}
	}
	r.publish(at, true)
	first := int(r.chunks[0].first)
	if kept := len(strings.Join(all[first:], "")); kept < most/2 {
		t.Errorf("only %d bytes of %d are kept", kept, most)
	}
	for pos := range all {
		took := r.read(uint64(pos), 0)
		if took.late != (pos < first) {
			t.Fatalf("message %d of %d.. is late: %v", pos, first, took.late)
		}
		if took.late {
			continue
		}
		n := len(took.marks)
		if got, want := string(took.data[took.marks[0].start:]), strings.Join(all[pos:pos+n], ""); n == 0 || got != want {
			t.Fatalf("at %d: %d bytes, want %d", pos, len(got), len(want))
		}
	}
	if took := r.read(uint64(len(all)), 0); took.changed == nil || took.late {
		t.Error("at the end there is something")
	}
}

// A message that is larger than the limit stays until the next one.
func TestRingKeepsAnOversizedMessage(t *testing.T) {
	r := newRing(names, cursor{{}})
	for i := range uint64(5) {
		r.add(make([]byte, 100<<10), filterKey{}, 1000)
		if took := r.read(i, 0); took.late || len(took.data) != 100<<10 || len(r.chunks) != 1 {
			t.Fatalf("message %d: %d bytes in %d chunks", i, len(took.data), len(r.chunks))
		}
	}
}

// names encodes the ids of tenant 1.
var names = idCodec{veil(), 1}

func veil() *access.CursorCodec {
	k, err := access.NewKeyring([32]byte{1})
	if err != nil {
		panic(err)
	}
	return k.CursorCodec()
}

// A stream that joins while messages are being added misses none of them.
func TestJoiningWhileMessagesAreAdded(t *testing.T) {
	r := newRing(names, cursor{{}})
	r.add([]byte("id: a\n\n"), filterKey{}, 1<<20)
	if _, pos := r.position(); pos != 0 {
		t.Errorf("it begins at %d, behind a message that it has not seen", pos)
	}
	r.publish(cursor{{Sequence: 1}}, true)
	if _, pos := r.position(); pos != 1 {
		t.Errorf("then it begins at %d", pos)
	}
}

func TestOnlyIDsOfTheStreamAreAccepted(t *testing.T) {
	c := cursor{{Sequence: 7, Number: 1<<64 - 1}, {}}
	id := string(names.append(nil, c))
	if back, err := names.parse(id, 2); err != nil || !slices.Equal(back, c) {
		t.Errorf("%s is %v: %v", id, back, err)
	}
	list := string(names.codec.Append(nil, 1, "/api/events", 7, 1<<64-1, 0, 0))
	others := string((idCodec{names.codec, 2}).append(nil, c))
	for _, bad := range []string{"", "x", list, others, id + "=", id[:len(id)-2], " " + id, id[:8] + "A" + id[9:], strings.Repeat("A", 1<<20)} {
		if _, err := names.parse(bad, 2); err == nil {
			t.Errorf("%.40q was taken", bad)
		}
	}
	c.clamp(cursor{{Sequence: 3, Number: 9}, {Sequence: 1}})
	if !slices.Equal(c, cursor{partitionstate.FeedPosition{Sequence: 3, Number: 9}, {}}) {
		t.Errorf("clamped: %v", c)
	}
}
