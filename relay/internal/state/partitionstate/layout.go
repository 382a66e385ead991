package partitionstate

import "github.com/omnisales/edgerelay/relay/internal/state"

// Layout tells the storage how a partition uses its keys. It converts to cluster.Layout, which explains the fields.
// Every entry writes tableStatus, which follows tableBody.
var Layout = struct{ Bulk, Lookups byte }{tableBody, tableID}

// AppendIDKeys appends the keys that applying a command will probably read to find duplicates.
func AppendIDKeys(keys [][]byte, command []byte) [][]byte {
	d, newFrom, ok := acceptBody(command)
	if !ok || newFrom != 0 {
		return keys
	}

	c := readAccept(&d)
	if d.Malformed() {
		return keys // applying the command reports it
	}
	return append(keys, IDKeys(c.Events)...)
}

// IDKeys returns the keys that are read to find the duplicates among events.
func IDKeys(events []NewEvent) [][]byte {
	keys := make([][]byte, 0, len(events))
	for _, n := range events {
		keys = append(keys, keyID(n.Event.Tenant, n.Event.OrderingKey, n.Event.ID))
	}
	return keys
}

// Span is a range of keys: Lower <= key < Upper.
type Span struct{ Lower, Upper []byte }

func spanOf(table byte, after, through uint64) Span {
	return Span{state.KeyByNumber(table, after+1), state.KeyByNumber(table, through+1)}
}

func wholeTables(tables ...byte) (spans []Span) {
	for _, table := range tables {
		spans = append(spans, Span{[]byte{table}, []byte{table + 1}})
	}
	return spans
}

// DetailsSpans returns the keys of the details and proofs of attempts with from <= log index < below.
func DetailsSpans(from, below uint64) []Span {
	return []Span{
		{state.KeyByNumber(tableDetails, from), state.KeyByNumber(tableDetails, below)},
		{state.KeyByNumber(tableProof, from), state.KeyByNumber(tableProof, below)},
	}
}

// BodySpan returns the keys of the data of events with after < sequence <= through. A pack counts for its last
// event.
func BodySpan(after, through uint64) Span { return spanOf(tableBody, after, through) }

// EventSpans is BodySpan for the other rows of a finished event that are ordered by its sequence.
func EventSpans(after, through uint64) []Span {
	return []Span{
		spanOf(tableEvent, after, through),
		spanOf(tableDetailsIndex, after, through),
		spanOf(tableOutcome, after, through),
	}
}

// ScatteredSpans returns the tables that grow with the events, but are not ordered by their sequences.
func ScatteredSpans() []Span {
	return wholeTables(tableAttempt, tableFeed, tableID, tableIndex, tableReference)
}

// IDSpan returns the table of ids.
func IDSpan() Span { return wholeTables(tableID)[0] }

// FailureSpans returns the tables of failures.
func FailureSpans() []Span { return wholeTables(tableDead, tableFailure) }
