package attention

import (
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// paceOf returns how many of a webhook's waiting deliveries succeed per second, or 0 if that is not known.
func (f *Facts) paceOf(w *relay.Webhook) float64 {
	var measured, allowed float64
	for _, o := range f.obstacles[w.Ordinal] {
		measured += o.Delivered
		allowed = max(allowed, o.Pace.PerSecond)
		if o.Limit == relay.LimitRate && w.RateLimit != nil {
			allowed = w.RateLimit.PerSecond
		}
	}

	// The allowed rate counts requests, including refused ones. It serves until the first measurement.
	if measured == 0 && w.Batch == nil {
		return allowed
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
