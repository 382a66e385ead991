package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/omnisales/edgerelay/cluster/testseed"
)

var header = Header{Cluster: "c", Time: 7, Version: "v1", Format: 2, KeyID: "0a0b0c0d", Groups: []Group{{0, 3}, {1, 0}, {2, 1 << 40}}}

func made(t testing.TB, compressed bool, sections ...[]byte) []byte {
	t.Helper()
	h := header
	h.Compressed = compressed

	var b bytes.Buffer
	var readers []io.Reader
	for _, s := range sections {
		readers = append(readers, iotest.OneByteReader(bytes.NewReader(s)))
	}
	if err := Write(&b, &h, readers); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestBackupReadsAsItWasWritten(t *testing.T) {
	sections := [][]byte{[]byte("webhooks"), nil, bytes.Repeat([]byte("events"), 100_000)}
	r, err := NewReader(iotest.HalfReader(bytes.NewReader(made(t, true, sections...))))
	if err != nil {
		t.Fatal(err)
	}
	if r.Header.Cluster != "c" || !slices.Equal(r.Header.Groups, header.Groups) {
		t.Errorf("%+v", r.Header)
	}
	i := 0
	err = r.EachSection(func(g Group, s io.Reader) error {
		if got, err := io.ReadAll(s); err != nil || !bytes.Equal(got, sections[i]) || g != header.Groups[i] {
			t.Errorf("section %d, %+v: %d bytes, %v", i, g, len(got), err)
		}
		i++
		return nil
	})
	if err != nil || i != 3 {
		t.Errorf("%d sections, %v", i, err)
	}
	if err := Write(io.Discard, &header, []io.Reader{iotest.ErrReader(errors.New("closed"))}); err == nil || !strings.Contains(err.Error(), "closed") {
		t.Errorf("a section that cannot be read: %v", err)
	}
}

// The test truncates the file at every position, changes every byte, and appends a byte.
func TestDamagedBackupIsRefused(t *testing.T) {
	for _, compressed := range []bool{false, true} {
		checkDamageIsNoticed(t, made(t, compressed, []byte("webhooks"), nil, bytes.Repeat([]byte("events"), 20)))
	}
}

func checkDamageIsNoticed(t *testing.T, whole []byte) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	if _, err := Verify(bytes.NewReader(whole)); err != nil {
		t.Fatal(err)
	}
	for i := range whole {
		if _, err := Verify(bytes.NewReader(whole[:i])); err != errForeign && err != errShort {
			t.Errorf("cut at %d: %v", i, err)
		}
		damaged := bytes.Clone(whole)
		damaged[i] ^= 1 << rng.IntN(8)
		if _, err := Verify(bytes.NewReader(damaged)); err == nil {
			t.Errorf("byte %d was changed and nothing is noticed", i)
		}
	}
	for name, b := range map[string][]byte{
		"not a backup of edgerelay": []byte("an archive of something else"), "unpack it": []byte("PK\x03\x04 an archive of something else"), "newer edgerelay": []byte(strings.Replace(string(whole), "backup 1", "backup 2", 1)), "damaged": append(bytes.Clone(whole), 0),
	} {
		if _, err := Verify(bytes.NewReader(b)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Verify(io.MultiReader(bytes.NewReader(whole[:40]), iotest.ErrReader(errors.New("reset by peer")))); err == nil || !strings.Contains(err.Error(), "reset by peer") {
		t.Errorf("a connection that breaks: %v", err)
	}
}

// A section comes from another node if this one has no replica of the partition.
func TestCutSectionGetsNoChecksum(t *testing.T) {
	lost := fmt.Errorf("read a group of another node: %w", io.ErrUnexpectedEOF)
	cut := io.MultiReader(strings.NewReader("eve"), iotest.ErrReader(lost))
	var b bytes.Buffer
	if err := Write(&b, &Header{Groups: []Group{{}}}, []io.Reader{cut}); !errors.Is(err, lost) {
		t.Errorf("Write: %v", err)
	}
	if _, err := Verify(&b); err != errShort {
		t.Errorf("Verify: %v", err)
	}
}
