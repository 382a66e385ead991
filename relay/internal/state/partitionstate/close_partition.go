package partitionstate

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// ClosePartition makes a partition stop accepting published events, because newer partitions accept them from now on.
// It still recognizes the ids of its events, finishes their deliveries, and accepts the system events and the
// responses of these.
type ClosePartition struct{ Stamp int64 }

// Encode writes the command.
func (c *ClosePartition) Encode() []byte { return state.StampedCommand(kindClosePartition, c.Stamp, 0) }

func readClosePartition(d *codec.Reader) *ClosePartition { return &ClosePartition{Stamp: d.Sint()} }

// ClosedRow is stored in a closed partition.
type ClosedRow struct {
	Stamp    int64  // unix ms
	Sequence uint64 // of the last event when the partition was closed
}

func (c *ClosedRow) encode() []byte {
	return binary.AppendUvarint(binary.AppendVarint([]byte{0}, c.Stamp), c.Sequence)
}

func decodeClosed(v []byte) (*ClosedRow, error) {
	d := codec.NewRow(v)
	c := &ClosedRow{Stamp: d.Sint(), Sequence: d.Uint()}
	return c, d.End()
}

func (a *applier) closePartition(c *ClosePartition) {
	stamp := a.advance(c.Stamp)
	a.result.Closed = true
	if !a.fsm.closed {
		a.fsm.closed = true
		a.set([]byte{tableClosed}, (&ClosedRow{stamp, a.fsm.status.Sequence}).encode())
	}
}

// LoadClosed returns when a partition was closed, or nil if it is open.
func LoadClosed(r state.Reader) (*ClosedRow, error) {
	row, _, err := state.Load(r, []byte{tableClosed}, decodeClosed)
	return row, err
}

// findDuplicate returns the result for an event whose id (key is its row) was accepted before, or zero if the id is
// new.
func findDuplicate(r state.Reader, key []byte, n *NewEvent) (Accepted, error) {
	v, ok, err := r.Get(key)
	if err != nil || !ok {
		return Accepted{}, err
	}
	row, err := decodeIDRow(v)
	return Accepted{
		Sequence:  row.sequence,
		CreatedAt: row.created,
		Matched:   row.matched,
		Duplicate: row.digest == n.Digest,
		Conflict:  row.digest != n.Digest,
	}, err
}

// LookupDuplicates returns the results of publishing events to a closed partition: duplicates, and zero for new events.
func LookupDuplicates(r state.Reader, events []NewEvent) ([]Accepted, error) {
	all := make([]Accepted, len(events))
	for i := range events {
		var err error
		e := events[i].Event
		all[i], err = findDuplicate(r, keyID(e.Tenant, e.OrderingKey, e.ID), &events[i])
		if err == nil && !all[i].Known() {
			all[i], err = findErasedID(r, &events[i])
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// PendingOrderingGroups returns those of a webhook's ordering groups that may still have pending deliveries in a closed
// partition. any reports whether there may be any ordered delivery for the webhook.
//
// The partition knows its pending deliveries once its cursor has passed its last event, because all of them have rows
// then, except those of later responses. Until that, or if the partition cannot be read, all groups are returned.
func PendingOrderingGroups(r state.Reader, webhook uint32, groups []uint64) (pending []uint64, any bool, err error) {
	closed, err := LoadClosed(r)
	if err != nil || closed == nil {
		return groups, true, err
	}
	status, err := LoadStatus(r)
	if err != nil || status.Cursor < closed.Sequence {
		return groups, true, err
	}
	withoutRow, err := pendingResponseGroups(r, webhook, status.Cursor)
	if err != nil {
		return groups, true, err
	}

	any, err = state.HasKeys(r, state.KeyByWebhook(tableOrderingGroup, webhook, 0), state.KeyByWebhook(tableOrderingGroup, webhook+1, 0))
	switch {
	case err != nil:
		return groups, true, err
	case !any && len(withoutRow) == 0:
		return nil, false, nil
	}

	for _, group := range groups {
		if _, found := slices.BinarySearch(withoutRow, group); found {
			pending = append(pending, group)
			continue
		}

		found, err := state.HasKeys(r, keyOrderingGroup(webhook, group, 0), keyOrderingGroup(webhook, group, 1<<64-1))
		if err != nil {
			return groups, true, err
		}
		if found {
			pending = append(pending, group)
		}
	}
	return pending, true, nil
}

// IsDrained reports whether a closed partition has no data left that anyone could ask for: no pending or failed
// delivery, no kept request, and nothing that is as new as since (unix ms). Rows that are older may be left, because
// they are deleted only when newer events expire, and a closed partition gets none.
func IsDrained(r state.Reader, since int64) (bool, error) {
	closed, err := LoadClosed(r)
	if err != nil || closed == nil {
		return false, err
	}
	status, err := LoadStatus(r)
	if err != nil || status.ExpiredThrough < status.Sequence {
		return false, err
	}
	for _, rows := range [][2][]byte{
		{{tableDelivery}, {tableDelivery + 1}},
		{{tableKeptCount}, {tableKeptCount + 1}},
		{keyDay(tableAttempt, dayOf(since), 0), {tableAttempt + 1}},
		{keyDay(tableStats, dayOf(since), 0), {tableStats + 1}},
	} {
		if found, err := state.HasKeys(r, rows[0], rows[1]); err != nil || found {
			return false, err
		}
	}
	return true, nil
}
