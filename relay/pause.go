package relay

import "time"

// Pauses says whether all deliveries of the cluster are paused, and when they were before. A stored value is
// immutable.
type Pauses struct {
	Since int64   `json:"since"` // unix ms; 0: deliveries are not paused
	Past  []Pause `json:"past,omitempty"`
}

// Pause is a period, in unix ms, in which nothing was delivered.
type Pause struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Paused reports whether deliveries are paused now.
func (p *Pauses) Paused() bool { return p != nil && p.Since != 0 }

// Back returns the time that is d before now, not counting pauses. So a pause doesn't make waiting deliveries older.
func (p *Pauses) Back(now time.Time, d time.Duration) time.Time {
	if p == nil {
		return now.Add(-d)
	}
	if p.Paused() {
		now = earlier(now, time.UnixMilli(p.Since))
	}
	for i := len(p.Past) - 1; i >= 0; i-- {
		from, to := time.UnixMilli(p.Past[i].From), time.UnixMilli(p.Past[i].To)
		if now.Sub(to) >= d {
			break
		}
		d -= max(now.Sub(to), 0)
		now = earlier(now, from)
	}
	return now.Add(-d)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
