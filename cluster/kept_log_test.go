package cluster

import "testing"

func TestDiskReserve(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct{ total, want uint64 }{{100 * mb, 25 * mb}, {1000 * mb, 250 * mb}, {4000 * mb, 512 * mb}, {100_000 * mb, 5000 * mb}} {
		if got := DiskReserve(c.total); got != c.want {
			t.Errorf("on a disk of %d MB the reserve is %d MB, want %d", c.total/mb, got/mb, c.want/mb)
		}
	}
}
