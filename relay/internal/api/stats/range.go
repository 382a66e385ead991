package stats

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// statsRange is the time range of statistics, in unix ms.
type statsRange struct {
	name         string // of the window; "" if the request has since or until
	since, until int64
	last         int64 // the last moment that belongs to the range
	step         int64 // of the series, in ms; a multiple of partitionstate.StatsBucketMS
}

// windows has the length of each window and of one step in its series.
var windows = map[string]struct{ span, step time.Duration }{
	"1h": {time.Hour, 5 * time.Minute}, "24h": {24 * time.Hour, time.Hour}, "7d": {7 * 24 * time.Hour, 6 * time.Hour},
}

// seriesSteps has the steps of a series that fits any range. They divide a day, so every day begins with a step.
var seriesSteps = []time.Duration{
	5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
}

// maxPoints limits the steps of a series that fits any range.
const maxPoints = 100

const day = 24 * time.Hour

func stepFor(span time.Duration) time.Duration {
	for _, step := range seriesSteps {
		if span <= maxPoints*step {
			return step
		}
	}
	days := (span + maxPoints*day - 1) / (maxPoints * day)
	return days * day
}

// readStatsRange reads the parameters window, since and until.
func readStatsRange(r *web.Request) (s statsRange, err error) {
	q, now := r.QueryArgs(), r.Node.Now().UnixMilli()
	s.name = string(q.Peek("window"))
	if len(q.Peek("since"))+len(q.Peek("until")) == 0 {
		s.name = cmp.Or(s.name, "24h")
		w, ok := windows[s.name]
		if !ok {
			return s, relay.Invalid("window", "must be 1h, 24h or 7d")
		}
		s.since, s.until, s.last, s.step = now-w.span.Milliseconds(), now, now, w.step.Milliseconds()
		s.since -= s.since % partitionstate.StatsBucketMS
		return s, nil
	}
	if s.name != "" {
		return s, relay.Invalid("window", "can't be combined with since and until; leave it out")
	}
	p := web.Params{Request: r}
	s.until = min(p.Time("until", now), now)
	s.since = p.Time("since", s.until-day.Milliseconds())
	if p.Err != nil {
		return s, p.Err
	}
	if s.since >= s.until {
		return s, relay.Invalid("since", "must be before until and before the current time")
	}
	s.last = s.until - 1
	// Older statistics are deleted. If the range is older, the series has no points.
	s.since = max(s.since, now-r.Node.Retention().Milliseconds())
	s.since -= s.since % partitionstate.StatsBucketMS
	s.until = max(s.until, s.since)
	s.step = stepFor(time.Duration(s.until-s.since) * time.Millisecond).Milliseconds()
	return s, nil
}
