package partitionstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file has what a dispatcher reads of the deliveries that have a row.

// LoadDeliveryRow returns the row of a delivery. ok is false if it has none.
func LoadDeliveryRow(r state.Reader, sequence uint64, webhook uint32) (p DeliveryRow, ok bool, err error) {
	return state.Load(r, keyDelivery(sequence, webhook), decodeDeliveryRow)
}

// maxTargetsPerRead bounds a read of events that go to many webhooks.
const maxTargetsPerRead = 50_000

// loadData loads the data of events, which must be ascending.
func loadData(r state.Reader, events []*relay.Event) error {
	sequences := make([]uint64, len(events))
	for i, e := range events {
		sequences[i] = e.Sequence
	}
	next := 0
	return eachData(r, sequences, func(sequence uint64, data []byte) {
		for events[next].Sequence < sequence {
			next++
		}
		events[next].Data = bytes.Clone(data)
	})
}

// dense reports whether one scan from the first to the last of ascending sequences is cheaper than a lookup of each.
func dense(sequences []uint64) bool {
	n := len(sequences)
	return n > 1 && sequences[n-1]-sequences[0] < uint64(4*n)
}

// LoadEvents returns events with their data and only the target of one webhook, or all targets if webhook is 0.
// sequences must be ascending. Events that no longer exist are left out.
func LoadEvents(r state.Reader, sequences []uint64, webhook uint32) ([]*relay.Event, error) {
	events, err := LoadHeaders(r, sequences, webhook)
	if err != nil {
		return nil, err
	}
	return events, loadData(r, events)
}

// LoadHeaders is LoadEvents without the data.
func LoadHeaders(r state.Reader, sequences []uint64, webhook uint32) (events []*relay.Event, err error) {
	if !dense(sequences) {
		for _, s := range sequences {
			e, err := loadHeaderFor(r, s, webhook)
			if err != nil {
				return nil, err
			}
			if e != nil {
				events = append(events, e)
			}
		}
		return events, nil
	}
	for k, v := range state.Scan(r, state.KeyByNumber(tableEvent, sequences[0]), state.KeyByNumber(tableEvent, sequences[len(sequences)-1]+1), false, &err) {
		if _, wanted := slices.BinarySearch(sequences, be64(k[1:])); wanted {
			e, err := decodeEventFor(be64(k[1:]), v, webhook)
			if err != nil {
				return nil, err
			}
			events = append(events, e)
		}
	}
	return events, err
}

// Timers returns at most limit timers that are due at until or earlier, in order, beginning with from. next is when the
// timer after them is due, or MaxInt64 if there is none. It takes one seek.
func Timers(r state.Reader, from RetryTimer, until int64, limit int) (out []RetryTimer, next int64, err error) {
	for k := range state.Scan(r, keyTimer(from.Due, from.Sequence, from.Webhook), []byte{tableTimer + 1}, false, &err) {
		due := int64(be64(k[1:]))
		if due > until || len(out) == limit {
			return out, due, nil
		}
		out = append(out, RetryTimer{due, be64(k[9:]), be32(k[17:])})
	}
	return out, math.MaxInt64, err
}

// BacklogEntry is a delivery in a webhook's backlog.
type BacklogEntry struct {
	Sequence      uint64
	Attempts      int    // already made
	Revision      uint32 // DeliveryRow.Revision
	OrderingGroup uint64 // DeliveryRow.OrderingGroup
}

func (b *BacklogEntry) encode() []byte {
	return appendTail(binary.AppendUvarint([]byte{tailVersion(b.Revision, b.OrderingGroup)}, uint64(b.Attempts)), b.Revision, b.OrderingGroup)
}

func decodeBacklogEntry(sequence uint64, v []byte) (BacklogEntry, error) {
	d := codec.NewReader(v)
	version := d.Byte()
	w := BacklogEntry{Sequence: sequence, Attempts: d.Int()}
	w.Revision, w.OrderingGroup = readTail(&d, version)
	return w, d.End()
}

// ReadBacklog returns at most limit deliveries of a webhook's backlog, from the first one after a sequence.
func ReadBacklog(r state.Reader, webhook uint32, after uint64, limit int) (entries []BacklogEntry, err error) {
	for k, v := range state.Scan(r, state.KeyByWebhook(tableBacklog, webhook, after+1), state.KeyByWebhook(tableBacklog, webhook+1, 0), false, &err) {
		w, err := decodeBacklogEntry(be64(k[5:]), v)
		if err != nil {
			return nil, err
		}
		if entries = append(entries, w); len(entries) >= limit {
			break
		}
	}
	return entries, err
}

// OrderedEntry is a delivery of an ordering group that has a row.
type OrderedEntry struct {
	Sequence uint64
	DeliveryRow
}

// ReadOrderingGroup returns the first deliveries with a row of a webhook's ordering group, at most limit, in order.
func ReadOrderingGroup(r state.Reader, webhook uint32, group uint64, limit int) (found []OrderedEntry, err error) {
	for entry := range OrderingGroupRows(r, webhook, group, 0, &err) {
		if found = append(found, entry); len(found) >= limit {
			break
		}
	}
	return found, err
}

// OrderingGroupRows returns the deliveries with a row of a webhook's ordering group after a sequence, in order. It
// handles errors like state.Scan.
func OrderingGroupRows(r state.Reader, webhook uint32, group, after uint64, err *error) iter.Seq[OrderedEntry] {
	return func(yield func(OrderedEntry) bool) {
		lower, upper := keyOrderingGroup(webhook, group, after+1), keyOrderingGroup(webhook, group, allEvents)
		for k := range state.Scan(r, lower, upper, false, err) {
			sequence := be64(k[13:])
			row, there, rowErr := LoadDeliveryRow(r, sequence, webhook) // it may have ended since the scan began
			*err = cmp.Or(*err, rowErr)
			if rowErr != nil || there && !yield(OrderedEntry{sequence, row}) {
				return
			}
		}
	}
}

// OrderingGroups returns the ordering groups of a webhook that have a delivery with a row, in the order of their oldest
// deliveries.
func OrderingGroups(r state.Reader, webhook uint32) (groups []uint64, err error) {
	const rowsPerSeek = 32 // reading this many rows costs about as much as a seek past their group

	type firstRow struct{ group, sequence uint64 }
	var found []firstRow

	end := state.KeyByWebhook(tableOrderingGroup, webhook+1, 0)
	for from := keyOrderingGroup(webhook, 0, 0); from != nil && err == nil; {
		rows := state.Scan(r, from, end, false, &err)
		from = nil
		inGroup := 0
		for k := range rows {
			group := be64(k[5:])
			if len(found) == 0 || found[len(found)-1].group != group {
				found = append(found, firstRow{group, be64(k[13:])})
				inGroup = 0
			}

			inGroup++
			if inGroup == rowsPerSeek {
				from = keyOrderingGroup(webhook, group, allEvents)
				break
			}
		}
	}
	if err != nil {
		return nil, err
	}

	slices.SortFunc(found, func(a, b firstRow) int { return cmp.Compare(a.sequence, b.sequence) })
	for _, row := range found {
		groups = append(groups, row.group)
	}
	return groups, nil
}

// BacklogWebhooks returns the webhooks that have a backlog. It takes one seek per webhook.
func BacklogWebhooks(r state.Reader) (webhooks []uint32, err error) {
	for next := uint32(0); ; {
		k, _, err := state.FirstRow(r, state.KeyByWebhook(tableBacklog, next, 0), []byte{tableBacklog + 1}, false)
		if err != nil || k == nil {
			return webhooks, err
		}
		webhooks = append(webhooks, be32(k[1:]))
		if next = be32(k[1:]) + 1; next == 0 {
			return webhooks, nil
		}
	}
}

// pendingChunk is how many events CountByWebhook reads at a time.
const pendingChunk = 1024

// CountByWebhook counts the pending and the failed deliveries of every webhook. It reads the rows of all deliveries and
// the events after the cursor.
func CountByWebhook(r state.Reader) (pending, failed map[uint32]uint32, err error) {
	pending, failed = map[uint32]uint32{}, map[uint32]uint32{}
	return pending, failed, eachUnfinished(r, func(_ uint64, webhook uint32, isFailed bool) {
		if isFailed {
			failed[webhook]++
		} else {
			pending[webhook]++
		}
	})
}

// eachUnfinished calls fn for all deliveries that are pending or are open failures.
func eachUnfinished(r state.Reader, fn func(sequence uint64, webhook uint32, failed bool)) (err error) {
	for k, p := range state.Rows(r, []byte{tableDelivery}, []byte{tableDelivery + 1}, false, decodeDeliveryRow, &err) {
		if !p.Dismissed {
			fn(be64(k[1:]), be32(k[9:]), p.State == relay.Dead)
		}
	}
	if err != nil {
		return err
	}
	status, err := LoadStatus(r)
	for after := status.Cursor; err == nil && after < status.Sequence; {
		var events []*relay.Event
		if events, err = headersAfter(r, after, pendingChunk); err != nil || len(events) == 0 {
			break
		}
		after = events[len(events)-1].Sequence
		var all [][]Delivery
		all, err = deliveriesOf(r, events)
		for i, deliveries := range all {
			for _, d := range deliveries {
				if d.State == relay.Pending {
					fn(events[i].Sequence, d.Webhook, false)
				}
			}
		}
	}
	return err
}

// headersAfter returns at most limit events after a sequence, without their data. It returns fewer if they have many
// targets.
func headersAfter(r state.Reader, after uint64, limit int) (events []*relay.Event, err error) {
	targets := 0
	for e := range eventsBetween(r, after+1, allEvents, &err) {
		events = append(events, e)
		if targets += len(e.Targets); len(events) >= limit || targets >= maxTargetsPerRead {
			break
		}
	}
	return events, err
}
