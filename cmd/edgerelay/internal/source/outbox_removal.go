package source

import (
	"context"
	"fmt"
	"slices"
	"time"
)

const (
	// maxLeftovers limits how many rows a read passes over. With more, all rows wait.
	maxLeftovers = 5 * maxRecords
	// leftoverInterval is the time between tries to remove leftovers. A try can delay other rows by lockTimeout.
	leftoverInterval = 5 * time.Second
)

// leftovers are batches that the cluster has answered for, but that are still in the outbox because a lock or a
// constraint holds one of their rows. Reads pass over them. PostgreSQL's SKIP LOCKED would need the right UPDATE.
type leftovers struct {
	rows    []*row
	failure error // a partialError, or nil if there are no rows
	retryAt time.Time
}

func (l *leftovers) postpone(err error) {
	l.failure = partialError{err}
	l.retryAt = time.Now().Add(leftoverInterval)
}

// notLeftOver returns a condition that selects all rows except the leftovers.
func (o *outbox) notLeftOver() string {
	if len(o.leftovers.rows) == 0 {
		return "1 = 1"
	}
	return "NOT (" + oneOf(o.dialect, o.leftovers.rows) + ")"
}

// removeAnswered removes the rows of the last read that the cluster has answered for, or adds them to the leftovers.
func (o *outbox) removeAnswered(ctx context.Context) error {
	answered := o.rowsWith(accepted, duplicate, refused)
	err := o.remove(ctx, answered)
	if err == nil {
		return nil
	}

	mayConcernOneRow := o.cause(err) == locked || o.cause(err) == otherRefusal
	if !mayConcernOneRow || len(o.leftovers.rows)+len(answered) > maxLeftovers {
		return err
	}

	for _, r := range answered {
		r.event.Data = nil // frees the memory
	}
	o.leftovers.rows = append(o.leftovers.rows, answered...)
	o.leftovers.postpone(err)
	return nil
}

// removeLeftovers tries to remove a batch of leftovers, if that is due.
func (o *outbox) removeLeftovers(ctx context.Context) {
	l := &o.leftovers
	if time.Now().Before(l.retryAt) {
		return
	}

	batch := l.rows[:min(len(l.rows), o.limit)]
	if err := o.remove(ctx, batch); err != nil {
		l.postpone(err)
		return
	}

	l.rows = l.rows[len(batch):]
	if len(l.rows) == 0 {
		*l = leftovers{}
	}
}

// copyToRefused is a format. It takes the result of perRow and a condition. The parameters are those of idsAndReasons.
const copyToRefused = "INSERT INTO " + refusedTable +
	" (id, reason, created_at, event, data, ordering_key, customer, channels)" +
	" SELECT coalesce(%s, id), %[1]s, created_at, event, data, ordering_key, customer, channels" +
	" FROM " + outboxTable + " WHERE %s ORDER BY position"

// remove deletes accepted rows from the outbox, and moves refused ones.
func (o *outbox) remove(ctx context.Context, answered []*row) error {
	if len(answered) == 0 {
		return nil
	}

	return o.transactBatch(ctx, func(tx *transaction) {
		rows := slices.DeleteFunc(slices.Clone(answered), func(r *row) bool { return r.outcome != refused })
		if len(rows) > 0 {
			statement := fmt.Sprintf(copyToRefused, perRow(rows), oneOf(o.dialect, rows))
			tx.exec(statement, slices.Concat(idsAndReasons(rows))...)
		}
		if tx.deleteRows(outboxTable, answered) > 0 || tx.err != nil {
			return
		}

		// The first time, another reader may have been faster.
		if o.undeleted == answered[0].rowID {
			tx.err = errRowsStay
		}
		o.undeleted = answered[0].rowID
	})
}
