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
