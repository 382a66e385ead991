package filter

import (
	"archive/zip"
	"bytes"
	_ "embed" // zoneinfo.zip
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// zoneinfo holds the rules of every time zone. They are copied from the JavaScript engine's source, so that filters and
// scripts agree. CEL's own functions read the host's files, so nodes could match the same event differently.
//
//go:generate go test -run ^TestFiltersHaveTheTimeZonesOfScripts$ -rewrite
//go:embed zoneinfo.zip
var zoneinfo []byte

var zoneFiles = sync.OnceValues(func() (*zip.Reader, error) {
	return zip.NewReader(bytes.NewReader(zoneinfo), int64(len(zoneinfo)))
})

// zones caches the *time.Location of every name that was used.
var zones sync.Map

// zone returns the time zone that an expression names: "Europe/Berlin", "+05:30", or "" for UTC.
func zone(name string) (*time.Location, error) {
	if z, ok := zones.Load(name); ok {
		return z.(*time.Location), nil
	}
	if name == "" || name == "UTC" {
		return time.UTC, nil
	}
	if strings.Contains(name, ":") {
		return offset(name)
	}
	files, err := zoneFiles()
	if err != nil {
		return nil, fmt.Errorf("read the time zones: %w", err)
	}
	f, err := files.Open(name)
	if err != nil {
		return nil, fmt.Errorf("unknown time zone %s", name)
	}
	defer f.Close()
	rules, err := io.ReadAll(f)
	if err != nil {
		return nil, fmt.Errorf("unknown time zone %s", name) // the name is a directory
	}
	z, err := time.LoadLocationFromTZData(name, rules)
	if err != nil {
		return nil, fmt.Errorf("read time zone %s: %w", name, err)
	}
	zones.Store(name, z)
	return z, nil
}

// offset reads a distance from UTC, such as +05:30, the way that CEL's standard library does.
func offset(text string) (*time.Location, error) {
	h, m, _ := strings.Cut(text, ":")
	hours, err := strconv.Atoi(h)
	if err != nil || hours < -23 || hours > 23 {
		return nil, fmt.Errorf("time zone %s: hours must be from -23 to 23", text)
	}
	minutes, err := strconv.Atoi(m)
	if err != nil || minutes < 0 || minutes > 59 {
		return nil, fmt.Errorf("time zone %s: minutes must be from 00 to 59", text)
	}
	if strings.HasPrefix(h, "-") {
		minutes = -minutes
	}
	return time.FixedZone("", (hours*60+minutes)*60), nil
}

// timeZoneMethods declares the standard timestamp methods that have a time zone parameter, with the embedded time zones.
func timeZoneMethods() (all []cel.EnvOption) {
	for _, m := range []struct {
		name, overload string
		get            func(time.Time) int
	}{
		{overloads.TimeGetFullYear, overloads.TimestampToYearWithTz, time.Time.Year},
		{overloads.TimeGetMonth, overloads.TimestampToMonthWithTz, func(t time.Time) int { return int(t.Month()) - 1 }},
		{overloads.TimeGetDayOfYear, overloads.TimestampToDayOfYearWithTz, func(t time.Time) int { return t.YearDay() - 1 }},
		{overloads.TimeGetDayOfMonth, overloads.TimestampToDayOfMonthZeroBasedWithTz, func(t time.Time) int { return t.Day() - 1 }},
		{overloads.TimeGetDate, overloads.TimestampToDayOfMonthOneBasedWithTz, time.Time.Day},
		{overloads.TimeGetDayOfWeek, overloads.TimestampToDayOfWeekWithTz, func(t time.Time) int { return int(t.Weekday()) }},
		{overloads.TimeGetHours, overloads.TimestampToHoursWithTz, time.Time.Hour},
		{overloads.TimeGetMinutes, overloads.TimestampToMinutesWithTz, time.Time.Minute},
		{overloads.TimeGetSeconds, overloads.TimestampToSecondsWithTz, time.Time.Second},
		{overloads.TimeGetMilliseconds, overloads.TimestampToMillisecondsWithTz, func(t time.Time) int { return t.Nanosecond() / 1e6 }},
	} {
		all = append(all, cel.Function(m.name, cel.MemberOverload(m.overload, []*cel.Type{cel.TimestampType, cel.StringType}, cel.IntType,
			cel.BinaryBinding(func(at, name ref.Val) ref.Val {
				t, ok := at.(types.Timestamp)
				tz, fine := name.(types.String)
				if !ok || !fine {
					return types.MaybeNoSuchOverloadErr(at)
				}
				z, err := zone(string(tz))
				if err != nil {
					return types.NewErrFromString(err.Error())
				}
				return types.Int(m.get(t.In(z)))
			}))))
	}
	return all
}
