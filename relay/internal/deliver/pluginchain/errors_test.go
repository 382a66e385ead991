package pluginchain

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// A call is a node's number and one of these letters: c crashes on a new event, s on the same one again, r on a retry,
// v in another version, and e after an edit of the webhook; o is ok; t times out.
func TestQuarantineNeedsFiveNewEventsInARowOverAllNodes(t *testing.T) {
	for calls, want := range map[string]bool{
		"0c 0c 0c 0c":             false,
		"0c 0c 0c 0c 0c":          true,
		"1o 0c 1c 2c 1c 0c":       true,
		"0c 0c 0o 0c 0c 0c":       false,
		"0c 0c 1o 0c 0c 0c":       false,
		"0c 0c 1o 0c 0c 0c 0c 0c": true,
		"0c 0t 1c 2t 0c 1t 2c 0c": true,
		"0t 0t 0t 0t 0t 0c":       false,
		"0c 0s 0c 0s 0c 0c":       false,
		"0c 0r 0c 0r 0c 0c":       false,
		"0c 0c 0v 1v 0c 0c":       false,
		"0c 0c 1c 1c 0e 0c 0c":    false,
	} {
		var nodes [3]Errors
		w := &relay.Webhook{Ordinal: 1}
		now := time.Unix(1_700_000_000, 0)
		event := 0
		for _, call := range strings.Fields(calls) {
			kind := call[1]
			step := relay.PluginStep{Name: "a", Crashed: kind != 'o' && kind != 't', NodeFailed: kind == 't'}
			switch kind {
			case 's':
				event--
			case 'v':
				step.Version++
			case 'e':
				w.UpdatedAt++
			}

			event++
			w.Version++ // as with a new login
			now = now.Add(time.Second)
			// The same version works at another place of the chain.
			r := Result{ChainResult: &relay.ChainResult{Steps: []relay.PluginStep{{Name: "a"}, step}}}
			nodes[call[0]-'0'].Note(w, strconv.Itoa(event), r, now, func(int) bool { return kind != 'r' })
		}

		got := false
		for _, own := range nodes[0].Crashes(w, now) {
			got = got || KeepsCrashing(own, append(nodes[1].Crashes(w, now), nodes[2].Crashes(w, now)...))
		}
		if got != want {
			t.Errorf("%s: quarantine is %v", calls, got)
		}
	}
}
