package clustercmd

import (
	"fmt"
	"io"
)

// reserveWriter writes to a file in dir while a share of the disk stays free. A node on the same disk would refuse
// events if a backup filled it.
type reserveWriter struct {
	to      io.Writer
	dir     string
	percent int
}

func (w reserveWriter) Write(b []byte) (int, error) {
	free, total, err := diskSpace(w.dir)
	if err != nil {
		return 0, fmt.Errorf("--leave-free: %w", err)
	}

	reserve := total / 100 * uint64(w.percent)
	if free < reserve+uint64(len(b)) {
		return 0, fmt.Errorf("less than %d %% of the disk would stay free (--leave-free): move %s to another disk, "+
			"or delete older backups and lower --keep", w.percent, w.dir)
	}
	return w.to.Write(b)
}
