package audit

import (
	"fmt"
	"strings"
	"testing"
)

// An audit record stays small, however many fields change.
func TestAuditRecordSizeIsLimited(t *testing.T) {
	large := map[string]string{}
	for i := range 500 {
		large[fmt.Sprint("é", i)] = strings.Repeat("é", 1000)
	}
	changes := ChangesOf(Record{}, RecordOf(large))

	size := 0
	for _, c := range changes {
		size += len(c.Field) + lengthOf(c.Old) + lengthOf(c.New)
	}
	if last := changes[len(changes)-1].Field; size > 2*maxChangedBytes || !strings.HasPrefix(last, "and ") {
		t.Errorf("%d bytes, the last is %s", size, last)
	}
}

func TestChangeShowsWhereValuesDiffer(t *testing.T) {
	type field struct{ value, shown string }
	const note = " (hidden part replaced)"
	const config = `{"***":"***"}`
	long := strings.Repeat("x", 200)

	for name, c := range map[string]struct {
		old, now field
		want     string
	}{
		"secret":         {field{"a?t=1", "a?***"}, field{"a?t=2", "a?***"}, "a?***" + note},
		"host":           {field{"a?t=1", "a?***"}, field{"b?t=1", "b?***"}, "b?***"},
		"both":           {field{"a/k?t=1", "a/***?***"}, field{"b/k?t=2", "b/***?***"}, "b/***?***" + note},
		"first secret":   {field{"a", "a"}, field{"a?t=1", "a?***"}, "a?***"},
		"added field":    {field{}, field{"1", "***"}, "***"},
		"version":        {field{`a@1 {"k":1}`, "a@1 " + config}, field{`a@2 {"k":1}`, "a@2 " + config}, "a@2 " + config},
		"config":         {field{`a@1 {"k":1}`, "a@1 " + config}, field{`a@2 {"k":2}`, "a@2 " + config}, "a@2 " + config + note},
		"end of a text":  {field{long + "a", long + "a"}, field{long + "b", long + "b"}, "…" + long[:30] + "b"},
		"secret far off": {field{long + "1", long + "***"}, field{long + "2", long + "***"}, long[:120] + "…" + note},
	} {
		record := func(f field) Record { return Record{map[string]string{"f": f.value}, map[string]string{"f": f.shown}} }
		if got := *ChangesOf(record(c.old), record(c.now))[0].New; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
