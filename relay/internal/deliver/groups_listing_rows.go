package deliver

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file lists backlog rows by group. Only Dispatcher.run reads, and it takes Engine.mu for each step.

// requestRowListing has the lane's next rows listed. The caller holds Engine.mu.
func (l *lane) requestRowListing() {
	keysUnknown := l.ordering != nil && l.ordering.rowsUnknown
	switch {
	case keysUnknown || l.listing.nextAccepted > l.dueThrough():
		l.d.listings.changed[l] = true // the next check asks again
	case !l.listsRows:
		l.listsRows = true
		l.d.listings.ofRows.Push(l.endpoint.owner.Tenant, l)
	}
}

// listRows lists some backlog rows.
func (d *Dispatcher) listRows() (err error) {
	for range readsOfRound() {
		found := false
		d.engine.withReads(func() *rowRead {
			found = d.listings.ofRows.Len() > 0
			if !found {
				return nil
			}
			return d.listings.ofRows.Pop().listNextRows(func(readErr error) { err = readErr })
		})
		if !found || err != nil {
			break
		}
	}
	return err
}

// listNextRows lists some of the lane's rows, or finds more. It calls done with the result of the read.
func (l *lane) listNextRows(done func(error)) *rowRead {
	l.listsRows = false
	listed := l.listing
	if listed == nil || !listed.scansRows && listed.newRows.IsEmpty() {
		return nil
	}

	var read *rowRead
	if listed.newRows.IsEmpty() {
		read = l.scanRows(done)
	} else {
		read = l.nameRows(done)
	}

	return &rowRead{
		load: read.load,
		resume: func() *rowRead {
			if l.listing == listed {
				read.resume()
				l.requestRowListing()
			}
			return nil
		},
	}
}

// scanRows adds the next backlog rows to listing.newRows.
func (l *lane) scanRows(done func(error)) *rowRead {
	const atOnce = 4 * eventsPerRead

	after := l.listing.scannedTo
	var rows []partitionstate.BacklogEntry
	var err error
	return &rowRead{
		load: func() { rows, err = partitionstate.ReadBacklog(l.d.partition.Reader(), l.webhook, after, atOnce) },
		resume: func() *rowRead {
			for _, row := range rows {
				l.listing.newRows.Add(row.Sequence)
				l.listing.scannedTo = row.Sequence
			}
			l.listing.scansRows = err != nil || len(rows) == atOnce
			done(err)
			return nil
		},
	}
}

// nameRows moves the first of listing.newRows to their groups.
func (l *lane) nameRows(done func(error)) *rowRead {
	read := partitionstate.Selected{Webhook: l.webhook, Sequences: firstOf(&l.listing.newRows, eventsPerRead)}
	var events []*relay.Event
	var readThrough uint64
	var names groupNames
	var err error
	return &rowRead{
		load: func() {
			read.WithoutData = !l.needsData()
			events, readThrough, err = read.Read(l.d.partition.Reader())
			names = nameGroups(map[uint32]*lane{l.webhook: l}, events)
		},
		resume: func() *rowRead {
			done(err)
			if err != nil {
				return nil
			}

			for _, e := range events {
				if e.AcceptedAt > l.dueThrough() {
					l.listing.nextAccepted = e.AcceptedAt
					readThrough = e.Sequence - 1
					break
				}
				l.listRow(e, l.group(names.of(l, e.Sequence, e.Type)))
			}

			for _, sequence := range read.Sequences {
				if sequence <= readThrough {
					l.listing.newRows.Remove(sequence)
				}
			}
			return nil
		},
	}
}

func (l *lane) listRow(e *relay.Event, g *group) {
	switch key := relay.OrderingGroup(e.OrderingKey); {
	case l.parked[e.Sequence] != nil:
	case l.isOrdered(key):
		g.behindKeys.Add(e.Sequence)
		l.ordering.joinGroup(key, g)
	default:
		l.list(g, e.Sequence)
	}
}
