package cluster

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
)

// Random operations on batches give the same results as on a map, before and after the commit.
func TestBatchReadsAndCommitsItsWrites(t *testing.T) {
	longtest.Skip(t)
	node, _ := mustStart(t, testOptions(t, vfs.NewMem()), 0)
	want := map[string]uint64{}
	checkAll := func(scan func(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error) error {
		got := map[string]uint64{}
		err := scan(nil, nil, false, func(key, value []byte) bool {
			got[string(key)] = binary.BigEndian.Uint64(value)
			return true
		})
		if !maps.Equal(got, want) {
			t.Fatalf("the rows are %v, want %v", got, want)
		}
		return err
	}
	rng := rand.New(rand.NewPCG(1, 2))
	step := func(b *Batch) error {
		key, n := []byte{byte(rng.IntN(3)), byte(rng.IntN(5))}, rng.Uint64N(100)
		switch choice := rng.IntN(60); {
		case choice == 0:
			delete(want, string(key))
			delete(want, string([]byte{key[0], key[1] + 1}))
			return b.DeleteRange(key, []byte{key[0], key[1] + 2})
		case choice == 1:
			return checkAll(b.Scan)
		case choice < 8:
			value, ok, err := b.Get(key)
			if n, exists := want[string(key)]; ok != exists || ok && binary.BigEndian.Uint64(value) != n {
				t.Fatalf("key %x has the value %x, want %d (exists: %t)", key, value, n, exists)
			}
			return err
		case choice < 18:
			delete(want, string(key))
			return b.Delete(key)
		case choice < 30:
			want[string(key)] += n
			return b.Merge(key, binary.BigEndian.AppendUint64(nil, n))
		}
		want[string(key)] = n
		return b.Set(key, binary.BigEndian.AppendUint64(nil, n))
	}
	for range 1000 {
		b := newBatch(node, 1)
		var keys [][]byte
		for range rng.IntN(10) {
			keys = append(keys, []byte{byte(rng.IntN(3)), byte(rng.IntN(5))})
		}
		if err := b.Prefetch(keys); err != nil {
			t.Fatal(err)
		}

		for range rng.IntN(30) {
			if err := step(b); err != nil {
				t.Fatal(err)
			}
		}
		if err := b.commit(); err != nil {
			t.Fatal(err)
		}
		b.close()
		if err := checkAll(View{1, node.state}.Scan); err != nil {
			t.Fatal(err)
		}
	}
}
