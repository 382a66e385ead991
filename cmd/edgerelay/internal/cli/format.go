package cli

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"github.com/omnisales/edgerelay/sdk/client"
)

// How commands print values.

// shownTime is the format in which commands print times, in the local time zone.
const shownTime = "2006-01-02 15:04:05"

// LocalTime returns a time in the local time zone, or a dash for the zero time.
func LocalTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(shownTime)
}

var timeInText = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// WithLocalTimes returns a sentence of the API with its times in the local time zone.
func WithLocalTimes(sentence string) string {
	return timeInText.ReplaceAllStringFunc(sentence, func(s string) string {
		if t, err := time.Parse(time.RFC3339, s); err == nil {
			return LocalTime(t)
		}
		return s
	})
}

// StripControl replaces control characters and line breaks, so that text from other users stays on its line.
func StripControl(s string) string { return strings.Map(userinput.ReplaceControl, s) }

// OrDash returns a value as text, or a dash for the zero value.
func OrDash[T comparable](v T) string {
	var zero T
	if v == zero {
		return "-"
	}
	return StripControl(fmt.Sprint(v))
}

// Plural returns one if n is 1, otherwise many.
func Plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// Size returns a number of bytes in KB or MB.
func Size(bytes int) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%.1f KB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/(1<<20))
}

// ChainDecisions returns the decisions of all plugins in a chain as text.
func ChainDecisions(runs []client.PluginRun) string {
	steps := make([]string, len(runs))
	for i, r := range runs {
		steps[i] = r.Name + "@" + strconv.Itoa(r.Version) + " " + r.Decision
	}
	return strings.Join(steps, ", ")
}

// PrintRun prints the decision of a plugin and its log lines.
func PrintRun(w io.Writer, r *client.PluginRun) {
	fmt.Fprintf(w, "%s@%d  %s in %d µs", r.Name, r.Version, r.Decision, r.DurationUS)
	if r.Reason != "" {
		fmt.Fprint(w, ": ", StripControl(r.Reason))
	}
	fmt.Fprintln(w)
	for _, l := range r.Logs {
		fmt.Fprintf(w, "  %s  %s\n", l.Level, StripControl(l.Message))
	}
}

// Unless returns text, or "" if empty is true.
func Unless(empty bool, text string) string {
	if empty {
		return ""
	}
	return text
}

// ScheduleOf returns the retry schedule that the API describes.
func ScheduleOf(maxRetries int, r client.Retry) retry.Schedule {
	return retry.Schedule{MaxRetries: maxRetries, Retry: relay.Retry{
		InitialDelayMS: int64(r.InitialDelayMS), MaxDelayMS: int64(r.MaxDelayMS),
		Multiplier: r.Multiplier, Jitter: r.Jitter,
	}}
}

// Schedule describes a retry schedule.
func Schedule(maxRetries int, r client.Retry) string {
	s := ScheduleOf(maxRetries, r)
	if maxRetries == 1 {
		return "1 attempt, no retries"
	}
	return fmt.Sprintf("%s: first delay %s, then × %g, up to %s", s, milliseconds(r.InitialDelayMS), r.Multiplier, milliseconds(r.MaxDelayMS))
}

// milliseconds returns a duration without its zero parts, such as 1m.
func milliseconds(n int) string {
	s := (time.Duration(n) * time.Millisecond).String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// Outcome returns the status of an attempt with its response code.
func Outcome(a *client.Attempt) string {
	status := AttemptStatus(a)
	if a.ResponseCode == 0 {
		return status
	}
	return status + " " + strconv.Itoa(a.ResponseCode)
}

// SignatureName returns the preset of a signature, or the names of its headers.
func SignatureName(s *client.Signature) string {
	switch {
	case s == nil:
		return ""
	case s.Preset != "":
		return s.Preset
	}
	return headerNames(s.Headers)
}

// Wrap breaks text into lines of at most width characters.
func Wrap(text string, width int) string {
	var b strings.Builder
	column := 0
	for word := range strings.FieldsSeq(text) {
		n := len([]rune(word))
		switch {
		case column == 0:
		case column+1+n > width:
			b.WriteByte('\n')
			column = 0
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += n
	}
	return b.String()
}
