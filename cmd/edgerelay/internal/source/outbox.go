package source

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	// pollInterval is the wait after the last row. NOTIFY would save it, but makes the store's commits wait for each other.
	pollInterval = 50 * time.Millisecond
	// The active reader renews its lease every renewInterval, and standbys try to get it as often.
	leaseTime     = 3 * time.Second
	renewInterval = time.Second
	// deferTime is how long the rows of a customer with too many pending deliveries are passed over.
	deferTime = 5 * time.Second
)

// outbox is the source of the rows in edgerelay_outbox. It has no cursor: each read starts with the lowest row.
//
// A lease in a table makes other readers standbys. It only saves work, because overlapping readers are harmless. Unlike a
// lock, it works through connection poolers, needs no open transaction, and ends if its reader hangs.
type outbox struct {
	*tables
	log      *slog.Logger
	name     string
	active   atomic.Bool // collect reads it too
	renewAt  time.Time   // zero before the first renewal
	pause    time.Duration
	deferred map[string]time.Time // customers, and until when
	// stuckSince is since when the cluster has answered for none of the rows, or zero.
	stuckSince time.Time
}

func newOutbox(t *tables, log *slog.Logger) *outbox {
	return &outbox{tables: t, log: log, name: rand.Text(), deferred: map[string]time.Time{}}
}

func (o *outbox) read(ctx context.Context) ([]*record, error) {
	sleep(ctx, o.pause)
	if time.Now().After(o.renewAt) {
		if err := o.renew(ctx); err != nil {
			return nil, err
		}
	}
	if !o.active.Load() {
		o.pause = renewInterval
		return nil, nil
	}
	began := time.Now()
	condition, args := o.notDeferred()
	records, more, err := o.readRows(ctx, outboxTable, condition, args...)
	if o.pause = 0; !more && err == nil {
		o.pause = max(pollInterval, time.Since(began)) // slow polls leave the database time for the store
	}
	return records, err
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
		update := "UPDATE " + readerTable + " SET name = ?, expires = " + expiry + " WHERE name = ? OR expires < " + o.now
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
		o.log.Info("standing by, because another reader is active")
	}
	return nil
}

// notDeferred returns a condition that passes over the rows of deferred customers, and all rows that share an ordering
// key with them. Otherwise these rows would fill every batch, and one customer's receiver would delay everybody.
func (o *outbox) notDeferred() (condition string, args []any) {
	for customer, until := range o.deferred {
		if time.Now().After(until) {
			delete(o.deferred, customer)
		} else {
			args = append(args, customer)
		}
	}
	if len(args) == 0 {
		return "1 = 1", nil
	}
	// left gives the keys a type that MySQL can put into a hash table.
	return fmt.Sprintf("coalesce(customer, '') NOT IN (%s) AND left(coalesce(ordering_key, ''), 128) NOT IN "+
		"(SELECT left(ordering_key, 128) FROM %s WHERE customer IN (%[1]s) AND ordering_key <> '')",
		strings.Repeat(",?", len(args))[1:], outboxTable), slices.Concat(args, args)
}

// copyToRefused is a format. It takes the result of perRow and a condition. The parameters are those of idsAndReasons.
const copyToRefused = "INSERT INTO " + refusedTable + " (id, reason, created_at, event, data, ordering_key, customer, channels) " +
	"SELECT %s, %[1]s, created_at, event, data, ordering_key, customer, channels FROM " + outboxTable + " WHERE %s ORDER BY position"

func (o *outbox) settle(ctx context.Context) error {
	blockedKeys := map[string]bool{}
	for _, r := range o.rows {
		// A row that is behind a deferred one of its key says nothing about its own customer.
		if e := &r.event; r.outcome == deferred && !blockedKeys[e.OrderingKey] && e.Customer != "" {
			o.deferred[e.Customer] = time.Now().Add(deferTime)
			blockedKeys[e.OrderingKey] = e.OrderingKey != ""
		}
	}
	if len(o.rowsWith(waiting)) == len(o.rows) {
		o.stuckSince = cmp.Or(o.stuckSince, time.Now())
		return nil
	}
	o.stuckSince = time.Time{}
	return o.transact(ctx, func(tx *transaction) {
		if rows := o.rowsWith(refused); len(rows) > 0 {
			tx.exec(fmt.Sprintf(copyToRefused, perRow(rows), o.oneOf(rows)), slices.Concat(idsAndReasons(rows))...)
		}
		tx.deleteRows(outboxTable, o.rowsWith(accepted, duplicate, refused))
	})
}

func (o *outbox) collect(ctx context.Context, to chan<- prometheus.Metric) {
	isActive := 0.0
	if o.active.Load() {
		isActive = 1
	}
	to <- gauge(active, isActive)
	query := fmt.Sprintf("SELECT coalesce((SELECT %s - %s FROM %s ORDER BY position LIMIT 1), 0), (SELECT count(*) FROM %s)",
		o.now, o.createdAt, outboxTable, refusedTable)
	var age, count float64
	_ = o.transact(ctx, func(tx *transaction) { // the loop reports a database that is away
		tx.query(query, nil, []any{&age, &count}, func() bool {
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
	err := a.transact(ctx, func(tx *transaction) {
		if rows := a.rowsWith(refused); len(rows) > 0 {
			_, reasons := idsAndReasons(rows)
			tx.exec("UPDATE "+refusedTable+" SET reason = "+perRow(rows)+" WHERE "+a.oneOf(rows), reasons...)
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
