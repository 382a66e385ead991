package outages

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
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

// due is a webhook about which a system event may be due.
type due struct {
	Row               *metastate.OutageReport
	Summary, Recovery bool
}

// findings is what the partitions have about a due webhook.
type findings struct {
	// The failures in the window of the last summary, also if they were replayed since. Failed system events don't
	// count, because they would cause further ones.
	Causes   map[relay.FailureCause]cause
	Examples []relay.Failure
	First    int64 // unix ms
	Open     bool  // not all of them have succeeded since
	Awaiting int   // how many of them await an automatic resend
	AtLeast  bool  // some failures were not read

	RecoveredAt int64 // when it first succeeded after it went down, unix ms; 0: it hasn't
}

// cause is a group of failures with the same reason.
type cause struct {
	Count  int
	Newest relay.Failure
}

var findingsQuery = query.Define("outages.findings", func(s query.Source, all []due) (_ []findings, err error) {
	found := make([]findings, len(all))
	for i, d := range all {
		if err == nil && d.Summary {
			err = found[i].readFailures(s, d.Row, maxFailures)
		}
		if err == nil && d.Recovery {
			err = found[i].readRecovery(s, d.Row)
		}
	}
	return found, err
})

func (f *findings) readFailures(r state.Reader, row *metastate.OutageReport, limit int) error {
	rows := 0
	return partitionstate.Failures(r, row.Webhook, 0, func(x *relay.Failure) bool {
		// Any unread failure may be in the window, because it keeps its place in the queue if a replay fails.
		if rows == limit {
			f.AtLeast = true
			return false
		}
		rows++

		if x.FailedAt > row.From && x.FailedAt <= row.Until && !relay.Reserved(x.EventType) {
			f.addCause(cause{1, *x})
			f.add(findings{Examples: []relay.Failure{*x}, First: x.FailedAt, Open: x.State != relay.Succeeded})
			if x.AwaitsResend() {
				f.Awaiting++
			}
		}
		return true
	})
}

func (f *findings) readRecovery(r state.Reader, row *metastate.OutageReport) error {
	rows := 0
	return partitionstate.Attempts(r, row.Webhook, 0, 0, func(a *relay.Attempt) bool {
		if a.StartedAt > row.DownSince && a.State == relay.Succeeded && !a.Test {
			f.add(findings{RecoveredAt: a.StartedAt + a.DurationUS/1000})
		}
		rows++
		return a.StartedAt > row.DownSince && rows < maxAttempts
	})
}

func (f *findings) add(other findings) {
	for _, c := range other.Causes {
		f.addCause(c)
	}

	room := maxExamples - len(f.Examples)
	f.Examples = append(f.Examples, other.Examples[:min(room, len(other.Examples))]...)
	f.First = relay.Earliest(f.First, other.First)
	f.Awaiting += other.Awaiting
	f.Open = f.Open || other.Open
	f.AtLeast = f.AtLeast || other.AtLeast
	f.RecoveredAt = relay.Earliest(f.RecoveredAt, other.RecoveredAt)
}

func (f *findings) addCause(c cause) {
	if f.Causes == nil {
		f.Causes = map[relay.FailureCause]cause{}
	}

	key := relay.FailureCause{ResponseCode: c.Newest.StatusCode, Error: relay.CommonError(c.Newest.Error)}
	known := f.Causes[key]
	c.Count += known.Count
	if known.Newest.FailedAt >= c.Newest.FailedAt {
		c.Newest = known.Newest
	}
	f.Causes[key] = c
}

// summary returns the summary of the failures in a window, or nil if all of them have succeeded since.
func (f *findings) summary(row *metastate.OutageReport) *systemevent.Summary {
	allUnread := f.AtLeast && len(f.Causes) == 0
	if !f.Open && !allUnread {
		return nil
	}

	s := &systemevent.Summary{WillResend: f.Awaiting, Examples: f.Examples, First: time.UnixMilli(f.First)}
	var last int64
	for _, c := range f.Causes {
		s.Count += c.Count
		last = max(last, c.Newest.FailedAt)
		if c.Count > s.CauseCount || c.Count == s.CauseCount && c.Newest.FailedAt > s.Cause.FailedAt {
			s.CauseCount = c.Count
			s.Cause = c.Newest
		}
	}
	s.Last = time.UnixMilli(last)

	if f.AtLeast {
		s.AtLeast = true
		s.Count = max(s.Count, 1) // a window begins with a failure
		// A replay between these times must include the unread failures.
		s.First = time.UnixMilli(row.From)
		s.Last = time.UnixMilli(row.Until)
	}
	return s
}
