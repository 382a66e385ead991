package filter

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"
)

func matchAt(t *testing.T, expression string) (bool, error) {
	t.Helper()
	f, err := Compile(expression)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	e, err := NewEvent("order.created", []byte(`{"at":"2024-07-14T22:30:45.123Z","winter":"2024-12-31T23:30:00Z","zone":"Asia/Kolkata"}`))
	if err != nil {
		t.Fatal(err)
	}
	return f.Match(e)
}

func TestTimeZonesDoNotDependOnTheHost(t *testing.T) {
	t.Setenv("ZONEINFO", t.TempDir())
	for _, expression := range []string{
		`timestamp(data.at).getHours() == 22`,
		`timestamp(data.at).getHours("") == 22`,
		`timestamp(data.at).getHours("UTC") == 22`,
		`timestamp(data.at).getHours("Europe/Berlin") == 0`,
		`timestamp(data.winter).getHours("Europe/Berlin") == 0`,
		`timestamp(data.at).getMinutes(data.zone) == 0`,
		`timestamp(data.at).getHours("+05:30") == 4`,
		`timestamp(data.at).getMinutes("-00:40") == 50`,
		`timestamp(data.winter).getFullYear("Europe/Berlin") == 2025`,
		`timestamp(data.winter).getMonth("Europe/Berlin") == 0`,
		`timestamp(data.winter).getDayOfYear("Europe/Berlin") == 0`,
		`timestamp(data.winter).getDayOfMonth("Europe/Berlin") == 0`,
		`timestamp(data.winter).getDate("Europe/Berlin") == 1`,
		`timestamp(data.winter).getDayOfWeek("Europe/Berlin") == 3`,
		`timestamp(data.at).getSeconds("Europe/Berlin") == 45`,
		`timestamp(data.at).getMilliseconds("Europe/Berlin") == 123`,
		`timestamp("2026-12-01T20:00:00Z").getHours("America/Vancouver") == 13`,
		`duration("3723s").getHours() == 1`,
	} {
		if ok, err := matchAt(t, expression); !ok || err != nil {
			t.Errorf("%s: %v, %v", expression, ok, err)
		}
	}
	// "Local" would be the time zone of the host.
	for _, name := range []string{"Local", "Mars/Olympus", "Europe", "../Europe/Berlin", "/etc/localtime", "24:00", "+01:60", "x:00", "+01:x"} {
		_, err := matchAt(t, fmt.Sprintf(`timestamp(data.at).getHours(%q) == 1`, name))
		if err == nil || !strings.Contains(err.Error(), "time zone "+name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestEveryTimeZoneIsReadable(t *testing.T) {
	files, err := zoneFiles()
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	err = fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		n++
		z, err := zone(name)
		if err == nil && z != time.UTC && z.String() != name {
			t.Errorf("%s is %s", name, z)
		}
		return err
	})
	if err != nil || n < 500 {
		t.Errorf("%d time zones, %v", n, err)
	}
}
