package source

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
)

const (
	outboxTable  = "edgerelay_outbox"
	refusedTable = "edgerelay_outbox_refused"
	readerTable  = "edgerelay_outbox_reader"
)

// maxSingleRows is the size of a batch whose rows are read with a statement each.
const maxSingleRows = 50

const notUTF8Reason = "invalid: the row has text that is not valid in its encoding; correct it with UPDATE"

// tables reads and deletes the rows of the outbox or of the table of refused rows. Each statement uses the primary key
// and has a limited number of rows.
type tables struct {
	*database
	rows  []*row // of the last readRows
	size  int    // of these rows
	limit int    // of the next readRows
}

// rowID identifies a row in its table. The position alone does not, because positions are used again after a TRUNCATE,
// a restore or a failover.
type rowID struct{ position, createdAt int64 }

func (id rowID) id() rowID { return id }

// rowHead has the columns that decide whether a row has to wait. Its texts are in the database's encoding.
type rowHead struct {
	rowID
	key, customer string
}

// row is a record in a table.
type row struct {
	record
	rowID
	idIsDerived bool
}

func newTables(d *database) *tables { return &tables{database: d, limit: maxRecords} }

// transactBatch is transact for a batch. After a failure the next batch is smaller, because this one may have been too
// large to finish in time.
func (t *tables) transactBatch(ctx context.Context, do func(tx *transaction)) error {
	return t.transact(ctx, func(tx *transaction) {
		do(tx)
		if tx.err != nil && t.cause(tx.err) != unconvertible {
			t.limit = max(1, t.limit/8)
		}
	})
}

// readRows returns the lowest rows of a table that meet a condition. more reports whether there may be others.
func (t *tables) readRows(ctx context.Context, table, condition string) (records []*record, more bool, err error) {
	err = t.readDurable(ctx, func(tx *transaction) { t.selectRows(tx, table, condition) })
	more = t.size >= maxBytes || len(t.rows) == t.limit
	if t.cause(err) == unconvertible {
		err = t.readDurable(ctx, func(tx *transaction) { t.selectSingleRows(tx, table, condition) })
		more = true
	}

	if err == nil {
		t.limit = min(2*t.limit, maxRecords)
	}
	if t.size > 0 { // the database sends all rows of a query, so it is asked for few more than fit
		t.limit = min(t.limit, 1+len(t.rows)*maxBytes/t.size)
	}

	for _, r := range t.rows {
		records = append(records, &r.record)
	}
	return records, more, err
}

// readDurable replaces t.rows with the rows that selectRows adds, and waits until their commits are durable.
func (t *tables) readDurable(ctx context.Context, selectRows func(tx *transaction)) error {
	t.rows = nil
	t.size = 0
	return t.transactBatch(ctx, func(tx *transaction) {
		selectRows(tx)

		// A commit can be visible before it is on disk, and a crash then undoes it. A later write waits until both are.
		if len(t.rows) > 0 {
			tx.exec("UPDATE " + readerTable + " SET expires = expires + 1")
		}
	})
}

// shortText returns an expression for a column that is never NULL. It cuts values that are far too long to be valid.
func shortText(column string) string { return "coalesce(left(concat(" + column + "), 512), '')" }

// selectRows adds the lowest rows that meet a condition to t.rows.
func (t *tables) selectRows(tx *transaction, table, condition string) {
	query := fmt.Sprintf("SELECT position, %s, CASE WHEN octet_length(%s) <= %d THEN %[2]s END, left(%[4]s, %[3]d), "+
		"%[5]s, %s, %s, %s FROM %s WHERE %s ORDER BY position LIMIT %d", t.createdAt, t.data, maxBytes, t.channels,
		shortText("event"), shortText("id"), shortText("ordering_key"), shortText("customer"),
		table, condition, t.limit)

	var r row
	var data, channels []byte
	e := &r.event
	columns := []any{&r.position, &r.createdAt, &data, &channels, &e.Event, &e.ID, &e.OrderingKey, &e.Customer}
	tx.query(query, columns, func() bool {
		next := r
		t.size += next.complete(data, channels)
		t.rows = append(t.rows, &next)
		return t.size < maxBytes
	})
}

// selectSingleRows is like selectRows, but refuses the rows that the server can't convert to UTF-8. Such a row fails
// its whole statement.
func (t *tables) selectSingleRows(tx *transaction, table, condition string) {
	tx.exec("SAVEPOINT reading")
	for _, head := range tx.selectHeads(table, condition, min(t.limit, maxSingleRows)) {
		if tx.err != nil || t.size >= maxBytes {
			return
		}

		t.selectRows(tx, table, oneOf(t.dialect, []rowHead{head}))
		if t.cause(tx.err) == unconvertible {
			tx.err = nil
			tx.exec("ROLLBACK TO SAVEPOINT reading")

			r := &row{rowID: head.rowID}
			r.refuse(notUTF8Reason)
			t.rows = append(t.rows, r)
		}
	}
}

// selectHeads returns the heads of the lowest rows that meet a condition.
func (tx *transaction) selectHeads(table, condition string, limit int) (heads []rowHead) {
	d := tx.dialect
	query := fmt.Sprintf("SELECT position, %s, %s, %s FROM %s WHERE %s ORDER BY position LIMIT %d", d.createdAt,
		fmt.Sprintf(d.storedBytes, shortText("ordering_key")), fmt.Sprintf(d.storedBytes, shortText("customer")),
		table, condition, limit)

	var head rowHead
	tx.query(query, []any{&head.position, &head.createdAt, &head.key, &head.customer}, func() bool {
		heads = append(heads, head)
		return true
	})
	return heads
}

// complete sets the remaining fields of the event, or refuses the row. It returns at least the event's size as JSON.
func (r *row) complete(data, channels []byte) (size int) {
	e := &r.event
	e.Data = json.RawMessage(data)
	e.CreatedAt = time.UnixMicro(r.createdAt)
	if e.ID == "" {
		identity := fmt.Appendf(nil, "%d %q %q %q", r.position, e.Event, e.OrderingKey, e.Customer)
		e.ID = derivedID(e.CreatedAt, identity, channels, data)
		r.idIsDerived = true
	}

	const longestEscape = len(`\u0000`)
	texts := e.Event + " " + e.ID + " " + e.OrderingKey + " " + e.Customer + " " + string(channels)
	size = 200 + len(data) + longestEscape*len(texts)
	switch year := e.CreatedAt.UTC().Year(); {
	case data == nil || size > maxBytes:
		r.refuse("too_large: the row has more than 3 MiB; shorten data, or send a link to the rest")
	case !utf8.ValidString(texts):
		r.refuse(notUTF8Reason)
	case year < 1 || year > 9999:
		r.refuse("invalid: created_at must be in the years 1 to 9999")
	case channels != nil && json.Unmarshal(channels, &e.Channels) != nil:
		r.refuse("invalid: channels must be an array of strings")
	}
	return size
}

// rowsWith returns the rows of the last read that have one of the outcomes.
func (t *tables) rowsWith(outcomes ...outcome) []*row {
	return slices.DeleteFunc(slices.Clone(t.rows), func(r *row) bool { return !slices.Contains(outcomes, r.outcome) })
}

// deleteRows deletes rows from a table, and returns how many of them it found.
func (tx *transaction) deleteRows(table string, rows []*row) int64 {
	if len(rows) == 0 {
		return 0
	}
	return tx.exec(fmt.Sprintf(tx.dialect.deleteFrom, table) + " WHERE " + oneOf(tx.dialect, rows))
}

// perRow returns an expression that has its own parameter for each of the rows. With a statement for each row instead,
// a batch could take longer than sourceTimeout.
func perRow(rows []*row) string {
	expression := []byte("CASE position")
	for _, r := range rows {
		expression = fmt.Appendf(expression, " WHEN %d THEN ?", r.position)
	}
	return string(expression) + " END"
}

// idsAndReasons returns parameters for perRow. An id is NULL unless it was derived.
func idsAndReasons(rows []*row) (ids, reasons []any) {
	for _, r := range rows {
		var id any
		if r.idIsDerived {
			id = r.event.ID
		}
		ids = append(ids, id)
		reasons = append(reasons, r.reason)
	}
	return ids, reasons
}

// oneOf returns a condition that selects the rows. It is never a range: positions are drawn before the commit, so a row
// can appear between two that were read.
func oneOf[R interface{ id() rowID }](d *dialect, rows []R) string {
	var positions, times []byte
	for _, r := range rows {
		positions = strconv.AppendInt(append(positions, ','), r.id().position, 10)
		times = strconv.AppendInt(append(times, ','), r.id().createdAt, 10)
	}
	return fmt.Sprintf("position IN (%s) AND %s IN (%s)", positions[1:], d.createdAt, times[1:])
}
