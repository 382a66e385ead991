package userinput

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"time"
)

// writtenTime matches a date, the hour and minute, the seconds, and the zone with the hours and minutes of its offset.
var writtenTime = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d(?:[.,]\d+)?)?` +
	` ?(Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{3,5})?)?$`)

// ErrNoZone is the error for a time that depends on a time zone, but names none.
var ErrNoZone = errors.New("has no time zone; add Z for UTC or an offset, as in 2025-01-16T10:30:00+01:00")

var errNotTime = errors.New("must be an RFC 3339 time, such as 2025-01-16T10:30:00Z")

// ParseTime reads a time in RFC 3339, or in the similar forms that databases and programming languages print, such as
// "2025-01-16 11:30:00+01". An error continues a sentence that starts with the name of a field.
func ParseTime(text string) (time.Time, error) {
	text = strings.ToUpper(TrimString(text))
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}

	parts := writtenTime.FindStringSubmatch(text)
	if parts == nil {
		return time.Time{}, errNotTime
	}
	if parts[4] == "" {
		return time.Time{}, ErrNoZone
	}

	clock := parts[2] + cmp.Or(parts[3], ":00")
	offset := cmp.Or(parts[5], "+00") + ":" + cmp.Or(parts[6], "00")
	t, err := time.Parse(time.RFC3339, parts[1]+"T"+clock+offset)
	if err != nil {
		return time.Time{}, errNotTime
	}
	return t, nil
}
