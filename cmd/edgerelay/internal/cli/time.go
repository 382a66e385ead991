package cli

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Time is a point in time. Its zero value means that the flag was not given.
type Time struct{ time.Time }

// UnmarshalText accepts the format that commands print, RFC 3339, a date, Unix seconds or an age such as 7d.
func (ti *Time) UnmarshalText(text []byte) error {
	t, ok := parseTime(string(text))
	if !ok {
		return fmt.Errorf(`%q is not a valid time: use 2025-01-16T10:30:00Z, "2025-01-16 10:30:00", 2025-01-16, `+
			"Unix seconds such as 1737023400, or an age such as 90m or 7d", text)
	}

	ti.Time = t
	return nil
}

// Unix seconds have 9 to 11 digits. A shorter number is a date such as 20250116, or an age without its unit. A longer
// one is a date with a time, or milliseconds.
const (
	minUnixSeconds = 1e8
	maxUnixSeconds = 1e11 - 1
)

func parseTime(text string) (time.Time, bool) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		fromTheStart := n == 0 || n == 1
		return time.Unix(n, 0), fromTheStart || minUnixSeconds <= n && n <= maxUnixSeconds
	}
	if t, err := userinput.ParseTime(text); err == nil {
		return t, true
	}

	for _, layout := range []string{
		shownTime, "2006-01-02T15:04:05", "2006-01-02 15:04", "2006-01-02T15:04", time.DateOnly,
	} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return t, true
		}
	}

	var age userinput.Duration
	err := age.UnmarshalText([]byte(text))
	return time.Now().Add(-time.Duration(age)), err == nil && age >= 0
}

// End is the flag --until: the last moment of a time range that starts at --since.
type End struct {
	time.Time
	text string
}

// UnmarshalText accepts the forms of Time. Tables leave out milliseconds, so a time in their format stands for its
// whole second. Otherwise the range would end just before the row from which the time was copied.
func (e *End) UnmarshalText(text []byte) error {
	var t Time
	if err := t.UnmarshalText(text); err != nil {
		return err
	}

	e.text = string(text)
	e.Time = t.Time
	if e.text == LocalTime(t.Time) {
		e.Time = t.Add(time.Second - time.Millisecond)
	}
	return nil
}

// dateHint returns how to include the day if the end is a date, or "".
func (e *End) dateHint() string {
	if e.text != e.Format(time.DateOnly) {
		return ""
	}
	return fmt.Sprintf(" (a date means 00:00; to include that day, use --until '%s 23:59:59')", e.text)
}

// announceTimeRange prints the time range of a command that has an End, unless the output is JSON. It refuses a range
// without a length.
func announceTimeRange(w io.Writer, k *Parsed) error {
	flags := map[string]any{}
	for _, f := range k.Flags() {
		flags[f.Name] = f.Target.Interface()
	}

	since, _ := flags["since"].(Time)
	until, hasRange := flags["until"].(End)
	if !hasRange || since.IsZero() && until.IsZero() {
		return nil
	}

	// A script may ask twice in one second. The same day or minute at both ends was meant to have a length.
	lacksSeconds := until.dateHint() != "" || strings.Count(until.text, ":") == 1
	if until.Equal(since.Time) && lacksSeconds {
		return userinput.Mistake("the time range is empty: --until must be later than --since" + until.dateHint())
	}

	if flags["output"] != "json" {
		fmt.Fprintf(w, "time range: %s to %s%s\n",
			timeWithOffset(since.Time, "the beginning"), timeWithOffset(until.Time, "now"), until.dateHint())
	}
	return nil
}

func timeWithOffset(t time.Time, ifZero string) string {
	if t.IsZero() {
		return ifZero
	}
	return t.Local().Format(shownTime + ".999 -07:00")
}
