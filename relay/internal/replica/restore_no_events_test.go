package replica

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestRestoreWithoutEventsTakesTheSizeOfAPendingSet(t *testing.T) {
	placed := &relay.Placement{
		Partitions: []relay.PartitionPlacement{{Group: 1}, {Group: 2, Epoch: 1}, {Group: 3, Epoch: 1}},
	}

	replacePartitions(placed, "a")
	if open := placed.Open(); len(open) != 2 {
		t.Errorf("the open partitions are %v, want two", open)
	}
}
