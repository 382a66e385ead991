package server

import (
	"errors"
	"time"
)

// maxOpenFiles stops `edgerelay serve` before it opens its data. A node relies on what Windows lacks: limits of
// processes, synced directories, owners of files.
func maxOpenFiles() (int, error) {
	return 0, errors.New("a node needs Linux or macOS. On Windows, use the other commands with --server")
}

func accessDir(string) error { return nil }

func releasePages([]byte) {}

func cpuTime() time.Duration { return 0 }
