package plan

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/internal/api/audit"
)

func TestUnusualJSONHidesNoChange(t *testing.T) {
	deep := strings.Repeat("[", 512) + strings.Repeat("]", 512)
	for _, unusual := range []string{`"CORP\\udo":0`, `"\ud83d":0`, `"deep":` + deep} {
		old := typeBodyJSON{Schema: []byte(`{` + unusual + `,"z":1}`)}
		changed := typeBodyJSON{Schema: []byte(`{` + unusual + `,"z":2}`), Hidden: true}

		if changes := audit.ChangesOf(audit.RecordOf(old), audit.RecordOf(changed)); len(changes) != 2 {
			t.Errorf("after %.20s, the audit log has %+v", unusual, changes)
		}
		if changes := allChangesOf(exactRecordOf(old), exactRecordOf(changed)); len(changes) != 2 {
			t.Errorf("after %.20s, the plan has %+v", unusual, changes)
		}
	}
}
