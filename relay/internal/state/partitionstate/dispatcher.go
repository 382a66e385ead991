package partitionstate

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Leader is a partition as its dispatcher sees it, during one leader term of this node: its committed state,
// and the way to commit outcomes. relay/internal/replica/partition implements it with outcomeWriter.
type Leader interface {
	Reader() state.Reader
	// HasPredecessors reports whether there are partitions of older partition sets. Their pending deliveries of an
	// ordering key come before those of this partition.
	HasPredecessors() bool
	// PendingInPredecessors takes ordering groups by webhook, and returns those that may have such deliveries. A webhook
	// without an entry has none in any group. The call may take long.
	PendingInPredecessors(groups map[uint32][]uint64) (map[uint32][]uint64, error)
	// HeldByJob reports whether a delivery of an ordering group must wait, because a job may still queue an earlier one.
	// It does not block.
	HeldByJob(tenant, webhook uint32, group, sequence uint64) bool
	// JobChanges returns a number that rises before HeldByJob frees keys of a tenant that a job has resent in older
	// partitions. It does not block.
	JobChanges(tenant uint32) uint64
	// Skips reports whether a job is skipping deliveries of a webhook. It does not block.
	Skips(webhook uint32) bool
	// NewerSent returns the id of an event of a subject that a webhook has got, and whose relay.Event.StateTime is after
	// stateTime. It returns "" if there is none. The call may take long.
	NewerSent(webhook uint32, of Subject, stateTime int64) (id string, err error)
	// NewEventID returns an unused id that belongs to this partition.
	NewEventID(tenant uint32) string
	// DiskIsFull reports whether the partition accepts no events for lack of space.
	DiskIsFull() bool
	// RecordOutcome queues an outcome and takes it over from the caller. It blocks while the queue is full.
	RecordOutcome(o *relay.Outcome)
	// RecordLateOutcome records the outcome of an attempt that was in flight when this node transferred the partition
	// to another leader. It blocks until the outcome is recorded or given up.
	RecordLateOutcome(o *relay.Outcome)
	// SetCursor reports up to which event every delivery is final or has a row. It does not block.
	SetCursor(sequence uint64)
	// SetPositions stores the positions of webhooks for the next leader. It does not block, and may drop them.
	SetPositions(p *Positions)
	// WantedCursor returns the event that the cursor must pass soon, because the retention waits for it.
	WantedCursor() uint64
	// HasLease reports whether this node leads the partition and no other node can. Attempts start and write only then.
	HasLease() bool
	// DownSince returns since when webhooks have been failing without a success, in unix ms.
	DownSince() (map[uint32]int64, error)
	// MakeDue commits TryNow with a stamp for the retries that ScheduledRetries returns. The call may take long.
	MakeDue(ctx context.Context, acceptedAfter map[uint32]int64, stamp int64) error
	// JobRate returns the deliveries per second of a webhook's replay job, or 0 if it has no limit or is not known.
	JobRate(tenant, webhook uint32, job uint64) int
	// Deleted reports whether a webhook that is missing from the registry was deleted. Otherwise this node may only not
	// know it yet.
	Deleted(webhook uint32) bool
}

// Dispatcher delivers the events of a partition that this node leads. Applied is called in commit order for every entry
// after it was started, and must not block. deliver.Dispatcher implements it.
type Dispatcher interface {
	Applied(result *Result)
	Stop()
	// StopForTransfer is Stop for the case that another node leads next.
	StopForTransfer()
	// Stalled reports whether deliveries of a job wait for their first attempt.
	Stalled(webhook uint32, job uint64) bool
	// Overtaking reports whether a delivery of some webhooks has begun before Leader.HeldByJob applied to it, and has no
	// committed outcome yet.
	Overtaking(webhooks []uint32) bool
}
