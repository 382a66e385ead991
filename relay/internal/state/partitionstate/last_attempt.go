package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// LastAttempts returns, by webhook, the last logged attempt of an event's delivery to each of some webhooks. newest is
// the result of LatestDetails for the event. Only attempts that fit count, or all if fits is nil. Webhooks without one
// are left out.
func LastAttempts(
	r state.Reader, sequence uint64, newest map[uint32]uint64, webhooks []uint32, fits func(*relay.Attempt) bool,
) (map[uint32]*relay.Attempt, error) {
	ends, err := finalLogIndexes(r, sequence, webhooks)
	if err != nil {
		return nil, err
	}
	found := map[uint32]*relay.Attempt{}
	var entry numberedFeedRow // neighbouring deliveries are often logged by the same raft entry
	for _, webhook := range webhooks {
		// Every attempt either ended its delivery or left details. A final outcome without an attempt, such as a
		// cancellation, leads to no row.
		leads := ends[webhook]
		if n, ok := newest[webhook]; ok {
			leads = append(leads, n)
		}
		slices.Sort(leads)
		for _, logIndex := range slices.Backward(leads) {
			if !entry.covers(logIndex) {
				if entry, err = feedRowOf(r, logIndex); err != nil {
					return nil, err
				}
			}
			if !entry.covers(logIndex) {
				continue
			}
			end := entry.first + uint64(len(entry.webhooks))
			_, err = attemptsOfDay(r, entry.day, webhook, entry.first, end, func(a *relay.Attempt) bool {
				if a.Sequence == sequence && !a.Test && (fits == nil || fits(a)) {
					found[webhook] = a
				}
				return found[webhook] == nil
			})
			if err != nil {
				return nil, err
			}
			if found[webhook] != nil {
				break
			}
		}
	}
	return found, nil
}

// finalLogIndexes returns, by webhook, a log index of each raft entry that ended the event's delivery to it.
func finalLogIndexes(r state.Reader, sequence uint64, webhooks []uint32) (ends map[uint32][]uint64, err error) {
	ends = make(map[uint32][]uint64, len(webhooks))
	for _, webhook := range webhooks {
		ends[webhook] = nil
	}
	for k, v := range state.Scan(r, keyOutcome(sequence, 0), state.KeyByNumber(tableOutcome, sequence+1), false, &err) {
		if err := eachFinalOutcome(v, func(d Delivery) {
			if before, wanted := ends[d.Webhook]; wanted {
				ends[d.Webhook] = append(before, be64(k[9:]))
			}
		}); err != nil {
			return nil, err
		}
	}
	return ends, err
}

// covers reports whether the raft entry logged an attempt under a log index, or an earlier one of its outcomes did.
func (n *numberedFeedRow) covers(logIndex uint64) bool {
	return logIndex >= n.first && logIndex-n.first < uint64(len(n.webhooks))
}

// maxFailureRows bounds the attempts that LastFailedAttempt reads.
const maxFailureRows = 200

// LastFailedAttempt returns the newest failed attempt of a webhook in this partition, or nil if none of the newest
// attempts has failed.
func LastFailedAttempt(r state.Reader, webhook uint32) (failed *relay.Attempt, err error) {
	scanned := 0
	err = Attempts(r, webhook, 0, 0, func(a *relay.Attempt) bool {
		if a.Error != "" && !a.Test {
			failed = a
		}
		scanned++
		return failed == nil && scanned < maxFailureRows
	})
	return failed, err
}

// maxLiveFailureRows bounds the rows that FirstAndLastFailure reads at each end of the queue.
const maxLiveFailureRows = 1000

// FirstAndLastFailure returns the oldest and the newest failure of a webhook that was not replayed, or nil if it finds
// none among the first rows at each end of the dead-letter queue.
func FirstAndLastFailure(r state.Reader, webhook uint32) (first, last *relay.Failure, err error) {
	find := func(reverse bool) (found *relay.Failure, err error) {
		scanned := 0
		for k, f := range state.Rows(r, state.KeyByWebhook(tableDead, webhook, 0), state.KeyByWebhook(tableDead, webhook, 1<<64-1), reverse, decodeFailure, &err) {
			if f.Open() {
				f.QueueIndex, f.Webhook = be64(k[5:]), webhook
				return &f, nil
			}
			if scanned++; scanned >= maxLiveFailureRows {
				break
			}
		}
		return nil, err
	}
	if first, err = find(false); err == nil {
		last, err = find(true)
	}
	return first, last, err
}
