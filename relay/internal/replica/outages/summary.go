package outages

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/internal/systemevent"
)

const (
	maxFailures = 20_000 // of a webhook that are read in one partition
	maxExamples = 3
	// maxAttempts bounds the attempts of a webhook that are read in one partition. A busy webhook makes more between two
	// rounds. Then its recovery is dated a few seconds late.
	maxAttempts = 200
)

// cause is a group of failures with the same reason.
type cause struct {
	count  int
	newest relay.Failure
}

// summarize summarizes the deliveries of a webhook that failed in the window of its last summary, also if they were
// replayed since. If all of them have succeeded since, there is nothing to report, and the count is 0. Failed system
// events don't count, because they would cause further ones.
func summarize(readers []state.Reader, row *metastate.OutageReport) (*systemevent.Summary, error) {
	var s systemevent.Summary
	open := false
	first, last := row.Until, int64(0)
	causes := map[relay.FailureCause]*cause{}
	for _, r := range readers {
		rows := 0
		err := partitionstate.Failures(r, row.Webhook, 0, func(f *relay.Failure) bool {
			rows++
			if f.FailedAt <= row.From || f.FailedAt > row.Until || relay.Reserved(f.EventType) {
				return rows < maxFailures
			}
			key := relay.FailureCause{ResponseCode: f.StatusCode, Error: relay.CommonError(f.Error)}
			c := causes[key]
			if c == nil {
				c = &cause{}
				causes[key] = c
			}
			if c.count++; f.FailedAt > c.newest.FailedAt {
				c.newest = *f
			}
			if c.count > s.CauseCount {
				s.CauseCount = c.count
			}
			if len(s.Examples) < maxExamples {
				s.Examples = append(s.Examples, *f)
			}
			s.Count++
			open = open || f.State != relay.Succeeded
			first, last = min(first, f.FailedAt), max(last, f.FailedAt)
			return rows < maxFailures
		})
		if err != nil {
			return nil, err
		}
	}
	if !open {
		return &systemevent.Summary{}, nil
	}
	for _, c := range causes {
		if c.count == s.CauseCount && c.newest.FailedAt >= s.Cause.FailedAt {
			s.Cause = c.newest
		}
	}
	s.First, s.Last = time.UnixMilli(first), time.UnixMilli(last)
	return &s, nil
}

// recoveredAt returns when a webhook first succeeded after it went down (unix ms), or 0 if it hasn't.
func recoveredAt(readers []state.Reader, row *metastate.OutageReport) (first int64, err error) {
	for _, r := range readers {
		rows := 0
		err := partitionstate.Attempts(r, row.Webhook, 0, 0, func(a *relay.Attempt) bool {
			rows++
			if ended := a.StartedAt + a.DurationUS/1000; a.StartedAt > row.DownSince && a.State == relay.Succeeded && !a.Test && (first == 0 || ended < first) {
				first = ended
			}
			return a.StartedAt > row.DownSince && rows < maxAttempts
		})
		if err != nil {
			return 0, err
		}
	}
	return first, nil
}
