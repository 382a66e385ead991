package concern

import "time"

// RefusedEvents counts the events of a tenant that were refused for one reason. It has no text of a request.
type RefusedEvents struct {
	Tenant uint32 `json:"tenant"` // 0: the request had no known key or tenant
	Reason string `json:"reason"`
	Sender string `json:"sender"` // the key or inbound endpoint of the last one, or ""
	Count  int    `json:"count"`
	Since  int64  `json:"since"` // unix ms
	Last   int64  `json:"last"`
	Ends   int64  `json:"ends"` // when they stop counting, unless more follow
	// RunSince is since when they have come without a pause of refusalPause; 0: not known.
	RunSince int64 `json:"run_since,omitempty" since:"10"`
}

// refusalPause ends a run of refusals. It is part of the command format.
const refusalPause = 150 * time.Second

// Plus adds further refusals with the same tenant and reason. The count starts again if it had ended before them.
func (r RefusedEvents) Plus(next RefusedEvents) RefusedEvents {
	if r.Ends > next.Since {
		next.Count += r.Count
		next.Since = min(next.Since, r.Since)
	}
	if r.RunSince != 0 && next.RunSince-r.Last < refusalPause.Milliseconds() {
		next.RunSince = min(next.RunSince, r.RunSince)
	}
	return next
}
