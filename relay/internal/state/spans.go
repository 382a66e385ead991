package state

// Span is a range of keys: Lower <= key < Upper.
type Span struct{ Lower, Upper []byte }

func spanOf(table byte, after, through uint64) Span {
	return Span{keyByNumber(table, after+1), keyByNumber(table, through+1)}
}

func wholeTables(tables ...byte) (spans []Span) {
	for _, table := range tables {
		spans = append(spans, Span{[]byte{table}, []byte{table + 1}})
	}
	return spans
}

// DetailsSpan returns the keys of the details of attempts with from <= log index < below.
func DetailsSpan(from, below uint64) Span {
	return Span{keyByNumber(tableDetails, from), keyByNumber(tableDetails, below)}
}

// BodySpan returns the keys of the data of events with after < sequence <= through.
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
