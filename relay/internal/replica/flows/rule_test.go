package flows

import (
	"flag"
	"maps"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
)

var runs = flag.Int("rule.runs", 7, "seeds for each shape of traffic")

var monday = bucketOf(time.Date(2026, 10, 5, 0, 0, 0, 0, time.UTC))

// moment is a bucket, for the shapes of traffic.
type moment struct {
	*rand.Rand
	day   int     // since a Monday
	hour  float64 // of the day
	today float64 // random from 0 to 1, and the same all day
}

// poisson returns a number of independent events.
func (m moment) poisson(mean float64) (n int) {
	for passed := m.ExpFloat64(); passed < mean; passed += m.ExpFloat64() {
		n++
	}
	return n
}

func (m moment) between(from, to, mean float64) int {
	if m.hour < from || m.hour >= to {
		return 0
	}
	return m.poisson(mean)
}

// wave is 0 at 02:00 and 1 at 14:00.
func (m moment) wave() float64 { return (1 - math.Cos((m.hour-2)*math.Pi/12)) / 2 }

// summer is 1 for a week, which begins on a Sunday.
func (m moment) summer() float64 { return float64((m.day + 1) / 7 % 2) }

func (m moment) every(buckets, events int) int {
	if int(math.Round(m.hour*hour))%buckets != 0 {
		return 0
	}
	return events
}

// A shape returns the events of a bucket. If it stops on a working day around noon, it must be noticed within some
// buckets after the last one with events. 0 means that it is too thin or too irregular for a promise.
var shapes = map[string]struct {
	within int
	events func(m moment) int
}{
	"4 a minute":     {1, func(m moment) int { return m.poisson(20) }},
	"2 a minute":     {3, func(m moment) int { return m.poisson(10) }},
	"1 a minute":     {hour, func(m moment) int { return m.poisson(5) }},
	"12 an hour":     {4 * hour, func(m moment) int { return m.poisson(1) }},
	"3 an hour":      {0, func(m moment) int { return m.poisson(0.25) }},
	"quiet nights":   {1, func(m moment) int { return m.poisson(40 * m.wave()) }},
	"unequal days":   {1, func(m moment) int { return m.poisson((30 + 90*m.today) * m.wave()) }},
	"closed weekend": {1, func(m moment) int { return m.between(8, []float64{18, 18, 18, 18, 18, 0, 0}[m.day%7], 30) }},
	"short Saturday": {1, func(m moment) int { return m.between(8, []float64{18, 18, 18, 18, 18, 13, 0}[m.day%7], 30) }},
	"varying close":  {1, func(m moment) int { return m.between(8, 17+m.today, 30) }},
	"summer time":    {1, func(m moment) int { return m.between(8-m.summer(), 18-m.summer(), 120) }},
	"long lunch": {0, func(m moment) int {
		return m.between(3-m.summer(), 12-m.summer(), 30) + m.between(14-m.summer(), 22-m.summer(), 30)
	}},
	"Black Friday": {1, func(m moment) int {
		if m.day >= 11 && m.day <= 14 {
			return m.poisson(5 + 300*m.wave())
		}
		return m.poisson(0.5 + 30*m.wave())
	}},
	"hourly job":         {0, func(m moment) int { return m.every(hour, 500) }},
	"job every 15 min":   {hour, func(m moment) int { return m.every(3, m.poisson(30)) }},
	"hourly job on top":  {1, func(m moment) int { return m.every(hour, 500) + m.poisson(40) }},
	"nightly import":     {0, func(m moment) int { return m.between(2, 2.5+1.5*m.today, 200) }},
	"imports on top":     {1, func(m moment) int { return m.between(24*m.today, 24*m.today+1, 200) + m.poisson(30) }},
	"occasional imports": {0, func(m moment) int { return m.between(96*m.today, 96*m.today+3, 200) + m.poisson(0.1) }},
	"rare batches":       {0, func(m moment) int { return 50 * m.poisson(0.15) }},
	"frequent batches":   {4 * hour, func(m moment) int { return 20 * m.poisson(4) }},
	"batches by day":     {0, func(m moment) int { return (10 + m.IntN(30)) * m.poisson(5*m.wave()) }},
}

const simulatedDays = 24

// simulate returns traffic that begins on a weekday that depends on the seed.
func simulate(events func(moment) int, seed int) (s series, first int) {
	s = series{}
	m := moment{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
	for m.day = seed % 7; m.day < simulatedDays; m.day++ {
		m.today = m.Float64()
		for i := range day {
			m.hour = float64(i) / hour
			s[monday+m.day*day+i] = events(m)
		}
	}
	return s, monday + seed%7*day
}

// firstAlarm returns the end of the first window in a period that needs attention, or 0. The statistics expire as with
// the default retention.
func firstAlarm(s series, period window) int {
	for end := period.From + 1; end <= period.End; end++ {
		for _, scale := range scales {
			w := window{end - scale, end}
			if end%scale != 0 || !s.suspect(w) {
				continue
			}
			if kind, _ := s.judge(w, end/day*day-week); kind == concern.SilenceStopped {
				return end
			}
		}
	}
	return 0
}

func without(s series, gap window) series {
	s = maps.Clone(s)
	for bucket := gap.From; bucket < gap.End; bucket++ {
		delete(s, bucket)
	}
	return s
}

func noticed(s series, stop, within int) bool {
	gap := window{stop, stop + within}
	return firstAlarm(without(s, gap), gap) != 0
}

func TestOrdinaryTrafficRaisesNoAlarmAndEachStopDoes(t *testing.T) {
	for name, shape := range shapes {
		for seed := range *runs {
			s, first := simulate(shape.events, seed)
			if at := firstAlarm(s, window{first, monday + simulatedDays*day}); at != 0 {
				t.Errorf("%s, seed %d: false alarm on %v", name, seed, startOf(at).UTC())
			}

			for _, workingDay := range []int{10, 15, 18, 21} {
				stop := monday + workingDay*day + 11*hour + (seed*5+workingDay)%(4*hour)
				if shape.within > 0 && !noticed(s, stop, shape.within) {
					t.Errorf("%s, seed %d: missed the stop on %v", name, seed, startOf(stop).UTC())
				}
			}
		}
	}
}

func TestFlowThatDiesAtNightIsNoticedInTheMorning(t *testing.T) {
	for seed := range *runs {
		s, _ := simulate(shapes["closed weekend"].events, seed)
		if saturday := monday + 12*day; !noticed(s, saturday, 2*day+9*hour+1) {
			t.Errorf("seed %d: no alarm by Monday, 09:05", seed)
		}
	}
}

// Around midnight, a part of the period a week ago has expired.
func TestStopIsNoticedAtAnyTimeOfDay(t *testing.T) {
	s, _ := simulate(shapes["4 a minute"].events, 0)
	for stop := monday + 12*day; stop < monday+13*day; stop++ {
		if !noticed(s, stop, 1) {
			t.Errorf("missed the stop on %v", startOf(stop).UTC())
		}
	}
}

func TestOutageRaisesNoAlarmAWeekLater(t *testing.T) {
	s, _ := simulate(shapes["4 a minute"].events, 0)
	outage := window{monday + 8*day, monday + 9*day}
	if at := firstAlarm(without(s, outage), window{outage.End, monday + simulatedDays*day}); at != 0 {
		t.Errorf("false alarm on %v", startOf(at).UTC())
	}
}
