package dryrun

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// A request for a dry run is either refused or selects one event.
func FuzzInput(f *testing.F) {
	f.Add(`{"event":"a.b","data":{"n":1.0},"config":{}}`)
	f.Add(`{"event_id":"evt_1","data":{}}`)

	f.Fuzz(func(t *testing.T, body string) {
		var in Input
		accepted := decode.Fields([]byte(body), in.Field) == nil && in.check() == nil
		if accepted && in.data != nil && (in.Single || !in.byType) {
			t.Fatalf("%q runs two events or none", body)
		}
	})
}
