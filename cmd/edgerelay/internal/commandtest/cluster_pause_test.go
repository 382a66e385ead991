package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Events are accepted while deliveries are paused. After the pause each event arrives once.
func TestPauseAndResume(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, "")
		clitest.Run(t, n.URL, "cluster", "pause").Want(t, 0, "edgerelay cluster resume")
		for range 5 {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		}
		if came := rc.Wait(t, 0); len(came) > 0 {
			t.Errorf("%d deliveries during the pause", len(came))
		}
		clitest.Run(t, n.URL, "doctor").Want(t, 0, "paused")
		clitest.Run(t, n.URL, "cluster", "resume").Want(t, 0, "deliveries are resumed")
		if came := rc.Wait(t, 5); len(came) != 5 {
			t.Errorf("%d deliveries of 5 events", len(came))
		}
	})
}

// If the clock is correct, confirming it changes nothing.
func TestConfirmClock(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "cluster", "confirm-clock").Want(t, 0, "the time is confirmed")
		if raw := n.Must(t, 200, "GET", "/api/cluster", "").Raw; !strings.Contains(raw, `"clock":"alone"`) {
			t.Error(raw)
		}
	})
}
