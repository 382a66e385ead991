package cluster

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Whatever is written over the file, it may lose facts but invents none.
func FuzzProgressFile(f *testing.F) {
	f.Add(uint8(3), uint16(0), []byte{})
	f.Add(uint8(200), uint16(0), []byte{})
	f.Add(uint8(70), uint16(90), []byte{1})
	f.Add(uint8(5), uint16(300), make([]byte, 100))

	f.Fuzz(func(t *testing.T, terms uint8, offset uint16, garbage []byte) {
		fs := vfs.NewMem()
		p, err := openProgress(fs, "", "disk")
		if err != nil {
			t.Fatal(err)
		}

		var written history
		for i := range uint64(terms) {
			span := termSpan{Term: i + 1, First: 10*i + 1, Last: 10*i + 9, Command: 10*i + 3, Sum: uint32(i)}
			written = append(written, span)
			if err := p.extend(7, span); err != nil {
				t.Fatal(err)
			}
		}
		_, _ = p.file.WriteAt(garbage, int64(offset))

		if p, err = openProgress(fs, "", "disk"); err != nil {
			t.Fatal(err)
		}
		read := p.history(7)
		if newest := written[max(0, len(written)-keptTerms):]; len(garbage) == 0 && !slices.Equal(read, newest) {
			t.Errorf("read %v, want %v", read, newest)
		}
		if slices.ContainsFunc(read, func(s termSpan) bool { return !slices.Contains(written, s) }) {
			t.Errorf("read %v, but wrote %v", read, written)
		}

		if other, err := openProgress(fs, "", "another disk"); err != nil || len(other.groupIDs()) > 0 {
			t.Errorf("the file counts for another disk: %v", err)
		}
	})
}
