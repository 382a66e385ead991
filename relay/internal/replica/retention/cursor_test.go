package retention_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica"
)

func onePartition(opt *replica.Options) { opt.Partitions = 1 }

func (l *limited) wantCursorWanted(want uint64) {
	l.t.Helper()
	if got := l.RunningDispatchers()[0].Source.WantedCursor(); got != want {
		l.t.Errorf("the cursor is wanted at %d, want %d", got, want)
	}
}

func TestCursorMayLagForAnHour(t *testing.T) {
	withLimit(t, 0, onePartition, func(_ *testing.T, l *limited) {
		l.publish("order.unread", 20, 10)
		l.age(40 * time.Minute)
		l.wantCursorWanted(0)

		l.publish("order.unread", 10, 10)
		l.age(80 * time.Minute)
		l.wantCursorWanted(20)
	})
}

func TestCursorMayNotLagOnAFullNode(t *testing.T) {
	withLimit(t, 0, onePartition, func(_ *testing.T, l *limited) {
		l.publish("order.unread", 10, 10)
		l.publish("order.created", 200, 4000)
		l.limitTo(80)
		l.wantCursorWanted(210)
	})
}
