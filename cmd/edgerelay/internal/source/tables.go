package source

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	outboxTable  = "edgerelay_outbox"
	refusedTable = "edgerelay_outbox_refused"
	readerTable  = "edgerelay_outbox_reader"
)

// dialect has what differs between the databases. postgres and mysql are the two.
type dialect struct {
	command string // below edgerelay source
	example string // of an address
	schema  string
	// begin starts each transaction, unless it is empty.
	begin string
	// Expressions: the time and created_at in µs since 1970, data and channels as JSON text.
	now, createdAt, data, channels string
	// deleteFrom is the start of a DELETE from the table %s that touches only the rows which its condition names.
	deleteFrom string
	// insertReader inserts the row of the reader ? with the expiry %s, unless there is a row.
	insertReader string
	// numberedParameters is set if parameters are written $1, $2 instead of ?.
	numberedParameters bool
	// cause returns what is behind an error of the driver.
	cause func(error) cause
}

// cause is why a database fails, as far as the remedy is concerned.
type cause int

const (
	unreachable cause = iota
	readOnly
	wrongAddress // the server refuses the user, the password, the database or a parameter
	missingTable
	missingRight
)

// explain adds the remedy to an error of the driver.
func (d *dialect) explain(err error) error {
	cause := d.cause(err)
	// pgx has a line for each try to connect, such as with and without TLS.
	if lines := strings.Split(err.Error(), "\n\t"); len(lines) > 1 {
		err = errors.New(lines[0] + " " + lines[len(lines)-1])
	}
	switch cause {
	case readOnly:
		return fmt.Errorf("%w. The address in %s must lead to the primary, not to a replica", err, dsnVariable)
	case wrongAddress:
		return fatal("%w. Check the user, password, database and parameters in %s, and that the user may use this database",
			err, dsnVariable)
	case missingTable:
		return fatal("%w. Create the tables with the SQL from `edgerelay source %s --print-schema`", err, d.command)
	case missingRight:
		return fatal("%w. Grant the user SELECT and DELETE on %s; SELECT, INSERT, UPDATE and DELETE on %s; "+
			"and SELECT, INSERT and UPDATE on %s", err, outboxTable, refusedTable, readerTable)
	}
	return fmt.Errorf("%w. Check that the database runs, and the host, port and TLS settings in %s", err, dsnVariable)
}

// tables reads and deletes the rows of the outbox or of the table of refused rows.
type tables struct {
	*dialect
	db    *sql.DB
	rows  []*row // of the last readRows
	limit int    // of the next readRows
}

// row is a record with what identifies it in its table. The position alone does not, because positions are used again
// after a TRUNCATE, a restore or a failover.
type row struct {
	record
	position, createdAt int64
}

func newTables(db *sql.DB, d *dialect) *tables {
	db.SetMaxOpenConns(2) // one is for metrics
	db.SetConnMaxIdleTime(sourceTimeout / 2)
	return &tables{dialect: d, db: db, limit: maxRecords}
}

func (t *tables) close() { t.db.Close() }

// transact runs do in a transaction. It is READ COMMITTED whatever the database's default is: the stricter levels lock
// more than the rows that are deleted, and the weaker one shows rows that may be rolled back.
func (t *tables) transact(ctx context.Context, do func(tx *transaction)) error {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	conn, err := t.db.Conn(ctx)
	if err != nil {
		return t.explain(err)
	}
	defer conn.Close()
	tx := &transaction{ctx: ctx, dialect: t.dialect}
	if tx.tx, tx.err = conn.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelReadCommitted}); tx.err == nil {
		if t.begin != "" {
			tx.exec(t.begin)
		}
		if do(tx); tx.err == nil {
			tx.err = tx.tx.Commit()
		}
		_ = tx.tx.Rollback() // does nothing after Commit
	}
	if tx.err == nil {
		return nil
	}
	// The connection is dropped, because after a failover it may lead to a replica.
	_ = conn.Raw(func(any) error { return driver.ErrBadConn })
	return t.explain(tx.err)
}

// transaction runs statements until one fails, and keeps that error.
type transaction struct {
	ctx     context.Context
	dialect *dialect
	tx      *sql.Tx
	err     error
}

// exec runs a statement, and returns the number of rows that it changed.
func (tx *transaction) exec(statement string, args ...any) (changed int64) {
	if tx.err != nil {
		return 0
	}
	var result sql.Result
	if result, tx.err = tx.tx.ExecContext(tx.ctx, tx.parameters(statement), args...); tx.err == nil {
		changed, tx.err = result.RowsAffected()
	}
	return changed
}

// query scans each row of a query into columns and calls next, until next returns false.
func (tx *transaction) query(query string, args, columns []any, next func() bool) {
	if tx.err != nil {
		return
	}
	var rows *sql.Rows
	if rows, tx.err = tx.tx.QueryContext(tx.ctx, tx.parameters(query), args...); tx.err != nil {
		return
	}
	for rows.Next() {
		if tx.err = rows.Scan(columns...); tx.err != nil || !next() {
			break
		}
	}
	tx.err = cmp.Or(tx.err, rows.Close(), rows.Err())
}

func (tx *transaction) parameters(statement string) string {
	if !tx.dialect.numberedParameters {
		return statement
	}
	parts := strings.Split(statement, "?")
	for n := 1; n < len(parts); n++ {
		parts[n] = "$" + strconv.Itoa(n) + parts[n]
	}
	return strings.Join(parts, "")
}

// readRows returns the lowest rows of a table that meet a condition. more reports whether there may be others.
func (t *tables) readRows(ctx context.Context, table, condition string, args ...any) (records []*record, more bool, err error) {
	query := fmt.Sprintf("SELECT position, %s, event, CASE WHEN octet_length(%s) <= %d THEN %[2]s END, "+
		"coalesce(id, ''), coalesce(ordering_key, ''), coalesce(customer, ''), %[4]s FROM %s WHERE %s ORDER BY position LIMIT %d",
		t.createdAt, t.data, maxBytes, t.channels, table, condition, t.limit)
	var r row
	var data, channels []byte
	e, size := &r.event, 0
	columns := []any{&r.position, &r.createdAt, &e.Event, &data, &e.ID, &e.OrderingKey, &e.Customer, &channels}
	t.rows = nil
	err = t.transact(ctx, func(tx *transaction) {
		tx.query(query, args, columns, func() bool {
			next := r
			size += next.complete(data, channels)
			t.rows, records = append(t.rows, &next), append(records, &next.record)
			return size < maxBytes
		})
		// A commit can be visible before it is on disk, and a crash then undoes it. A later write waits until both are.
		if len(records) > 0 {
			tx.exec("UPDATE " + readerTable + " SET expires = expires + 1")
		}
	})
	more = size >= maxBytes || len(records) == t.limit
	// The database sends all rows of a query, so it is asked for few more than fit.
	if t.limit = min(2*t.limit, maxRecords); size > 0 {
		t.limit = min(t.limit, 1+len(records)*maxBytes/size)
	}
	return records, more, err
}

// complete sets the remaining fields of the event, or refuses the row. It returns at least the event's size as JSON.
func (r *row) complete(data, channels []byte) (size int) {
	e := &r.event
	e.Data, e.CreatedAt = json.RawMessage(data), time.UnixMicro(r.createdAt)
	if e.ID == "" {
		e.ID = derivedID(e.CreatedAt, fmt.Appendf(nil, "%d %q %q %q", r.position, e.Event, e.OrderingKey, e.Customer), channels, data)
	}
	const longestEscape = len(`\u0000`)
	size = 200 + len(data) + longestEscape*(len(e.Event)+len(e.ID)+len(e.OrderingKey)+len(e.Customer)+len(channels))
	switch {
	case data == nil || size > maxBytes:
		r.refuse("too_large: the row has more than 3 MiB; shorten data, or send a link to the rest")
	case channels != nil && json.Unmarshal(channels, &e.Channels) != nil:
		r.refuse("invalid: channels must be an array of strings")
	}
	return size
}

// rowsWith returns the rows of the last read that have one of the outcomes.
func (t *tables) rowsWith(outcomes ...outcome) []*row {
	return slices.DeleteFunc(slices.Clone(t.rows), func(r *row) bool { return !slices.Contains(outcomes, r.outcome) })
}

// deleteRows deletes rows from a table.
func (tx *transaction) deleteRows(table string, rows []*row) {
	if len(rows) > 0 {
		tx.exec(fmt.Sprintf(tx.dialect.deleteFrom, table) + " WHERE " + tx.dialect.oneOf(rows))
	}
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

func idsAndReasons(rows []*row) (ids, reasons []any) {
	for _, r := range rows {
		ids, reasons = append(ids, r.event.ID), append(reasons, r.reason)
	}
	return ids, reasons
}

// oneOf returns a condition that selects the rows. It is never a range: positions are drawn before the commit, so a row
// can appear between two that were read.
func (d *dialect) oneOf(rows []*row) string {
	var positions, times []byte
	for _, r := range rows {
		positions = strconv.AppendInt(append(positions, ','), r.position, 10)
		times = strconv.AppendInt(append(times, ','), r.createdAt, 10)
	}
	return fmt.Sprintf("position IN (%s) AND %s IN (%s)", positions[1:], d.createdAt, times[1:])
}
