package partition

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// downSinceTimeout is short, because a new leader reads no backlog meanwhile.
const downSinceTimeout = 250 * time.Millisecond

// DownSince returns since when webhooks have been down by the metadata group, in unix ms. That learns of a recovery
// some seconds late, and also counts rejections. So the last attempts decide whether a webhook is left out.
func (w *outcomeWriter) DownSince() (map[uint32]int64, error) {
	down := map[uint32]int64{}
	err := metastate.OutageReports(w.p.meta.View(), func(row *metastate.OutageReport) {
		if row.DownSince != 0 {
			down[row.Webhook] = row.DownSince
		}
	})
	if err != nil || len(down) == 0 {
		return down, err
	}

	webhooks := slices.Collect(maps.Keys(down))
	parts := w.p.partitions.lastAttempts(webhooks)
	for _, webhook := range webhooks {
		last := lastAttempt{StartedAt: down[webhook]}
		rejects := false
		for _, part := range parts {
			rejects = rejects || part[webhook].RejectedAt > down[webhook]
			if part[webhook].StartedAt > last.StartedAt {
				last = part[webhook]
			}
		}

		onlyRejects := rejects && last.StartedAt == down[webhook]
		if last.ReceiverUp || onlyRejects {
			delete(down, webhook)
		}
	}
	return down, nil
}

// lastAttempt is the last attempt that counts for the circuit breaker.
type lastAttempt struct {
	StartedAt  int64 // unix ms; 0: there is none
	ReceiverUp bool
	RejectedAt int64 // start of the last rejection after it, unix ms; 0: there is none
}

const maxRejectionsRead = 100

// lastAttempts returns the last attempts of webhooks in the local partitions, and in the others if all answer quickly.
// If a success is missed, the first probe finds out.
func (p *Partitions) lastAttempts(webhooks []uint32) (parts []map[uint32]lastAttempt) {
	var elsewhere []int
	for _, partition := range p.Started() {
		if partition.IsCurrent() {
			parts = append(parts, readLastAttempts(partition.localReader(), webhooks))
		} else {
			elsewhere = append(elsewhere, partition.Index)
		}
	}
	if len(elsewhere) == 0 {
		return parts
	}

	ctx, cancel := context.WithTimeout(p.ctx, downSinceTimeout)
	defer cancel()
	results, _ := lastAttemptsQuery.In(ctx, p, webhooks, query.Scope{Partitions: elsewhere})
	return slices.AppendSeq(parts, results.Values)
}

var lastAttemptsQuery = query.Define("receiver.last_attempts",
	func(s query.Source, webhooks []uint32) (map[uint32]lastAttempt, error) {
		return readLastAttempts(s, webhooks), nil
	})

// readLastAttempts ignores failed tests, and attempts that can't be read.
func readLastAttempts(r state.Reader, webhooks []uint32) map[uint32]lastAttempt {
	last := map[uint32]lastAttempt{}
	for _, webhook := range webhooks {
		var found lastAttempt
		rejections := 0
		_ = partitionstate.Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool {
			failed := a.State != relay.Succeeded
			if failed && a.Test {
				return true
			}
			if failed && a.ReceiverUp() {
				found.RejectedAt = max(found.RejectedAt, a.StartedAt)
				rejections++
				return rejections < maxRejectionsRead
			}

			found.StartedAt = a.StartedAt
			found.ReceiverUp = a.ReceiverUp()
			return false
		})
		last[webhook] = found
	}
	return last
}
