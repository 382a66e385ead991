package retry

import (
	"strconv"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestBackoffFollowsTheOmniSalesSchedule(t *testing.T) {
	want := []time.Duration{1, 2, 4, 8, 16, 32, 60, 60}
	for i, w := range want {
		if got := Backoff(relay.DefaultRetry, i+1, 0.5); got != w*time.Second {
			t.Errorf("after attempt %d: %v, want %v", i+1, got, w*time.Second)
		}
	}
}

func TestBackoffStaysWithinItsLimits(t *testing.T) {
	r := relay.Retry{InitialDelayMS: 1000, MaxDelayMS: 86_400_000, Multiplier: 10, Jitter: 0.25}
	if got := Backoff(r, 50, 0); got != 18*time.Hour {
		t.Errorf("after attempt 50: %v, want the maximum less its jitter", got)
	}
	if low, high := Backoff(r, 1, 0), Backoff(r, 1, 0.999999); low != 750*time.Millisecond || high <= 1240*time.Millisecond || high > 1250*time.Millisecond {
		t.Errorf("jitter spans %v to %v", low, high)
	}
	if got := Backoff(relay.Retry{Multiplier: 2}, 3, 0.9); got != 0 {
		t.Errorf("no delay became %v", got)
	}
}

func TestRetryAfterIsSecondsOrADate(t *testing.T) {
	now := time.Date(2025, 1, 16, 10, 30, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"0": 0, "120": 2 * time.Minute, " 7 ": 7 * time.Second, "999999": MaxRetryAfter, "99999999999999999999": MaxRetryAfter,
		"2.5": 3 * time.Second, "2.000": 2 * time.Second, "0.001": time.Second, ".5": time.Second, "3.": 3 * time.Second, "86400.5": MaxRetryAfter, "99999999999999999999.5": MaxRetryAfter,
		"Thu, 16 Jan 2025 10:31:00 GMT": time.Minute, "Thu, 16 Jan 2025 10:29:00 GMT": 0, "Thu, 16 Jan 2035 10:29:00 GMT": MaxRetryAfter,
	} {
		if got, ok := ParseRetryAfter(value, now); !ok || got != want {
			t.Errorf("%q: %v %v, want %v", value, got, ok, want)
		}
	}
	for _, value := range []string{"", ".", "soon", "-1", "-1.5", "1.2.3", "1,5", "1e3", "1.5e3"} {
		if _, ok := ParseRetryAfter(value, now); ok {
			t.Errorf("%q was taken", value)
		}
	}
}

func TestRetryAfterIsReadByTheReceiversClock(t *testing.T) {
	now := time.Unix(1737023400, 0)
	const behind, ahead = "Thu, 16 Jan 2025 09:30:00 GMT", "Thu, 16 Jan 2025 11:30:00 GMT"
	for _, c := range []struct {
		value, date string
		seconds     float64
	}{
		{"1737023405", "", 5},
		{"1737023404.2", "", 5},
		{"1737023404500", "today", 4.5},
		{"1737023300", "", 0},
		{"1737019805", behind, 5},
		{"1737027004500", ahead, 5},
		{"Thu, 16 Jan 2025 09:30:05 GMT", behind, 5},
		{"Thu, 16 Jan 2025 11:30:05 GMT", ahead, 5},
		{"5", ahead, 5},
	} {
		if got, ok := ParseRetryAfter(RelativeRetryAfter(c.value, c.date), now); !ok || got.Seconds() != c.seconds {
			t.Errorf("%+v: %v %v", c, got, ok)
		}
	}
}

func FuzzParseRetryAfter(f *testing.F) {
	now := time.Date(2025, 1, 16, 10, 30, 0, 0, time.UTC)
	for _, seed := range []string{"7", "2.5", ".", "Thu, 16 Jan 2025 10:31:00 GMT", "99999999999999999999.9"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		wait, ok := ParseRetryAfter(value, now)
		if wait < 0 || wait > MaxRetryAfter || !ok && wait != 0 {
			t.Fatalf("%q: %v %v", value, wait, ok)
		}
		if asked, err := strconv.ParseFloat(value, 64); ok && err == nil && wait < MaxRetryAfter && (wait.Seconds() < asked || wait.Seconds() >= asked+1) {
			t.Errorf("%q became %v", value, wait)
		}
	})
}
