package source

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// The server enforces these two, because a statement that the reader merely abandons keeps running.
	lockTimeout      = scrapeTimeout - time.Second
	statementTimeout = sourceTimeout - 2*time.Second
	// connectionLifetime limits how long the reader stays with a server to which its address no longer leads.
	connectionLifetime = 20 * time.Second
)

// dialect has what differs between the databases. postgres and mysql are the two.
type dialect struct {
	command string // below edgerelay source
	example string // of an address
	schema  string
	// begin starts each transaction, unless it is empty.
	begin string
	// isReadOnly is a query that reports whether the server is a replica, or takes no writes for another reason.
	isReadOnly string
	// Expressions: the time and created_at in µs since 1970, data and channels as JSON text.
	now, createdAt, data, channels string
	// storedBytes is an expression for the text %s that the server sends without converting it.
	storedBytes string
	// deleteFrom is the start of a DELETE from the table %s that touches only the rows which its condition names.
	deleteFrom string
	// insertReader inserts the row of the reader ? with the expiry %s, unless there is a row.
	insertReader string
	// numberedParameters is set if parameters are written $1, $2 instead of ?.
	numberedParameters bool
	// cause returns what is behind an error of the driver.
	cause func(error) cause
}

// database runs transactions on the primary among the hosts of an address. It is safe for concurrent use.
type database struct {
	*dialect
	searchPath string // of PostgreSQL. Each transaction sets it, because poolers refuse it in a login.
	hosts      []databaseHost
	primary    atomic.Int64 // the index of the host that worked last
}

type databaseHost struct {
	name string
	pool *sql.DB
}

func (d *database) addHost(name string, connector driver.Connector) {
	pool := sql.OpenDB(connector)
	pool.SetMaxOpenConns(2) // one is for metrics
	pool.SetConnMaxIdleTime(sourceTimeout / 2)
	pool.SetConnMaxLifetime(connectionLifetime)
	d.hosts = append(d.hosts, databaseHost{name, pool})
}

func (d *database) close() {
	for _, host := range d.hosts {
		host.pool.Close()
	}
}

// transact calls do at most once, in a transaction on the first host that answers and takes writes. Its error has the
// failure and the remedy for each host that it tried.
func (d *database) transact(ctx context.Context, do func(tx *transaction)) (failures error) {
	first := int(d.primary.Load())
	for i := range d.hosts {
		index := (first + i) % len(d.hosts)
		host := d.hosts[index]

		began := false
		err := d.transactOn(ctx, host.pool, func(tx *transaction) {
			began = true
			d.primary.Store(int64(index))
			do(tx)
		})
		if err == nil {
			return nil
		}

		err = fmt.Errorf("%s: %w", host.name, d.explain(err))
		switch {
		case began:
			return err
		case failures == nil:
			failures = err
		default:
			failures = fmt.Errorf("%w. %w", failures, err)
		}
	}
	return failures
}

// transactOn uses READ COMMITTED whatever the database's default is: the stricter levels lock more than the rows that
// are deleted, and the weaker one shows rows that may be rolled back.
func (d *database) transactOn(ctx context.Context, pool *sql.DB, do func(tx *transaction)) error {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	conn, err := pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()

	tx := &transaction{ctx: ctx, dialect: d.dialect}
	tx.tx, tx.err = conn.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelReadCommitted})
	if d.begin != "" {
		tx.exec(d.begin)
	}
	if d.searchPath != "" {
		tx.exec("SELECT set_config('search_path', ?, true)", d.searchPath)
	}
	tx.requirePrimary()

	if tx.err == nil {
		do(tx)
	}
	tx.end()

	if tx.err != nil && d.cause(tx.err) != unconvertible {
		// The connection is dropped, because after a failover it may lead to a replica.
		_ = conn.Raw(func(any) error { return driver.ErrBadConn })
	}
	return tx.err
}

// transaction runs statements until one fails, and keeps that error.
type transaction struct {
	ctx     context.Context
	dialect *dialect
	tx      *sql.Tx // nil if it could not begin
	err     error
	changed bool // rows were changed since requirePrimary
}

// requirePrimary fails the transaction on a read-only server. MySQL would let an administrator write there.
func (tx *transaction) requirePrimary() {
	var isReadOnly bool
	tx.query(tx.dialect.isReadOnly, []any{&isReadOnly}, func() bool { return true })
	if isReadOnly {
		tx.err = errReadOnly
	}
	tx.changed = false
}

// end commits the transaction, or rolls it back if it has failed.
func (tx *transaction) end() {
	if tx.changed {
		tx.requirePrimary() // the change may have waited for the locks of a switchover
	}

	if tx.err == nil {
		tx.err = tx.tx.Commit()
	}
	if tx.tx != nil {
		_ = tx.tx.Rollback() // does nothing after Commit
	}
}

// exec runs a statement, and returns the number of rows that it changed.
func (tx *transaction) exec(statement string, args ...any) (changed int64) {
	if tx.err != nil {
		return 0
	}

	var result sql.Result
	result, tx.err = tx.tx.ExecContext(tx.ctx, tx.parameters(statement), args...)
	if tx.err == nil {
		changed, tx.err = result.RowsAffected()
	}
	tx.changed = tx.changed || changed > 0
	return changed
}

// query scans each row of a query into columns and calls next, until next returns false.
func (tx *transaction) query(query string, columns []any, next func() bool) {
	if tx.err != nil {
		return
	}

	var rows *sql.Rows
	rows, tx.err = tx.tx.QueryContext(tx.ctx, query)
	if tx.err != nil {
		return
	}

	for rows.Next() {
		tx.err = rows.Scan(columns...)
		if tx.err != nil || !next() {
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
