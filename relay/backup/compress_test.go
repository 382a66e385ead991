package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
)

func noise(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b) // never fails
	return b
}

func sectionsOf(file []byte) (sections [][]byte, err error) {
	r, err := NewReader(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}

	err = r.EachSection(func(_ Group, section io.Reader) error {
		content, err := io.ReadAll(section)
		sections = append(sections, content)
		return err
	})
	return sections, err
}

// withFrame returns a compressed backup with the right checksum, whose only section is one frame.
func withFrame(frame []byte) []byte {
	var b bytes.Buffer
	w := &writer{to: &b, sum: sha256.New()}
	w.write([]byte(magic))
	w.frame([]byte(`{"groups":[{}],"compressed":true}`))
	w.frame(frame)
	w.frame(nil)
	w.frame(w.sum.Sum(binary.BigEndian.AppendUint64(nil, w.count)))
	return b.Bytes()
}

func compressedZeros(t testing.TB, n int) []byte {
	t.Helper()
	encoder, err := newEncoder()
	if err != nil {
		t.Fatal(err)
	}
	return encoder.EncodeAll(make([]byte, n), nil)
}

func TestSectionsOfAnySizeAreReadBack(t *testing.T) {
	for _, size := range []int{0, 1, chunkSize - 1, chunkSize, chunkSize + 1, 2 * chunkSize} {
		for _, compressed := range []bool{false, true} {
			want := [][]byte{noise(1, size), make([]byte, size), noise(2, 10)}
			got, err := sectionsOf(made(t, compressed, want...))
			if err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
				t.Errorf("sections of %d bytes differ, compressed: %t, error: %v", size, compressed, err)
			}
		}
	}
}

func TestSectionsShareNoCompression(t *testing.T) {
	secret := noise(1, 200)
	other := noise(2, 200)
	size := func(metadata, events []byte) int { return len(made(t, true, metadata, events, nil)) }

	if size(secret, secret) != size(secret, other) {
		t.Error("the size shows that an event repeats a secret")
	}
	if size(nil, slices.Concat(secret, secret)) >= size(nil, slices.Concat(secret, other)) {
		t.Error("a repetition within a section is not compressed")
	}
}

func TestDecompressionIsBounded(t *testing.T) {
	chunk := compressedZeros(t, chunkSize)
	if _, err := sectionsOf(withFrame(chunk)); err != nil {
		t.Fatal(err)
	}

	for name, frame := range map[string][]byte{
		"one large frame":   compressedZeros(t, maxFrame+1),
		"many small frames": bytes.Repeat(chunk, 100),
		"half a frame":      chunk[:len(chunk)/2],
		"plain text":        []byte("events"),
	} {
		if _, err := Verify(bytes.NewReader(withFrame(frame))); err != errDamaged {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The input serves as a file, as a compressed frame, and as the content of a section.
func FuzzBackup(f *testing.F) {
	f.Add(made(f, false, []byte("webhooks"), nil, []byte("events")))
	f.Add(made(f, true, []byte("webhooks"), nil, []byte("events")))
	f.Add(compressedZeros(f, 100))
	f.Add(compressedZeros(f, 2*maxFrame))

	f.Fuzz(func(t *testing.T, input []byte) {
		_, _ = sectionsOf(input) // must not panic

		if got, _ := sectionsOf(withFrame(input)); len(got[0]) > maxFrame {
			t.Errorf("a frame became %d bytes", len(got[0]))
		}
		if got, err := sectionsOf(made(t, true, nil, input, nil)); err != nil || !bytes.Equal(got[1], input) {
			t.Errorf("the section differs, error: %v", err)
		}
	})
}
