package failures

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// A request to replay is either refused or selects something.
func FuzzReplayRequest(f *testing.F) {
	f.Add(`{"failure_id":"fail_1"}`)
	f.Add(`{"failure_ids":["a","b"]}`)
	f.Add(`{"since":"2025-01-16T10:30:00Z","until":1737023400}`)
	f.Add(`{"all":true}`)

	f.Fuzz(func(t *testing.T, body string) {
		_, _ = decode.ParseTime(body, "since") // the same text as a parameter must not panic

		c, err := readReplay([]byte(body), "replay", false)
		if err == nil && !c.all && !c.Ranged && len(c.ids) == 0 {
			t.Fatalf("%q replays nothing", body)
		}
	})
}
