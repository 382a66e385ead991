package peer_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// Nodes of neighbouring releases exchange these structs as JSON, so a renamed Go field keeps its key.
func TestMessagesKeepTheirJSONKeys(t *testing.T) {
	for _, c := range []struct {
		message any
		keys    string
	}{
		{metastate.Result{}, "Answer Chain Deleted Err ExpiredLinks Floors Forgotten Format Job Keys Node Only Pauses Placement Plugins Released Store Type Webhook"},
		{relay.Outcome{}, "AcceptedAt Attempt DurationUS Error EventID EventType Evidence Judged Line NextAt Node Notices Outage Parked Probe ResponseBytes Sequence StartedAt State StatusCode Test Webhook"},
		{relay.Event{}, "AcceptedAt Channels CreatedAt Data ErasedAt Faulty ID OrderingKey Sequence Store Targets Type"},
		{relay.Target{}, "Revision Webhook"},
		{relay.DeliveryHealth{}, "NextAt Reason Since Status"},
		{relay.PluginStats{}, "Buckets Calls Errors Memory Name Seconds Store Version"},
		{relay.Error{}, "Code EventID Field Message RetryAfter"},
		{cluster.KeyRange{}, "Lower Upper"},
	} {
		b, err := json.Marshal(c.message)
		if err != nil {
			t.Fatal(err)
		}
		var fields map[string]any
		if err := json.Unmarshal(b, &fields); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(fields)), " "); got != c.keys {
			t.Errorf("%T has the keys\n%s, want\n%s", c.message, got, c.keys)
		}
	}
}
