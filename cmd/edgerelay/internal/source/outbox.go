package source

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/cluster/sleep"
)

const (
	// pollInterval is the wait after the last row. NOTIFY would save it, but makes the store's commits wait for each other.
	pollInterval = 50 * time.Millisecond
	// The active reader renews its lease every renewInterval, and standbys try to get it as often.
	leaseTime     = 3 * time.Second
	renewInterval = time.Second
	// maxCounted limits the work of counting the refused rows.
	maxCounted = 100_000
)

// outbox is the source of the rows in edgerelay_outbox. Each read starts with the lowest row, unless a sweep passes
// over the rows of customers with too many pending deliveries.
//
// A lease in a table makes other readers standbys. It only saves work, because overlapping readers are harmless. Unlike a
// lock, it works through connection poolers, needs no open transaction, and ends if its reader hangs.
type outbox struct {
	*tables
	log       *slog.Logger
	name      string
	active    atomic.Bool // collect reads it too
	renewAt   time.Time   // zero before the first renewal
	pause     time.Duration
	sweep     *sweep // nil unless customers are deferred
	leftovers leftovers
	// undeleted is the first row of the last DELETE that found no rows.
	undeleted rowID
	// stuckSince is since when the cluster has answered for none of the rows, or zero.
	stuckSince time.Time
}

func newOutbox(t *tables, log *slog.Logger) *outbox {
	return &outbox{tables: t, log: log, name: rand.Text()}
}

func (o *outbox) read(ctx context.Context) ([]*record, error) {
	sleep.For(ctx, o.pause)
	if time.Now().After(o.renewAt) {
		if err := o.renew(ctx); err != nil {
			return nil, err
		}
		o.removeLeftovers(ctx) // only a new lease outlasts the wait for a lock
	}
	if !o.active.Load() {
		o.pause = renewInterval
		return nil, nil
	}

	records, err := o.readWaiting(ctx)
	if len(records) == 0 && err == nil {
		return nil, o.leftovers.failure
	}
	return records, err
}

// readWaiting returns the next rows to publish, and sets the pause before the next read.
func (o *outbox) readWaiting(ctx context.Context) ([]*record, error) {
	o.pause = 0
	if o.sweep != nil && o.sweep.over() {
		o.sweep = nil
	}
	if o.sweep != nil {
		return o.readPastDeferred(ctx)
	}

	began := time.Now()
	records, more, err := o.readRows(ctx, outboxTable, o.notLeftOver())
	if !more && err == nil {
		o.pause = max(pollInterval, time.Since(began)) // slow polls leave the database time for the store
	}
	return records, err
}

// readPastDeferred takes one step of the sweep, and returns the rows that are ready.
func (o *outbox) readPastDeferred(ctx context.Context) ([]*record, error) {
	s := o.sweep
	err := s.advance(func(after int64) ([]rowHead, bool, error) {
		return o.readPage(ctx, fmt.Sprint("position > ", after))
	})
	if s.resting() {
		o.pause = pollInterval
	}
	if len(s.ready) == 0 {
		return nil, err
	}

	batch := s.ready[:min(len(s.ready), o.limit)]
	records, _, err := o.readRows(ctx, outboxTable, oneOf(o.dialect, batch))
	if err == nil && len(records) == 0 { // someone else has deleted them
		s.ready = s.ready[len(batch):]
	}
	return records, err
}

func (o *outbox) readPage(ctx context.Context, condition string) (page []rowHead, more bool, err error) {
	condition += " AND " + o.notLeftOver()
	err = o.transact(ctx, func(tx *transaction) { page = tx.selectHeads(outboxTable, condition, pageRows) })
	return page, len(page) == pageRows, err
}

// renew gets or renews the lease, if it can. The first time, it also checks the other tables and the rights to them.
func (o *outbox) renew(ctx context.Context) error {
	first, got := o.renewAt.IsZero(), false
	err := o.transact(ctx, func(tx *transaction) {
		if first {
			tx.exec("DELETE FROM " + outboxTable + " WHERE 1 = 0")
			tx.exec(fmt.Sprintf(copyToRefused, "''", "1 = 0"))
		}
		expiry := fmt.Sprintf("%s + %d", o.now, leaseTime.Microseconds())
		if !o.stuckSince.IsZero() && time.Since(o.stuckSince) > 2*leaseTime {
			expiry = o.now // a standby may be able to reach the cluster
		}
		// A lease that ends in the far future is from before the server's clock was set back.
		update := fmt.Sprintf("UPDATE %s SET name = ?, expires = %s WHERE name = ? "+
			"OR expires NOT BETWEEN %s AND %[3]s + %d", readerTable, expiry, o.now, time.Minute.Microseconds())
		got = tx.exec(update, o.name, o.name) > 0 || tx.exec(fmt.Sprintf(o.insertReader, expiry), o.name) > 0
	})
	if err != nil {
		return err
	}
	o.renewAt = time.Now().Add(renewInterval)
	switch changed := o.active.Swap(got) != got || first; {
	case changed && got:
		o.log.Info("reading " + outboxTable)
	case changed:
		o.stuckSince = time.Time{}
		o.sweep = nil
		o.leftovers = leftovers{}
		o.log.Info("standing by, because another reader is active")
	}
	return nil
}

func (o *outbox) settle(ctx context.Context) error {
	if len(o.rowsWith(waiting)) == len(o.rows) {
		o.stuckSince = cmp.Or(o.stuckSince, time.Now())
		return o.leftovers.failure
	}
	o.stuckSince = time.Time{}

	if err := o.removeAnswered(ctx); err != nil {
		return err
	}

	if o.sweep == nil && len(o.rowsWith(deferred)) > 0 {
		// The rows of other customers are mostly the newest. Seeing them now saves them a pass.
		newest := fmt.Sprintf("position > (SELECT max(position) - %d FROM %s)", pageRows, outboxTable)
		page, _, err := o.readPage(ctx, newest)
		if err != nil {
			return err
		}
		o.sweep = newSweep(page)
	}
	if o.sweep != nil {
		o.sweep.settle(o.rows)
	}
	return o.leftovers.failure
}

func (o *outbox) collect(ctx context.Context, to chan<- prometheus.Metric) {
	isActive := 0.0
	if o.active.Load() {
		isActive = 1
	}
	to <- gauge(active, isActive)
	query := fmt.Sprintf("SELECT coalesce((SELECT %s - %s FROM %s ORDER BY position LIMIT 1), 0), "+
		"(SELECT count(*) FROM (SELECT 1 FROM %s LIMIT %d) AS counted)",
		o.now, o.createdAt, outboxTable, refusedTable, maxCounted)
	var age, count float64
	_ = o.transact(ctx, func(tx *transaction) { // the loop reports a database that is away
		tx.query(query, []any{&age, &count}, func() bool {
			to <- gauge(oldestAge, max(0, age/1e6))
			to <- gauge(refusedRows, count)
			return false
		})
	})
}

// close gives up the lease, so that a standby need not wait for its end.
func (o *outbox) close() {
	if o.active.Load() {
		ctx, cancel := context.WithTimeout(context.Background(), renewInterval)
		defer cancel()
		_ = o.transact(ctx, func(tx *transaction) { tx.exec("UPDATE "+readerTable+" SET expires = 0 WHERE name = ?", o.name) })
	}
	o.tables.close()
}

// refusedRowsAgain is the source of one pass over edgerelay_outbox_refused. Rows that are refused again stay there.
type refusedRowsAgain struct {
	*tables
	after   int64 // the rows up to this position are done
	refused int
}

func (a *refusedRowsAgain) read(ctx context.Context) ([]*record, error) {
	records, _, err := a.readRows(ctx, refusedTable, fmt.Sprint("position > ", a.after))
	if err == nil && len(records) == 0 {
		return nil, io.EOF
	}
	return records, err
}

func (a *refusedRowsAgain) settle(ctx context.Context) error {
	err := a.transactBatch(ctx, func(tx *transaction) {
		if rows := a.rowsWith(refused); len(rows) > 0 {
			_, reasons := idsAndReasons(rows)
			tx.exec("UPDATE "+refusedTable+" SET reason = "+perRow(rows)+" WHERE "+oneOf(a.dialect, rows), reasons...)
		}
		tx.deleteRows(refusedTable, a.rowsWith(accepted, duplicate))
	})
	for _, r := range a.rows {
		if err != nil || r.waits() {
			break
		}
		if a.after = r.position; r.outcome == refused {
			a.refused++
		}
	}
	return err
}

func (a *refusedRowsAgain) collect(context.Context, chan<- prometheus.Metric) {}
