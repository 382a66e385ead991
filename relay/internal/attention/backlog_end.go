package attention

import (
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// paceOf returns how many of a webhook's waiting deliveries succeed per second, or 0 if that is not known.
func (f *Facts) paceOf(w *relay.Webhook) float64 {
	measured := 0.0
	for _, o := range f.obstacles[w.Ordinal] {
		// The state names these rates, so the estimate must agree with them. But they count requests.
		switch {
		case w.Batch != nil:
		case o.Pace.PerSecond > 0:
			return o.Pace.PerSecond
		case o.Limit == relay.LimitRate && w.RateLimit != nil:
			return w.RateLimit.PerSecond
		}
		measured += o.Delivered
	}
	return measured
}

// describeBacklogEnd returns a sentence about the time that a webhook's waiting deliveries need, or "".
func (f *Facts) describeBacklogEnd(w *relay.Webhook) string {
	pending := f.Counts[w.Ordinal].Pending
	pace := f.paceOf(w)
	if pending == 0 || pace == 0 || w.Delay() > 0 { // with a delay, it is not known how many of them are due
		return ""
	}

	seconds := min(math.Ceil(float64(pending)/pace), math.MaxInt32)
	needed := time.Duration(seconds) * time.Second
	if needed > time.Minute {
		needed = needed.Round(time.Minute)
	}

	about := "about "
	if w.LatestOnly != nil { // some will be replaced
		about = "at most "
	}
	return "At the present pace, the waiting deliveries need " + about + render.Duration(needed) + "."
}
