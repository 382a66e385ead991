package deliver

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// If an attempt ends while its row is being written, the outcome is recorded after the row. Otherwise it is recorded at
// once.
func TestOutcomeFollowsRow(t *testing.T) {
	for _, c := range []struct {
		name    string
		steps   func(dl *delivery, o *relay.Outcome) (recorded bool)
		removes bool // the outcome must remove a row
	}{
		{"no row", func(dl *delivery, o *relay.Outcome) bool { return dl.end(o) }, false},
		{"row before the end", func(dl *delivery, o *relay.Outcome) bool {
			dl.beginRow()
			return dl.endRow() == nil && dl.end(o)
		}, true},
		{"row after the end", func(dl *delivery, o *relay.Outcome) bool {
			dl.beginRow()
			return !dl.end(o) && dl.endRow() == o
		}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dl, o := &delivery{windowEvent: &windowEvent{}}, &relay.Outcome{}
			dl.start(dl.since)
			if !c.steps(dl, o) || dl.stage != stageReported || o.HadRow != c.removes {
				t.Errorf("stage %d, outcome %+v", dl.stage, o)
			}
		})
	}
}

func TestAttemptCannotEndTwice(t *testing.T) {
	dl := &delivery{windowEvent: &windowEvent{}}
	dl.start(dl.since)
	dl.end(&relay.Outcome{})
	defer func() {
		if recover() == nil {
			t.Error("the second end was accepted")
		}
	}()
	dl.end(&relay.Outcome{})
}
