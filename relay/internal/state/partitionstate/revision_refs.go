package partitionstate

import "github.com/omnisales/edgerelay/relay/internal/state"

// OldestRetained returns when the oldest event within the retention was accepted (unix ms). ok is false if there is
// none. Stored events refer only to plugin revisions from that time on, except for those that ExpiredReferences
// reports.
func OldestRetained(r state.Reader) (at int64, ok bool, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return 0, false, err
	}
	return AcceptedAfter(r, status.ExpiredThrough)
}

// ExpiredReferences calls fn for each plugin revision that an expired event still needs. Such events stay because one
// of their deliveries has a row. They need the revisions of all their targets, and those that replays have selected.
func ExpiredReferences(r state.Reader, fn func(webhook, revision uint32)) error {
	status, err := LoadStatus(r)
	if err != nil {
		return err
	}
	last := uint64(0)
	for k, p := range state.Rows(r, state.KeyByNumber(tableDelivery, 0), state.KeyByNumber(tableDelivery, status.ExpiredThrough+1), false, decodeDeliveryRow, &err) {
		if p.Revision != 0 {
			fn(be32(k[9:]), p.Revision)
		}
		if be64(k[1:]) == last {
			continue
		}
		last = be64(k[1:])
		e, err := LoadHeader(r, last)
		if err != nil {
			return err
		}
		if e != nil {
			for _, t := range e.Targets {
				fn(t.Webhook, t.Revision)
			}
		}
	}
	return err
}
