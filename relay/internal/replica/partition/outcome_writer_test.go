package partition

import (
	"testing"
	"time"
)

// Slow commits lead to fewer and larger entries of outcomes.
func TestBatchWindowFollowsCommits(t *testing.T) {
	for commit, want := range map[time.Duration]time.Duration{
		0:                      batchWindow,
		2 * time.Millisecond:   batchWindow,
		8 * time.Millisecond:   4 * batchWindow,
		500 * time.Millisecond: maxBatchWindow,
	} {
		if got := windowAfter(commit); got != want {
			t.Errorf("after a commit of %v the window is %v, want %v", commit, got, want)
		}
	}
}
