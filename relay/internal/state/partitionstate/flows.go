package partitionstate

import (
	"cmp"
	"encoding/binary"
	"iter"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// CountsByType calls fn for each counter with an event type in the buckets [from, end), which are numbered from 1970
// on. It reads the statistics of a webhook, or the tenant's totals if webhook is 0.
func CountsByType(r state.Reader, tenant, webhook uint32, from, end int, fn func(bucket int, c Counter, n int)) error {
	var err error
	visit := func(bucket int, row []byte) {
		err = cmp.Or(err, eachCounter(row, func(key []byte, n int64) {
			if name := typeOf(key); len(name) > 0 {
				fn(bucket, Counter{Kind: key[0], Arg: be32(key[1:]), Type: string(name)}, int(n))
			}
		}))
	}

	if webhook == 0 {
		lower := byBucket.key(nil, tenant, uint32(from))
		upper := byBucket.key(nil, tenant, uint32(end))
		for k, row := range state.Scan(r, lower, upper, false, &err) {
			visit(int(be32(k[5:])), row)
		}
		return err
	}

	const perDay = dayMS / StatsBucketMS
	for day := from / perDay; day*perDay < end; day++ {
		first := day * perDay
		lower := keyStats(uint32(day), webhook, uint16(max(from-first, 0)))
		upper := keyStats(uint32(day), webhook, uint16(min(end-first, perDay)))
		for k, row := range state.Scan(r, lower, upper, false, &err) {
			visit(first+int(binary.BigEndian.Uint16(k[9:])), row)
		}
	}
	return err
}

// EventsAfter yields the events of all tenants after a sequence, newest first and without their data. It ends when it
// has read budget rows. It handles errors like state.Scan.
func EventsAfter(r state.Reader, sequence uint64, budget int, err *error) iter.Seq[*relay.Event] {
	return func(yield func(*relay.Event) bool) {
		cost := 0
		for k, v := range state.Scan(r, state.KeyByNumber(tableEvent, sequence+1), []byte{tableEvent + 1}, true, err) {
			e, rowErr := decodeEvent(be64(k[1:]), v)
			if rowErr != nil {
				*err = rowErr
				return
			}

			cost += 1 + len(e.Targets)/targetsPerRow
			if !yield(e) || cost >= budget {
				return
			}
		}
	}
}
