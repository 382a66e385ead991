package server

import (
	"log/slog"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"
)

func TestDebugAddrRecordsMutexAndBlockProfiles(t *testing.T) {
	stop, err := serveDebug("127.0.0.1:0", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	if got := runtime.SetMutexProfileFraction(-1); got != mutexProfileFraction {
		t.Errorf("the mutex profile has the fraction %d, want %d", got, mutexProfileFraction)
	}

	// The runtime doesn't return the rate of the block profile, so the test blocks until it is sampled.
	for range 100 {
		<-time.After(blockProfileRate)

		var profile strings.Builder
		if err := pprof.Lookup("block").WriteTo(&profile, 1); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(profile.String(), t.Name()) {
			return
		}
	}
	t.Error("the block profile has no wait of this test")
}
