package reconcile

import (
	"fmt"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
)

const (
	// slowSync is the shortest typical sync that counts as slow. A busy CPU adds tens of milliseconds by itself.
	slowSync = 80 * time.Millisecond
	// outlierFactor is how many times longer than the other nodes' syncs a slow or stalled one takes.
	outlierFactor  = 5
	minSyncSamples = 5
	minStalls      = 2
)

// slowDisk returns a problem if a node's syncs are slow or stall repeatedly, and those of most other nodes don't.
// It asks for the others' status only if the node's own times are bad.
func slowDisk(self string, own relay.SyncTimes, nodes statuses) *relay.NodeProblem {
	slow := own.Samples >= minSyncSamples && own.Typical >= slowSync
	stalling := own.Stalls >= minStalls && own.Longest >= cluster.SyncStall
	if !slow && !stalling {
		return nil
	}

	var compared, faster, steadier int
	for _, n := range nodes() {
		if n.Node.ID == self || n.Syncs.Samples == 0 {
			continue
		}
		compared++
		if n.Syncs.Typical*outlierFactor <= own.Typical {
			faster++
		}
		if n.Syncs.Longest*outlierFactor <= own.Longest {
			steadier++
		}
	}

	var message string
	switch {
	case slow && faster > compared/2:
		message = fmt.Sprintf("the disk is slow: a sync takes %v, at least %d times as long as on other nodes",
			own.Typical.Round(time.Millisecond), outlierFactor)
	case stalling && steadier > compared/2:
		message = fmt.Sprintf("the disk has stalled %d times in five minutes: a recent sync took %v",
			own.Stalls, own.Longest.Round(100*time.Millisecond))
	default:
		return nil
	}
	return &relay.NodeProblem{
		Kind:    relay.ProblemSlowDisk,
		Message: message,
		Advice:  "check the volume's limits of IOPS and throughput, and what else uses it, or replace the disk",
		Unfit:   true,
	}
}
