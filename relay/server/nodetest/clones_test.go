package nodetest_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRealNodeReturnsWhenItsCopyHasEnded(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		staging := l.Node(2).Copy()
		l.publish(0)
		l.Node(0).Settled(t, 3)
		l.Node(2).Stop()

		staging.Restart(0)
		l.Node(0).Settled(t, 3)
		l.publish(0)
		if err := l.RestartToEnd(2); !strings.Contains(err.Error(), "Keep this data directory") {
			t.Fatalf("the real node ends with %v", err)
		}
		if err := l.RestartToEnd(2); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the real node doesn't wait for the copy to end: %v", err)
		}

		l.Node(1).Stop()
		staging.Node(0).Kill()
		if err := l.RestartToEnd(2); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the real node doesn't wait for a member that may be connected to the copy: %v", err)
		}

		l.Restart(1, 2)
		l.Node(0).Settled(t, 3)
		l.deliverAll(2)

		if err := staging.RestartToEnd(0); !strings.Contains(err.Error(), "stays refused") {
			t.Errorf("the copy ends with %v", err)
		}
	})
}

func TestRefusedCopyStaysOutWhileTheRealNodeIsDown(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := startLedger(t, 3, 3)
		staging := l.Node(2).Copy()

		for range 2 {
			if err := staging.RestartToEnd(0); !strings.Contains(err.Error(), "fault.json") {
				t.Fatalf("the copy ends with %v", err)
			}
			l.Node(2).Stop()
		}
	})
}
