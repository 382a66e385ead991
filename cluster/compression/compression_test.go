package compression

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

// text returns random bytes. The fewer letters it has, the better it compresses.
func text(r *rand.Rand, size, letters int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(r.IntN(letters))
	}
	return b
}

func TestAnySpansDecodeToTheirData(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for round := range 500 {
		var data []byte
		var spans Spans
		for range r.IntN(8) {
			data = append(data, text(r, r.IntN(1<<r.IntN(18)), 1<<r.IntN(9))...)
			spans.Add(len(data), Owner(r.IntN(3)))
		}
		data = append(data, text(r, r.IntN(3), 256)...)

		block, keepsStart := bytes.CutPrefix(Append([]byte("start"), data, spans), []byte("start"))
		got, err := Decode(block, len(data))
		if err != nil || !keepsStart || !bytes.Equal(got, data) {
			t.Fatalf("round %d, spans %v: %v", round, spans, err)
		}
	}
}

func TestSizeConfirmsAGuessOnlyForTheSameOwner(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	secret := text(r, 100, 256)
	wrong := text(r, 100, 256)

	for owners, want := range map[[2]Owner]bool{
		{1, 1}: true, {1, 2}: false, {NoOwner, 1}: false, {1, NoOwner}: false, {NoOwner, NoOwner}: false,
	} {
		var spans Spans
		spans.Add(100, owners[0])
		spans.Add(200, owners[1])

		size := func(guess []byte) int { return len(Append(nil, slices.Concat(secret, guess), spans)) }
		if confirms := size(secret) != size(wrong); confirms != want {
			t.Errorf("owners %v: %d bytes with a correct guess, %d with a wrong one", owners, size(secret), size(wrong))
		}
	}
}

func FuzzDecode(f *testing.F) {
	const limit = 1000

	f.Add(Append(nil, make([]byte, limit), Spans{{10, NoOwner}, {900, 1}}))
	f.Add(Append(nil, make([]byte, limit+1), Spans{{limit, 1}}))
	f.Add(binary.AppendUvarint(nil, 1<<31))
	f.Fuzz(func(t *testing.T, block []byte) {
		if data, _ := Decode(block, limit); len(data) > limit {
			t.Errorf("decoded %d bytes", len(data))
		}
	})
}
