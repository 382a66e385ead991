package userinput

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func FuzzPrintedTimeIsReadBack(f *testing.F) {
	f.Add(uint32(1737023400), int8(4))
	f.Add(uint32(0), int8(-14))
	f.Fuzz(func(t *testing.T, seconds uint32, quarters int8) {
		want := time.Unix(int64(seconds), 0).In(time.FixedZone("CET", int(quarters%56)*900))
		for _, text := range []string{
			want.String(),
			want.Format("2006-01-02 15:04:05.000000-07:00"),
			want.Format("2006-01-02T15:04:05-0700"),
			want.In(time.FixedZone("", 3600)).Format("2006-01-02 15:04:05-07"),
			want.UTC().Format("2006-01-02 15:04:05 MST"),
			strings.ToLower(want.UTC().Format(time.RFC3339)),
		} {
			if got, err := ParseTime(text); err != nil || !got.Equal(want) {
				t.Errorf("%s is %v, %v", text, got, err)
			}
		}
	})
}

func TestAmbiguousTimeIsRefused(t *testing.T) {
	for text, want := range map[string]error{
		"2025-01-16 10:30:00":       ErrNoZone,
		"2025-01-16T10:30":          ErrNoZone,
		"2025-01-16 10:30:00 CST":   errNotTime,
		"2025-01-16T10:30:00 01:00": errNotTime,
		"2025-02-30 10:30:00+01":    errNotTime,
		"01/02/2025 10:30:00Z":      errNotTime,
	} {
		if got, err := ParseTime(text); !errors.Is(err, want) {
			t.Errorf("%s is %v, %v", text, got, err)
		}
	}
}
