package partition

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// DownSince returns since when webhooks have been down by the metadata group, in unix ms. That learns of a recovery
// some seconds late, so webhooks are left out if a local replica knows that the receiver was up later.
func (w *outcomeWriter) DownSince() (map[uint32]int64, error) {
	all := map[uint32]int64{}
	err := metastate.OutageReports(w.p.meta.View(), func(row *metastate.OutageReport) {
		if row.DownSince != 0 && !slices.ContainsFunc(w.p.partitions.Active(), func(p *Partition) bool {
			return p.IsLocal() && wasUpAfter(p.localReader(), row.Webhook, row.DownSince)
		}) {
			all[row.Webhook] = row.DownSince
		}
	})
	return all, err
}

// wasUpAfter reports whether the last attempt of a webhook began after a time (unix ms) and found the receiver up.
func wasUpAfter(r state.Reader, webhook uint32, at int64) (up bool) {
	_ = partitionstate.Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool { // if it can't be read, a probe finds out
		if a.Test && a.State != relay.Succeeded {
			return true
		}
		up = a.ReceiverUp() && a.StartedAt > at
		return false
	})
	return up
}
