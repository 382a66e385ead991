package jobs

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// unsentPerScan is how many events fillUnsent reads.
const unsentPerScan = 500

// fillUnsent reads the next events that count as unsent, and that the webhook's current filter lets pass.
// A customer's job leaves out those that a filter or plugin has kept from it.
func (p *part) fillUnsent(w *relay.Webhook) error {
	r := p.p.Reader()
	status, err := partitionstate.LoadStatus(r)
	if err != nil {
		return err
	}

	first, err := partitionstate.FirstEventSince(r, p.job.Since)
	if err != nil {
		return err
	}

	first = max(first, p.readThrough+1, status.ExpiredThrough+1)
	end := min(status.Sequence, p.row.Last)
	last := min(first+unsentPerScan-1, end)

	var found []uint64
	err = partitionstate.EachHeader(r, first, last, func(e *relay.Event) error {
		one, err := p.p.Counts.WhyUnsent(r, w, e)
		if one.SwitchedOff > 0 || one.Total() > 0 && p.job.Customer == "" {
			found = append(found, e.Sequence)
		}
		return err
	})
	if err != nil {
		return err
	}

	found, err = partitionstate.FilterByData(r, found, func(e *relay.Event) bool {
		passed, _, _ := p.registry.ApplyFilters([]relay.Target{{Webhook: w.Ordinal}}, e.Type, e.Data)
		return len(passed) > 0
	})
	if err != nil {
		return err
	}

	p.pending = append(p.pending, found...)
	p.readThrough = last
	p.complete = last == end
	return nil
}
