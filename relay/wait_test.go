package relay

import (
	"testing"
	"time"
)

func TestBackLeavesOutPauses(t *testing.T) {
	at := func(hour int64) time.Time { return time.UnixMilli(hour * 3_600_000) }
	span := func(from, to int64) Pause { return Pause{from * 3_600_000, to * 3_600_000} }
	for name, c := range map[string]struct {
		pauses    *Pauses
		now, want int64
	}{
		"never paused":                      {nil, 100, 90},
		"paused long ago":                   {&Pauses{Past: []Pause{span(10, 80)}}, 100, 90},
		"just resumed":                      {&Pauses{Past: []Pause{span(20, 100)}}, 100, 10},
		"resumed a while ago":               {&Pauses{Past: []Pause{span(20, 96)}}, 100, 14},
		"paused now":                        {&Pauses{Since: 50 * 3_600_000}, 100, 40},
		"paused twice":                      {&Pauses{Past: []Pause{span(20, 30), span(33, 98)}}, 100, 15},
		"paused again":                      {&Pauses{Since: 98 * 3_600_000, Past: []Pause{span(20, 95)}}, 200, 13},
		"the clock was set back since then": {&Pauses{Past: []Pause{span(20, 100)}}, 90, 10},
	} {
		if got := c.pauses.Back(at(c.now), 10*time.Hour); !got.Equal(at(c.want)) {
			t.Errorf("%s: ten hours back is hour %.1f, not %d", name, float64(got.UnixMilli())/3_600_000, c.want)
		}
	}
}
