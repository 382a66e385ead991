package cli

import (
	"errors"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

func TestTimes(t *testing.T) {
	before := time.Local
	t.Cleanup(func() { time.Local = before })
	time.Local = time.FixedZone("", 3600)
	at := time.Date(2025, 1, 16, 10, 30, 0, 0, time.Local)
	for _, text := range []string{
		"2025-01-16T10:30:00+01:00", "2025-01-16T09:30:00Z", "1737019800", LocalTime(at), "2025-01-16 10:30",
		"2025-01-16T10:30:00", "2025-01-16 11:30:00+02", "2025-01-16t09:30:00z",
	} {
		var w Time
		if err := w.UnmarshalText([]byte(text)); err != nil || !w.Equal(at) {
			t.Errorf("%s is %v, %v", text, w, err)
		}
	}
	var day, age Time
	if err := day.UnmarshalText([]byte("2025-01-16")); err != nil || !day.Equal(time.Date(2025, 1, 16, 0, 0, 0, 0, time.Local)) {
		t.Errorf("a date is %v, %v", day, err)
	}
	now := time.Now()
	if err := age.UnmarshalText([]byte("7d")); err != nil || age.Before(now.AddDate(0, 0, -8)) || age.After(now.AddDate(0, 0, -6)) {
		t.Errorf("an age is %v, %v", age, err)
	}
	for _, text := range []string{"", "yesterday", "2025-13-01", "-5m", "7", "2025", "20250116", "202501161030", "1737019800000"} {
		if err := new(Time).UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%q is a time", text)
		}
	}
}

// A row is in the range from its printed time to its printed time, and the announced range can be typed again.
func FuzzPrintedTimes(f *testing.F) {
	for _, ms := range []uint16{0, 1, 500, 999} {
		f.Add(uint32(1737019800), ms)
	}
	before := time.Local
	f.Cleanup(func() { time.Local = before })
	time.Local = time.FixedZone("", -12600)

	f.Fuzz(func(t *testing.T, seconds uint32, ms uint16) {
		row := time.UnixMilli(int64(seconds)*1000 + int64(ms))
		for _, text := range []string{LocalTime(row), timeWithOffset(row, "")} {
			var since Time
			var until End
			err := errors.Join(since.UnmarshalText([]byte(text)), until.UnmarshalText([]byte(text)))
			if err != nil || since.After(row) || until.Before(row) || until.Sub(since.Time) >= time.Second {
				t.Errorf("%s is %v to %v, %v", text, since, until, err)
			}
		}
	})
}

func TestPluginUse(t *testing.T) {
	for text, want := range map[string]client.PluginUse{
		"redact":                        {Name: "redact"},
		"redact@3,on_error=drop":        {Name: "redact@3", OnError: "drop"},
		`a={"x":",on_error=drop"}`:      {Name: "a", Config: []byte(`{"x":",on_error=drop"}`)},
		`a={"x":"="},on_error=nonsense`: {Name: "a", Config: []byte(`{"x":"="}`), OnError: "nonsense"}, // the API reports the valid values
		"a=" + `{}` + ",on_error=drop":  {Name: "a", Config: []byte(`{}`), OnError: "drop"},
	} {
		if got, err := ParsePluginUse(text); err != nil || got.Name != want.Name || string(got.Config) != string(want.Config) || got.OnError != want.OnError {
			t.Errorf("%s is %+v, %v", text, got, err)
		}
	}
	if _, err := ParsePluginUse("a=b"); err == nil {
		t.Error("a config that is not JSON is accepted")
	}
}
