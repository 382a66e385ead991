package cluster

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestLogIsKeptUntilTheReceiverHasCaughtUp(t *testing.T) {
	var s catchingUp
	now := time.Now()
	check := func(what string, match uint64, after time.Duration, want bool) {
		t.Helper()
		if got := s.needsLog([]Member{{Server: "b", Match: match, LastContact: now.Add(after)}}, 500, 10, now.Add(after)); got != want {
			t.Errorf("%s: %v", what, got)
		}
	}
	check("no snapshot is being sent", 0, 0, false)
	end, other := s.begin("b", 100), s.begin("c", 90)
	check("a snapshot is being sent for an hour", 0, time.Hour, true)
	other()
	end()
	check("b has the snapshot, but not the entries after it", 300, keptLogTimeout/2, true)
	check("b is still catching up", 300, 2*keptLogTimeout, true)
	check("b has caught up, c does not answer", 490, 2*keptLogTimeout, false)
}

// The rate is limited while the log has space for new entries. After that it is not, because the transfer would be
// useless.
func TestSnapshotRateIsLimitedWhileTheLogHasSpace(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began, unlimited := time.Now(), false
		limit := &rateLimit{ctx: t.Context(), perSecond: 100 << 10, unlimited: func() bool { return unlimited }}
		p := rateLimitedReader{bytes.NewReader(make([]byte, 3<<20)), limit}
		check := func(what string, least, most time.Duration) {
			t.Helper()
			if _, err := io.CopyN(io.Discard, p, 1<<20); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took < least || took > most {
				t.Errorf("%s: a megabyte took %v", what, took)
			}
			began = time.Now()
		}
		check("with space", 10*time.Second, 11*time.Second)
		unlimited = true
		check("without space", 0, time.Second)
		unlimited = false
		time.Sleep(time.Hour)
		began = time.Now()
		check("after a pause of an hour", 10*time.Second, 11*time.Second)
	})
}
