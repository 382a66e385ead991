package health

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestNodeFaultOnlyEndsTheProbe(t *testing.T) {
	now := time.Unix(1e9, 0)
	o := &relay.Outcome{State: relay.Retrying, Error: "timeout: the time ran out", UncountedForReceiver: true}

	got := Of(o, &Attempt{Started: now, Probe: true, Class: relay.ClassOverloaded}, now)
	if got != (Outcomes{Probed: ProbeNothing}) {
		t.Errorf("the outcomes are %+v", got)
	}
}
