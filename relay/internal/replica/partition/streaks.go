package partition

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Streaks estimates the long failure streaks of webhooks over this partition and the active ones. It reads the local
// replicas, and assumes that the others are like them.
func (w *outcomeWriter) Streaks() (map[uint32]state.FailureStreak, error) {
	partitions := w.p.partitions.Active()
	if !slices.Contains(partitions, w.p) {
		partitions = append(slices.Clip(partitions), w.p)
	}
	var readers []state.Reader
	all := map[uint32]state.FailureStreak{}
	for _, p := range partitions {
		if p != w.p && !p.IsLocal() {
			continue
		}
		streaks, err := state.LoadStreaks(p.localReader())
		if err != nil {
			return nil, err
		}
		readers = append(readers, p.localReader())
		for webhook, s := range streaks {
			if sum, known := all[webhook]; known {
				s = state.FailureStreak{Since: min(s.Since, sum.Since), Failures: s.Failures + sum.Failures}
			}
			all[webhook] = s
		}
	}
	for webhook, s := range all {
		s.Failures = s.Failures * len(partitions) / len(readers)
		if all[webhook] = s; s.Failures < state.MaxStreakCount || lastSucceeded(readers, webhook) {
			delete(all, webhook)
		}
	}
	return all, nil
}

// lastSucceeded reports whether the last attempt of a webhook has succeeded. That ends the streak of its partition
// only.
func lastSucceeded(readers []state.Reader, webhook uint32) (succeeded bool) {
	latest := int64(0)
	for _, r := range readers {
		_ = state.Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool { // if it can't be read, a probe finds out
			if !a.Test && a.StartedAt > latest {
				latest, succeeded = a.StartedAt, a.State == relay.Succeeded
			}
			return a.Test
		})
	}
	return succeeded
}
