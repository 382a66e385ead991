package reconcile

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// A clock that is set while the nodes are asked does not make another clock look wrong.
func TestClockSetDuringACheckCausesNoWarning(t *testing.T) {
	var said strings.Builder
	var c clockOffsets
	check := func(ahead ...time.Duration) {
		var nodes []relay.NodeStatus
		for i := range ahead {
			nodes = append(nodes, relay.NodeStatus{Node: relay.Node{ID: fmt.Sprint("n", i+1)}, ClockOffset: &ahead[i]})
		}
		c.check(nodes, slog.New(slog.NewTextHandler(&said, nil)))
	}
	check(0, 0, 0)
	check(0, 0, -time.Minute)
	check(0, 0, 0)
	if n := strings.Count(said.String(), "clock is off"); n > 0 {
		t.Errorf("%d warnings", n)
	}
}

// A slow answer or an older program does not make a clock look wrong.
func TestSlowAnswersGiveNoClockOffset(t *testing.T) {
	came := time.Unix(1_800_000_000, 0)
	for _, c := range []struct {
		read, took time.Duration // read is when the other clock was read, before the answer arrived
		tooLate    bool
	}{{0, 0, false}, {0, statusTimeout, false}, {statusTimeout, statusTimeout, false}, {5 * time.Second, 5 * time.Second, true}} {
		got := clockOffset(came.Add(-c.read).UnixMilli(), came, c.took)
		if (got == nil) != c.tooLate || got != nil && got.Abs() > relay.MaxClockSkew/2 {
			t.Errorf("read %v before the answer, which took %v: %v", c.read, c.took, got)
		}
	}
	if got := clockOffset(0, came, 0); got != nil {
		t.Errorf("from an older program: %v", *got)
	}
}
