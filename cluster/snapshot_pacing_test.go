package cluster

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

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
