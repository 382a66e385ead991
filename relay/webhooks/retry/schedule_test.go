package retry

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestPresetsLastAsTheirNamesSay(t *testing.T) {
	for name, want := range map[string]struct {
		span time.Duration
		text string
	}{
		"guide": {3 * time.Second, "3 attempts over about 3 seconds"},
		"1h":    {time.Hour, "8 attempts over about 1 hour"},
		"1d":    {24 * time.Hour, "10 attempts over about 1 day"},
		"3d":    {72 * time.Hour, "13 attempts over about 3 days"},
	} {
		s, ok := FindPreset(name)
		if off := (s.Span() - want.span).Abs(); !ok || off > want.span/10 || s.String() != want.text {
			t.Errorf("%s lasts %v: %q", name, s.Span(), s)
		}
	}
	if len(Presets) != 4 || PresetNames() != "guide, 1h, 1d or 3d" {
		t.Errorf("the presets are %s", PresetNames())
	}
}

// Every preset except "guide" must have an attempt soon after a restart of 10 s, or of a minute, so that a receiver
// which is back does not wait for hours.
func TestLongPresetsOutlastADeploy(t *testing.T) {
	for _, p := range Presets[1:] {
		for _, down := range []time.Duration{10 * time.Second, time.Minute, 10 * time.Minute} {
			at := time.Duration(0)
			for attempt := 1; at < down && attempt < p.MaxRetries; attempt++ {
				at += Backoff(p.Retry, attempt, 0.999)
			}
			if at < down || at > 5*down {
				t.Errorf("%s: after %v without the receiver the next attempt is at %v", p.Name, down, at)
			}
		}
	}
}

func TestScheduleIsDescribedInWords(t *testing.T) {
	for want, s := range map[string]Schedule{
		"1 attempt":                        {1, relay.DefaultRetry},
		"5 attempts within a second":       {5, relay.Retry{Multiplier: 2}},
		"2 attempts over about 1 second":   {2, relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 1000, Multiplier: 1}},
		"2 attempts over about 90 minutes": {2, relay.Retry{InitialDelayMS: 5_400_000, MaxDelayMS: 5_400_000, Multiplier: 1}},
		"2 attempts over about 90 seconds": {2, relay.Retry{InitialDelayMS: 90_000, MaxDelayMS: 90_000, Multiplier: 1}},
		"2 attempts over about 18 hours":   {2, relay.Retry{InitialDelayMS: 64_800_000, MaxDelayMS: 64_800_000, Multiplier: 1}},
		"50 attempts over about 49 days":   {50, relay.Retry{InitialDelayMS: MaxDelayMS, MaxDelayMS: MaxDelayMS, Multiplier: 10}},
		"3 attempts over about 50 minutes": {3, relay.Retry{InitialDelayMS: 1_500_000, MaxDelayMS: 1_500_000, Multiplier: 1}},
	} {
		if s.String() != want {
			t.Errorf("%+v is %q, want %q", s, s, want)
		}
	}
}

func TestScheduleIsParsed(t *testing.T) {
	for text, want := range map[string]Schedule{
		"guide":         Guide,
		"1d":            Presets[2].Schedule,
		"max_retries=8": {8, relay.DefaultRetry},
		"max_retries=12, initial_delay_ms=500,max_delay_ms=600000,multiplier=1.5,jitter=0.25": {12, relay.Retry{InitialDelayMS: 500, MaxDelayMS: 600_000, Multiplier: 1.5, Jitter: 0.25}},
		"jitter=1,max_retries=50": {50, relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 60_000, Multiplier: 2, Jitter: 1}},
	} {
		if s, err := Parse(text); err != nil || s != want {
			t.Errorf("%q is %+v, %v", text, s, err)
		}
	}
	for text, want := range map[string]string{
		"":                                  "guide, 1h, 1d or 3d",
		"2h":                                "guide, 1h, 1d or 3d",
		"8":                                 "max_retries=8",
		"max_retries=0":                     "max_retries is \"0\" and must be a whole number from 1 to 50",
		"max_retries=51":                    "from 1 to 50",
		"max_retries=8,max_retries=9":       "max_retries is given twice",
		"max_retries=8,":                    "is not a schedule",
		"retries=8":                         "\"retries\" is not a field",
		"multiplier=NaN":                    "multiplier is \"NaN\" and must be a number from 1 to 10",
		"multiplier=0.5":                    "from 1 to 10",
		"jitter=-0.1":                       "from 0 to 1",
		"initial_delay_ms=86400001":         "from 0 to 86400000",
		"initial_delay_ms=5s":               "a whole number",
		"initial_delay_ms=120000":           "max_delay_ms is 60000 and must not be below initial_delay_ms, 120000",
		"max_delay_ms=99999999999999999999": "from 0 to 86400000",
	} {
		if s, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) || s != (Schedule{}) {
			t.Errorf("%q is %+v, %v, want %q", text, s, err, want)
		}
	}
}

// An accepted schedule must be within the limits, and must parse to the same value after formatting.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"1h", "max_retries=8,initial_delay_ms=5000,max_delay_ms=1800000,multiplier=3,jitter=0.1", "multiplier=1e0", "jitter=0x1p-3", "max_retries=+7", "=", ",,", "jitter=1,jitter=1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse(text)
		if err != nil {
			return
		}
		r := s.Retry
		if s.MaxRetries < 1 || s.MaxRetries > MaxAttempts || r.InitialDelayMS < 0 || r.MaxDelayMS < r.InitialDelayMS || r.MaxDelayMS > MaxDelayMS ||
			!(r.Multiplier >= 1 && r.Multiplier <= MaxMultiplier && r.Jitter >= 0 && r.Jitter <= MaxJitter) {
			t.Fatalf("%q is accepted as %+v", text, s)
		}
		written := fmt.Sprintf("max_retries=%d,initial_delay_ms=%d,max_delay_ms=%d,multiplier=%v,jitter=%v", s.MaxRetries, r.InitialDelayMS, r.MaxDelayMS, r.Multiplier, r.Jitter)
		if again, err := Parse(written); err != nil || again != s {
			t.Fatalf("%q is %+v, and written out %+v, %v", text, s, again, err)
		}
		if s.Span() < 0 || s.String() == "" {
			t.Fatalf("%q lasts %v: %q", text, s.Span(), s)
		}
	})
}
