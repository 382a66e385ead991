package server

import (
	"testing"
)

func TestFilesAreSharedWithinTheLimit(t *testing.T) {
	for _, c := range []Config{{MaxInFlight: 1024, MaxStreams: 4096}, {MaxInFlight: 1, MaxStreams: 1}, {MaxInFlight: 50_000, MaxStreams: 100_000}} {
		for limit := minFiles; limit < 1<<21; limit += 1 + limit/7 {
			s := c.shareFiles(limit)
			if sum := otherFiles + 2*s.tables + s.images + s.nodes + s.clients + s.idle + s.attempts; sum > limit {
				t.Errorf("%d files are shared of %d: %+v", sum, limit, s)
			}
			if min(s.images, s.nodes, s.clients-s.streams, s.streams, s.attempts, s.idle) < 1 {
				t.Errorf("of %d files somebody gets none: %+v", limit, s)
			}
			if s.attempts > c.MaxInFlight || s.streams > c.MaxStreams {
				t.Errorf("of %d files more are given than were asked for: %+v", limit, s)
			}
		}
	}
	c := Config{MaxInFlight: 1024, MaxStreams: 4096}
	if s := c.shareFiles(16384); s.attempts != c.MaxInFlight || s.streams != c.MaxStreams {
		t.Errorf("the limit that the warning asks for is not enough: %+v", s)
	}
}
