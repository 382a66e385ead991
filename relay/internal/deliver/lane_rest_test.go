package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestARoundSkipsLanesThatArePausedOrMustWait(t *testing.T) {
	e, webhooks := newEngineWithoutWorkers(1, relay.Webhook{Paused: true}, relay.Webhook{})
	d := e.leadPartition()
	d.lane(0).addBacklogRow(1)
	d.lane(1).addBacklogRow(1)
	e.Quotas.Limits(1).Pause(webhooks[1], time.Now().Add(time.Hour))
	d.writeSpills()
	if err := d.refillLanes(); err != nil || len(d.needMaintenance) != 0 {
		t.Errorf("the next round reads %d lanes: %v", len(d.needMaintenance), err)
	}
	webhooks[0].Paused = false
	d.lane(0).refresh()
	d.lane(1).endpoint.schedule()
	if len(d.needMaintenance) != 2 {
		t.Errorf("%d of 2 lanes have returned", len(d.needMaintenance))
	}
}
