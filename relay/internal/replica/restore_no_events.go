package replica

import (
	"cmp"
	"errors"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// startWithoutEvents gives a restored metadata group empty partitions, and ends everything that refers to the former
// ones. stamp is the time of the backup in unix ms. It returns the number of partitions.
func startWithoutEvents(to *cluster.Restorer, node string, stamp int64) (int, error) {
	var placed *relay.Placement
	var jobs []*relay.ReplayJob
	err := to.ReadReplayed(metadata.GroupID, applyMetadata, func(v cluster.View) (err error) {
		if placed, err = metastate.LoadPlacement(v); err != nil {
			return err
		}
		jobs, _, err = metastate.UnfinishedJobs(v)
		return err
	})
	if err != nil {
		return 0, err
	}
	if placed == nil {
		return 0, errors.New("the backup doesn't list the partitions of its cluster: restore another backup")
	}

	replacePartitions(placed, node)
	for _, p := range placed.Partitions {
		if err := to.Append(cluster.GroupID(p.Group)); err != nil {
			return 0, err
		}
	}

	// Jobs end first, because partitions can't be dropped before. One empty report stands in for all missing ones.
	var changes []metadata.Command
	report := relay.JobPartition{Partition: int(placed.Partitions[0].Group)}
	for _, job := range jobs {
		changes = append(changes,
			&metastate.CancelJob{Stamp: stamp, Tenant: job.Tenant, ID: job.ID},
			&metastate.CompleteJobPartition{Stamp: stamp, Number: job.Number, Progress: report, Of: 1},
		)
	}
	changes = append(changes,
		&metastate.PutPlacement{Placement: placed},
		&metastate.Comparison{},    // the last one was about the former partitions
		&metastate.ConfirmBackup{}, // no backup has the events of the new cluster
	)

	commands, err := encodeAll(changes)
	if err != nil {
		return 0, err
	}
	return len(placed.Partitions), to.Append(metadata.GroupID, commands...)
}

// replacePartitions drops all partitions as if they had expired, and places a new set of the newest set's size on one
// node. The new partitions get unused numbers, because clients still have cursors with positions in the former ones.
func replacePartitions(placed *relay.Placement, node string) {
	pending := len(placed.Partitions) - placed.StartedCount()
	size := cmp.Or(pending, len(placed.Open()))
	last := placed.Partitions[len(placed.Partitions)-1]

	placed.DroppedCount += len(placed.Partitions)
	placed.PartitionSet = last.Epoch + 1
	placed.Partitions = make([]relay.PartitionPlacement, size)
	for i := range placed.Partitions {
		placed.Partitions[i] = relay.PartitionPlacement{
			Group:    last.Group + 1 + uint32(i),
			Replicas: []string{node},
			Epoch:    placed.PartitionSet,
		}
	}
}
