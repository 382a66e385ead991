package flows

import (
	"math"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// The rule measures time in the buckets of the statistics, which are numbered from 1970 on.
const (
	hour = 3600 * 1000 / partitionstate.StatsBucketMS
	day  = 24 * hour
	week = 7 * day
)

func bucketOf(t time.Time) int { return int(t.UnixMilli() / partitionstate.StatsBucketMS) }
func startOf(bucket int) time.Time {
	return time.UnixMilli(int64(bucket) * partitionstate.StatsBucketMS)
}

// scales are the lengths of windows. A flow is noticed at the shortest one that it fills.
var scales = []int{1, 2, hour / 2, 2 * hour}

const (
	// A steady flow has enoughEvents in nearly every window, and fewestEvents in all.
	enoughEvents = 10
	fewestEvents = 4
	// recentWindows are the empty window, the one in which the flow stopped, and three before them.
	recentWindows = 5
)

// window is the buckets [From, End).
type window struct{ From, End int }

func (w window) length() int             { return w.End - w.From }
func (w window) back(buckets int) window { return window{w.From - buckets, w.End - buckets} }
func (w window) recent() window          { return window{w.End - recentWindows*w.length(), w.End} }

// beforeRecent returns the two buckets before w.recent().
func (w window) beforeRecent() window { return window{w.recent().From - 2, w.recent().From} }

// earlierDays returns the same time on the last seven days, yesterday first. Each has a margin of at least an hour,
// because daylight saving time moves a closing time that far.
func (w window) earlierDays() (days []window) {
	margin := max(hour, w.length())
	for ago := day; ago <= week; ago += day {
		days = append(days, window{w.From - margin, w.End + margin}.back(ago))
	}
	return days
}

// series has the events of one flow, by bucket.
type series map[int]int

func (s series) sum(w window) (n int) {
	for bucket := w.From; bucket < w.End; bucket++ {
		n += s[bucket]
	}
	return n
}

// levelBefore returns the events per window before the flow stopped, or 0 if it was not steady then.
func (s series) levelBefore(w window) int {
	var counts []int
	for i := 2; i < recentWindows; i++ {
		counts = append(counts, s.sum(w.back(i*w.length())))
	}

	slices.Sort(counts)
	if counts[0] < fewestEvents || median(counts) < enoughEvents {
		return 0
	}
	return median(counts)
}

// levelDuring returns the events per window in a period, and whether the flow was steady. The windows overlap, so
// that a pause is found wherever it begins.
func (s series) levelDuring(period window, scale int) (level int, steady bool) {
	var counts []int
	for from := period.From; from+scale <= period.End; from++ {
		counts = append(counts, s.sum(window{from, from + scale}))
	}

	if len(counts) < hour { // most of the period has expired
		return 0, false
	}

	// One window in twelve may be thin, because even a busy flow has some by chance.
	slices.Sort(counts)
	return median(counts), counts[0] >= fewestEvents && counts[len(counts)/12] >= enoughEvents
}

func median(sorted []int) int { return sorted[len(sorted)/2] }

// burstSize estimates how many events arrive together, as the variance of the buckets divided by their mean. It is 1
// for independent events, and 0 for a fixed schedule.
func (s series) burstSize(period window, scale, level int) float64 {
	// Long windows compare buckets that are an hour apart, so that a scheduled job counts as regular.
	distance := 1
	if scale >= hour/2 {
		distance = hour
	}

	// Peaks are cut off, because an import on top of a flow makes no gap more likely.
	peak := level * 3 / 2

	var squares, sum float64
	for bucket := period.From + distance; bucket < period.End; bucket++ {
		a := float64(min(s[bucket-distance], peak))
		b := float64(min(s[bucket], peak))
		squares += (a - b) * (a - b)
		sum += a + b
	}
	return squares / max(sum, 1)
}

// habit describes a flow at one time of day, over the last seven days.
type habit struct {
	activeDays, steadyDays       int
	activeWeekAgo, steadyWeekAgo bool
	level                        float64 // events per window
	burstSize                    float64
}

func (s series) habitAt(w window, firstKept int) (h habit) {
	var days, weights, bursts float64
	for _, period := range w.earlierDays() {
		period.From = max(period.From, firstKept)
		active := s.sum(period) > 0
		level, steady := s.levelDuring(period, w.length())
		if active {
			h.activeDays++
		}
		if steady {
			h.steadyDays++
		}

		// The last period is the one a week ago.
		h.activeWeekAgo = active
		h.steadyWeekAgo = steady

		// Quiet days weigh more, so a sale changes little. Days with gaps count too, or bursts would look too small.
		if level >= enoughEvents {
			days++
			weights += 1 / float64(level)
			bursts += s.burstSize(period, w.length(), level) / float64(level)
		}
	}

	if days > 0 {
		h.level = days / weights
		h.burstSize = bursts / weights
	}
	return h
}

// reliable reports whether a window is practically never empty by chance.
func (h habit) reliable() bool {
	// With 12 bursts on average, one window in 160,000 is empty. Batches get a margin, because their size is a guess.
	bursts := 12.0
	if h.burstSize > 2 {
		bursts = 18
	}
	return h.steadyDays >= 2 && h.level >= bursts*h.burstSize
}

// suspect reports whether judge may find a silence. It needs only w.recent() and the window a week before w.
func (s series) suspect(w window) bool {
	if s.sum(w.recent()) == 0 {
		return s.sum(w.back(week)) >= enoughEvents
	}
	return s.sum(w) == 0 && s.levelBefore(w) > 0
}

// judge returns the kind of silence of a suspect flow, or "", and its usual events per window. It also needs
// w.earlierDays() and w.beforeRecent(). The statistics begin at the bucket firstKept.
func (s series) judge(w window, firstKept int) (_ concern.SilenceKind, level int) {
	h := s.habitAt(w, firstKept)
	usual := int(math.Round(h.level))
	before := s.levelBefore(w)

	if before == 0 {
		// The flow didn't start. Today gives no evidence, so this takes most days, and a level that leaves room for the
		// end of a sale.
		expected := h.steadyWeekAgo && h.steadyDays >= 4 && h.level >= 20*max(h.burstSize, 1)
		if expected {
			return concern.SilenceStopped, usual
		}
		return "", 0
	}

	weekday := startOf(w.From).UTC().Weekday()
	weekend := weekday == time.Saturday || weekday == time.Sunday
	quietToday := float64(before) < 8*h.burstSize

	switch {
	case h.activeDays < 2 && s.isTrial(w, before):
		return "", 0
	case h.activeDays < 2:
		return concern.SilenceYoung, before
	case !h.reliable(), quietToday, h.activeWeekAgo && !h.steadyWeekAgo:
		return "", 0
	case weekend && !h.activeWeekAgo: // working days don't tell when a shop closes on Saturday
		return concern.SilenceYoung, before
	}
	return concern.SilenceStopped, usual
}

// isTrial reports whether a flow has had its level, in events per window, for less than about a quarter of an hour.
func (s series) isTrial(w window, level int) bool {
	busy := 0
	for bucket := w.beforeRecent().From; bucket < w.From; bucket++ {
		if 2*s[bucket] >= level {
			busy++
		}
	}
	return w.length() == 1 && busy <= hour/4
}

// silentSince returns the first of the empty buckets at the end of w.recent().
func (s series) silentSince(w window) int {
	bucket := w.From
	for bucket > w.recent().From && s[bucket-1] == 0 {
		bucket--
	}
	return bucket
}
