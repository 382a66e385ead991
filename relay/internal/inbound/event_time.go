package inbound

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

const (
	// earliestYear rules out the placeholders for a missing time, such as 0, and dates like 20250116 as Unix seconds.
	earliestYear = 1990
	// maxUnixSeconds is in the year 5138 as seconds, and in 1973 as milliseconds. A larger number has a smaller unit.
	maxUnixSeconds = 100_000_000_000
)

var (
	errNotTime    = errors.New("it is not a date with a time, such as 2025-01-16T10:30:00Z, and not a Unix time")
	errFutureTime = errors.New("it is more than 5 minutes ahead of the node's clock; check its time zone")
	errEarlyTime  = errors.New("it is before " + strconv.Itoa(earliestYear))
)

// setTime gives an event the time that the request has for it, if any. An error says why the time can't be used, and
// never quotes the request.
func (v *Verified) setTime(e *relay.Event, request *filter.Request) error {
	text, err := v.timeText(request)
	if text == "" {
		return err
	}

	at, err := parseTime(text)
	switch {
	case err != nil:
		return errNotTime
	case at.After(v.receivedAt.Add(tolerance)): // the event would count as newer than all later updates
		return errFutureTime
	case at.Year() < earliestYear:
		return errEarlyTime
	}

	e.SetCreated(at)
	return nil
}

// timeText returns the time as the request has it, or "". The provider's time doesn't take the place of an expression
// that fails, because the two may mean different things.
func (v *Verified) timeText(request *filter.Request) (string, error) {
	if s := v.compiled.selectors["event_time"]; s != nil {
		return s.TimeText(request)
	}

	for _, name := range v.endpoint.provider.timeHeaders {
		if value := v.Header.Peek(name); len(value) > 0 {
			return string(value), nil
		}
	}
	return string(reference.Preferred(v.endpoint.provider.timeFields, request.Data)), nil
}

// parseTime reads the forms of a published event's time, the same without a zone as UTC, and Unix times in seconds,
// milliseconds, microseconds or nanoseconds.
func parseTime(text string) (time.Time, error) {
	text = userinput.TrimString(text)

	whole, fraction, _ := strings.Cut(text, ".")
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && strings.Trim(fraction, "0123456789") == "" {
		unit := time.Second
		for rest := n; rest > maxUnixSeconds; rest /= 1000 {
			unit /= 1000
		}

		n = max(n, 0) // the year of a huge negative number would overflow
		perSecond := int64(time.Second / unit)
		part, _ := strconv.ParseFloat("0."+fraction, 64)
		return time.Unix(n/perSecond, n%perSecond*int64(unit)+int64(part*float64(unit))), nil
	}

	at, err := userinput.ParseTime(text)
	if errors.Is(err, userinput.ErrNoZone) {
		return userinput.ParseTime(text + "Z")
	}
	return at, err
}
