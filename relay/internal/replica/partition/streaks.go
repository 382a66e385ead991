package partition

import (
	"slices"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Streaks estimates the failure streaks of webhooks over this partition and the active ones. It reads the local
// replicas, and assumes that the others are like them. Other closed partitions don't count, because no success may ever
// end their streaks.
func (w *outcomeWriter) Streaks() (map[uint32]state.FailureStreak, error) {
	partitions := w.p.partitions.Active()
	if !slices.Contains(partitions, w.p) {
		partitions = append(slices.Clip(partitions), w.p)
	}
	all, read := map[uint32]state.FailureStreak{}, 0
	for _, p := range partitions {
		if p != w.p && !p.IsLocal() {
			continue
		}
		streaks, err := state.LoadStreaks(p.localReader())
		if err != nil {
			return nil, err
		}
		read++
		for webhook, s := range streaks {
			if sum, known := all[webhook]; known {
				s = state.FailureStreak{Since: min(s.Since, sum.Since), Failures: s.Failures + sum.Failures}
			}
			all[webhook] = s
		}
	}
	for webhook, s := range all {
		all[webhook] = state.FailureStreak{Since: s.Since, Failures: s.Failures * len(partitions) / read}
	}
	return all, nil
}
