package retry

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Schedule defines how often and when a delivery is attempted. Its fields have the same names as those of a webhook in
// the API.
type Schedule struct {
	MaxRetries int         `json:"max_retries"` // attempts in total, including the first
	Retry      relay.Retry `json:"retry"`
}

// Upper limits of a schedule's fields. The lower limit is 1 for max_retries and multiplier, and 0 for the others.
const (
	MaxAttempts   = setting.LimitMaxRetries
	MaxDelayMS    = setting.LimitRetryMaxDelayMS
	MaxMultiplier = setting.LimitRetryMultiplier
	MaxJitter     = setting.LimitRetryJitter
)

// Guide is the preset "guide": the schedule of OmniSales, and the default of new webhooks. A node can be configured
// with another default.
var Guide = Schedule{relay.DefaultMaxRetries, relay.DefaultRetry}

// Preset is a schedule with a name.
type Preset struct {
	Name string
	Schedule
}

// Presets are the named schedules, the shortest first. Those that last an hour or more begin with waits of seconds,
// which are long enough for a restart of the receiver, and grow to hours.
var Presets = []Preset{
	{"guide", Guide},
	{"1h", Schedule{8, relay.Retry{InitialDelayMS: 5000, MaxDelayMS: 1_800_000, Multiplier: 3, Jitter: 0.1}}},
	{"1d", Schedule{10, relay.Retry{InitialDelayMS: 5000, MaxDelayMS: 28_800_000, Multiplier: 4, Jitter: 0.1}}},
	{"3d", Schedule{13, relay.Retry{InitialDelayMS: 5000, MaxDelayMS: 43_200_000, Multiplier: 4, Jitter: 0.1}}},
}

// FindPreset returns the schedule of a preset by its name.
func FindPreset(name string) (s Schedule, ok bool) {
	for _, p := range Presets {
		if p.Name == name {
			return p.Schedule, true
		}
	}
	return s, false
}

// PresetNames lists the names of the presets in words: "guide, 1h, 1d or 3d".
func PresetNames() string {
	names := make([]string, len(Presets))
	for i, p := range Presets {
		names[i] = p.Name
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// Span returns the time from the first attempt to the last, without jitter and without the duration of the attempts.
func (s Schedule) Span() (span time.Duration) {
	for attempt := 1; attempt < s.MaxRetries; attempt++ {
		span += Backoff(s.Retry, attempt, 0.5)
	}
	return span
}

// String describes the schedule: "8 attempts over about 1 hour".
func (s Schedule) String() string {
	switch span := s.Span(); {
	case s.MaxRetries == 1:
		return "1 attempt"
	case span < time.Second:
		return fmt.Sprintf("%d attempts within a second", s.MaxRetries)
	default:
		return fmt.Sprintf("%d attempts over about %s", s.MaxRetries, about(span))
	}
}

// about describes a duration of at least a second, in the largest unit that is off by at most a tenth.
func about(d time.Duration) string {
	for _, unit := range []struct {
		name string
		time.Duration
	}{{"day", 24 * time.Hour}, {"hour", time.Hour}, {"minute", time.Minute}} {
		if n := (d + unit.Duration/2) / unit.Duration; n > 0 && (d-n*unit.Duration).Abs() <= d/10 {
			return plural(int(n), unit.name)
		}
	}
	return plural(int(d.Round(time.Second)/time.Second), "second")
}

func plural(n int, unit string) string {
	if n == 1 {
		return "1 " + unit
	}
	return fmt.Sprintf("%d %ss", n, unit)
}

// Parse parses the name of a preset, or the fields of a schedule, such as
// "max_retries=8,initial_delay_ms=5000,multiplier=3". Fields that are left out have the values of Guide.
func Parse(text string) (Schedule, error) {
	if s, ok := FindPreset(text); ok {
		return s, nil
	}
	s, given := Guide, map[string]bool{}
	for field := range strings.SplitSeq(text, ",") {
		name, value, ok := strings.Cut(strings.TrimSpace(field), "=")
		if !ok {
			return Schedule{}, fmt.Errorf("%.40q is not a schedule: use %s, or fields such as max_retries=8,initial_delay_ms=5000,max_delay_ms=1800000,multiplier=3,jitter=0.1", text, PresetNames())
		}
		if given[name] {
			return Schedule{}, fmt.Errorf("%s is given twice", name)
		}
		given[name] = true
		if err := s.set(name, value); err != nil {
			return Schedule{}, err
		}
	}
	if s.Retry.MaxDelayMS < s.Retry.InitialDelayMS {
		return Schedule{}, fmt.Errorf("max_delay_ms is %d and must not be below initial_delay_ms, %d", s.Retry.MaxDelayMS, s.Retry.InitialDelayMS)
	}
	return s, nil
}

func (s *Schedule) set(name, value string) (err error) {
	switch name {
	case "max_retries":
		var n int64
		n, err = parseInt(name, value, 1, MaxAttempts)
		s.MaxRetries = int(n)
	case "initial_delay_ms":
		s.Retry.InitialDelayMS, err = parseInt(name, value, 0, MaxDelayMS)
	case "max_delay_ms":
		s.Retry.MaxDelayMS, err = parseInt(name, value, 0, MaxDelayMS)
	case "multiplier":
		s.Retry.Multiplier, err = parseFloat(name, value, 1, MaxMultiplier)
	case "jitter":
		s.Retry.Jitter, err = parseFloat(name, value, 0, MaxJitter)
	default:
		err = fmt.Errorf("%.40q is not a field of a schedule: use max_retries, initial_delay_ms, max_delay_ms, multiplier and jitter", name)
	}
	return err
}

func parseInt(name, value string, low, high int64) (int64, error) {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%s is %.40q and must be a whole number from %d to %d", name, value, low, high)
	}
	return n, nil
}

func parseFloat(name, value string, low, high float64) (float64, error) {
	n, err := strconv.ParseFloat(value, 64)
	if err != nil || math.IsNaN(n) || n < low || n > high {
		return 0, fmt.Errorf("%s is %.40q and must be a number from %g to %g", name, value, low, high)
	}
	return n, nil
}

// DescribePresets describes the presets, such as "guide (3 attempts over about 3 seconds), …".
func DescribePresets() string {
	texts := make([]string, len(Presets))
	for i, p := range Presets {
		texts[i] = p.Name + " (" + p.String() + ")"
	}
	return strings.Join(texts, ", ")
}
