package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// The tables of a partition. A key begins with the byte of its table. Numbers follow in big endian, so that keys sort
// like their numbers. The cluster package puts the raft group before each key.
const (
	tableStatus        byte = 'c' // -> status
	tableID            byte = 'i' // tenant u32, id, NUL, ordering key -> sequence, digest, matched
	tableEvent         byte = 'e' // sequence -> header
	tableBody          byte = 'b' // sequence -> canonical data, or a pack: bodies.go
	tableOutcome       byte = 'o' // sequence, log index -> final outcomes that one raft entry recorded for the event
	tableDelivery      byte = 'p' // sequence, webhook -> DeliveryRow
	tableTimer         byte = 't' // due ms, sequence, webhook -> nothing
	tableBacklog       byte = 'q' // webhook, sequence -> BacklogEntry
	tableOrderingGroup byte = 'l' // webhook, ordering group, sequence -> nothing; for deliveries in tableDelivery that have one
	tableDead          byte = 'd' // webhook, queue index -> failure
	tableFailure       byte = 'f' // failure id -> webhook, queue index
	tableAttempt       byte = 'a' // day, webhook, log index -> attempt, or several: attempt_runs.go
	tableDetails       byte = 'v' // log index -> AttemptDetails
	tableDetailsIndex  byte = 'j' // sequence, log index -> webhook; for attempts with details
	tableProof         byte = 'V' // log index -> proofs of attempts from there on: proofs.go
	tableStats         byte = 's' // day, webhook, bucket u16 -> counters
	tableTotals        byte = 'y' // tenant u32, bucket u32 -> counters: totals.go
	tableHourlyTotals  byte = 'm' // tenant u32, first bucket of an hour u32 -> counters
	tableTotalsStart   byte = 'x' // -> since when the totals are complete
	tableHour          byte = 'h' // hour -> first sequence, first log index
	tableFeed          byte = 'n' // first log index of a raft entry -> feedRow
	tableIndex         byte = 'k' // index term, block of sequences -> nothing: index.go
	tableStreak        byte = 'r' // webhook -> FailureStreak
	tableRecovery      byte = 'u' // webhook -> Recovery
	tableJobProgress   byte = 'g' // job -> JobProgressRow; nothing -> number of the last job that began
	tableJobResults    byte = 'w' // job -> jobResultsRow
	tableClosed        byte = 'z' // -> ClosedRow
	tablePositions     byte = 'C' // -> Positions
	tableErasedID      byte = 'E' // tenant u32, id -> nothing; if tableID has the id with an erased ordering key
	tableAdopted       byte = 'A' // -> nothing; if AdoptErrors is complete
	tablePurge         byte = 'P' // sequence of the first event of EraseEvents -> spans that may still be on a disk
	tableKept          byte = 'K' // tenant u32, inbound endpoint, NUL, sequence -> encrypted request
	tableKeptCount     byte = 'N' // tenant u32, inbound endpoint, NUL -> KeptCount
	tableNewestState   byte = 'S' // webhook, Subject -> SentState
	tableIndexedType   byte = '{' // tenant u32, event type -> indexedType
	tableReference     byte = '}' // inverted generation u32, hash u32, rest of the sequence u24 -> nothing
)

func keyOrderingGroup(webhook uint32, orderingGroup, sequence uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 21), state.KeyByWebhook(tableOrderingGroup, webhook, orderingGroup)...), sequence)
}

func keyDelivery(sequence uint64, webhook uint32) []byte {
	return binary.BigEndian.AppendUint32(append(make([]byte, 0, 13), state.KeyByNumber(tableDelivery, sequence)...), webhook)
}

func keyOutcome(sequence, logIndex uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), state.KeyByNumber(tableOutcome, sequence)...), logIndex)
}

func keyDetailsIndex(sequence, logIndex uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), state.KeyByNumber(tableDetailsIndex, sequence)...), logIndex)
}

func keyTimer(due int64, sequence uint64, webhook uint32) []byte {
	b := append(make([]byte, 0, 21), state.KeyByNumber(tableTimer, uint64(due))...)
	b = binary.BigEndian.AppendUint64(b, sequence)
	return binary.BigEndian.AppendUint32(b, webhook)
}

// keyDay returns the start of a webhook's keys in a table that is ordered by day and webhook.
func keyDay(table byte, day, webhook uint32) []byte {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 17), table), day)
	return binary.BigEndian.AppendUint32(b, webhook)
}

func keyAttempt(day, webhook uint32, logIndex uint64) []byte {
	return binary.BigEndian.AppendUint64(keyDay(tableAttempt, day, webhook), logIndex)
}

func keyStats(day, webhook uint32, bucket uint16) []byte {
	return binary.BigEndian.AppendUint16(keyDay(tableStats, day, webhook), bucket)
}

func keyHour(hour uint32) []byte { return state.KeyByOrdinal(tableHour, hour) }

func keyID(tenant uint32, orderingKey, id string) []byte {
	b := make([]byte, 0, 6+len(orderingKey)+len(id))
	b = binary.BigEndian.AppendUint32(append(b, tableID), tenant)
	b = append(append(b, id...), 0) // ids have no NUL, so events with the same id are neighbours
	return append(b, orderingKey...)
}

func keyFailure(id string) []byte { return append([]byte{tableFailure}, id...) }

// StatsBucketMS is the length of a statistics bucket in milliseconds.
const StatsBucketMS = 5 * 60 * 1000

const (
	dayMS  = 24 * 3600 * 1000
	hourMS = 3600 * 1000
)

func dayOf(ms int64) uint32         { return uint32(max(ms, 0) / dayMS) }
func hourOf(ms int64) uint32        { return uint32(max(ms, 0) / hourMS) }
func bucketOf(ms int64) uint32      { return uint32(max(ms, 0) / StatsBucketMS) }
func statsBucketOf(ms int64) uint16 { return uint16(max(ms, 0) % dayMS / StatsBucketMS) }

func be64(b []byte) uint64 { return binary.BigEndian.Uint64(b) }
func be32(b []byte) uint32 { return binary.BigEndian.Uint32(b) }
