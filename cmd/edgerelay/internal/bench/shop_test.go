package bench

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestOrdersHaveTheDocumentedSizeAndCompression(t *testing.T) {
	const orders = 1000

	var all []byte
	r := rand.New(rand.NewPCG(1, 1))
	for range orders {
		order := AppendOrder(nil, r)
		if !json.Valid(order) || bytes.Contains(order, []byte("%!")) {
			t.Fatalf("the order is malformed: %s", order)
		}
		all = append(all, order...)
	}

	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	var compressed []byte
	for block := range slices.Chunk(all, 64<<10) {
		compressed = encoder.EncodeAll(block, compressed)
	}

	if size := len(all) / orders; size < 3650 || size > 3750 {
		t.Errorf("an order has %d bytes, want about 3,700", size)
	}
	if size := len(compressed) / orders; size < 500 || size > 540 {
		t.Errorf("a compressed order has %d bytes, want about 520", size)
	}
}

func TestRandomIDsAreScatteredAndTheReceiverReadsThem(t *testing.T) {
	const due = 1_800_000_000_000_000

	prefixes := map[string]bool{}
	for want := range 200 {
		id := string(AppendRandomID(nil, want, due))
		if seq, at, err := ParseEventID(id); seq != want || at != due || err != nil {
			t.Fatalf("%s is read as event %d at %d: %v", id, seq, at, err)
		}
		prefixes[id[:len("evt_0")]] = true
	}

	if len(prefixes) != 16 {
		t.Errorf("ids start with only %d different digits", len(prefixes))
	}
}

func BenchmarkOrder(b *testing.B) {
	var order []byte
	r := rand.New(rand.NewPCG(1, 1))
	for b.Loop() {
		order = AppendOrder(order[:0], r)
	}
}
