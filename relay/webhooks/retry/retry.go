// Package retry computes when a failed delivery is tried again. Its functions are pure: time and randomness are
// arguments.
package retry

import (
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// MaxRetryAfter is the longest wait that a receiver can request.
const MaxRetryAfter = 24 * time.Hour

// Backoff returns the wait after a failed attempt (from 1): InitialDelayMS * Multiplier^(attempt-1), at most
// MaxDelayMS. u (0 <= u < 1) is a random number that varies the wait by up to ±Jitter, as a fraction of it.
func Backoff(r relay.Retry, attempt int, u float64) time.Duration {
	ms := float64(r.InitialDelayMS) * math.Pow(r.Multiplier, float64(attempt-1))
	ms = math.Min(ms, float64(r.MaxDelayMS)) // also limits +Inf
	ms *= 1 + r.Jitter*(2*u-1)
	return time.Duration(math.Max(ms, 0) * float64(time.Millisecond))
}

// ParseRetryAfter parses a Retry-After header (RFC 9110, 10.2.3): seconds or an HTTP date. Some rate limiters send a
// Unix time in seconds or milliseconds instead, or a fraction of a second, which is rounded up. The wait is limited to
// MaxRetryAfter. ok is false if the value is invalid.
func ParseRetryAfter(value string, now time.Time) (wait time.Duration, ok bool) {
	value = strings.TrimSpace(value)
	at, err := http.ParseTime(value)
	if err != nil {
		at, ok = parseNumber(value, now)
		if !ok {
			return 0, false
		}
	}
	return min(max(at.Sub(now), 0), MaxRetryAfter), true
}

// A number from minUnixSeconds on would be a wait of over 30 years, so it is a Unix time. One from minUnixMillis on
// would be 30,000 years away as seconds.
const (
	minUnixSeconds = 1e9
	minUnixMillis  = 1e12
)

// parseNumber returns the time that a numeric Retry-After names.
func parseNumber(value string, now time.Time) (at time.Time, ok bool) {
	whole, fraction, _ := strings.Cut(value, ".")
	if digits := whole + fraction; digits == "" || strings.Trim(digits, "0123456789") != "" {
		return time.Time{}, false
	}

	n, err := strconv.ParseInt("0"+whole, 10, 56)
	if err != nil { // out of range
		return now.Add(MaxRetryAfter), true
	}
	if strings.Trim(fraction, "0") != "" {
		n++
	}

	switch {
	case n >= minUnixMillis:
		return time.UnixMilli(n), true
	case n >= minUnixSeconds:
		return time.Unix(n, 0), true
	}
	return now.Add(time.Duration(n) * time.Second), true
}

// RelativeRetryAfter returns a response's Retry-After in seconds from its header Date, so that it doesn't matter how
// the sender's clock is set. If either header is missing or invalid, it returns value.
func RelativeRetryAfter(value, date string) string {
	sent, err := http.ParseTime(strings.TrimSpace(date))
	if err != nil {
		return value
	}

	wait, ok := ParseRetryAfter(value, sent)
	if !ok {
		return value
	}
	return strconv.Itoa(int(math.Ceil(wait.Seconds())))
}
