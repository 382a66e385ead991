package stats

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestRatesAreOfTheTimeThatWasCounted(t *testing.T) {
	const step = partitionstate.StatsBucketMS
	events := func(n, backlog int64) partitionstate.Counters {
		return partitionstate.Counters{{Kind: partitionstate.CountEvents}: n, {Kind: partitionstate.CountBacklog}: backlog}
	}
	// The totals start 100 s before the end of step 11, and step 13 has lasted 20 s. There are 2 events per second.
	totals := &partitionstate.Totals{
		Since: 12*step - 100_000, Pending: 5, PendingAtEnd: 5,
		Steps: map[int64]partitionstate.Counters{11 * step: events(200, 0), 12 * step: events(600, 30), 13 * step: events(40, -35)},
	}
	now := int64(13*step + 19_999)
	s := newTotalsJSON(totals, statsRange{since: step, until: now, last: now, step: step}, now)
	if s.CompleteSince != web.TimeOfMS(totals.Since) || s.EventsPerSecond != 2 || len(s.Series) != 3 {
		t.Fatalf("%+v", s)
	}
	for i, backlog := range []int64{10, 40, 5} {
		if p := s.Series[i]; p.EventsPerSecond != 2 || *p.Backlog != backlog {
			t.Errorf("step %d: %v events per second, backlog %d", i, p.EventsPerSecond, *p.Backlog)
		}
	}
}
