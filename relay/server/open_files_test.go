package server

import (
	"testing"
)

func TestFilesAreSharedWithinTheLimit(t *testing.T) {
	for _, c := range []Config{{MaxInFlight: 1024, MaxStreams: 4096}, {MaxInFlight: 1, MaxStreams: 1}, {MaxInFlight: 50_000, MaxStreams: 100_000}} {
		for limit := minFiles; limit < 1<<21; limit += 1 + limit/7 {
			s := c.shareFiles(limit, c.MaxInFlight)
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
	if s := c.shareFiles(16384, c.MaxInFlight); s.attempts != c.MaxInFlight || s.streams != c.MaxStreams {
		t.Errorf("the limit that the warning asks for is not enough: %+v", s)
	}
}

func TestRequestsInFlightFitTheMachine(t *testing.T) {
	for _, c := range []struct {
		flag, mib, cores, files, want int
		setBy                         string
	}{
		{0, 256, 2, 65536, 1024, "memory"},
		{0, 1024, 8, 65536, 2048, "memory"},
		{0, 2048, 2, 65536, 4096, "CPU cores"},
		{0, 65536, 4, 65536, 8192, "CPU cores"},
		{0, 65536, 4, 16384, 3578, "CPU cores"},
		{0, 2048, 2, 1024, 156, "CPU cores"},
		{64, 2048, 2, 65536, 64, "--max-in-flight"},
		{10_000, 256, 1, 65536, 10_000, "--max-in-flight"},
	} {
		config := Config{MaxInFlight: c.flag, MaxStreams: 4096}
		wanted, setBy := config.wantedAttempts(shareMemory(uint64(c.mib)<<20, 0), c.cores)
		if got := config.shareFiles(c.files, wanted).attempts; got != c.want || setBy != c.setBy {
			t.Errorf("%+v: got %d, wanted for %s", c, got, setBy)
		}
	}
}
