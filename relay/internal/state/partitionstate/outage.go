package partitionstate

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// maxOutageRows bounds the failures that each of OutageOf's two scans reads.
const maxOutageRows = 5000

// Outage counts the deliveries of a webhook that failed permanently because its receiver was unavailable, and that
// nobody has replayed since.
type Outage struct {
	Deliveries   int
	Automatic    int   // of these, how many an automatic replay will send again: see relay.Failure.Outage
	More         bool  // the count is incomplete: there are more
	Since, Until int64 // unix ms; when the first and the last of them failed
	// ResendFrom is when the oldest of their events was accepted, unix ms. It is 0 if that is not known, or if the
	// event is past its retention.
	ResendFrom int64
}

// Add adds the deliveries of another partition, or of other rows.
func (o *Outage) Add(other Outage) {
	if other.Deliveries > 0 && (o.Deliveries == 0 || other.Since < o.Since) {
		o.Since = other.Since
	}
	if other.Deliveries > 0 && (o.Deliveries == 0 || other.ResendFrom < o.ResendFrom) {
		o.ResendFrom = other.ResendFrom
	}
	o.Automatic += other.Automatic
	o.Deliveries, o.More, o.Until = o.Deliveries+other.Deliveries, o.More || other.More, max(o.Until, other.Until)
}

// OutageOf summarizes the deliveries of a webhook in this partition that failed permanently because the receiver was
// unavailable. If there are too many failures, it counts the newest ones, and takes the start of the outage from the
// oldest one.
func OutageOf(r state.Reader, webhook uint32) (o Outage, err error) {
	status, err := LoadStatus(r) // later failures are not counted
	if err != nil {
		return o, err
	}
	// Replayed failures stay in the queue. The statistics tell how many others there are, and so when the scan can
	// stop.
	left, err := countDead(r, webhook)
	if left == 0 || err != nil {
		return o, err
	}
	scanned, lowest := 0, uint64(0)
	oldestEvent := status.Sequence
	err = Failures(r, webhook, status.LastAttempt+1, func(f *relay.Failure) bool {
		if scanned++; scanned > maxOutageRows {
			o.More = true
			return false
		}
		lowest = f.QueueIndex
		if f.State == relay.Dead {
			one := outageOf(f)
			if one.Deliveries > 0 {
				oldestEvent = min(oldestEvent, f.Sequence)
			}
			o.Add(one)
			left--
		}
		return left > 0
	})
	if err != nil || o.Deliveries == 0 && !o.More {
		return o, err
	}
	if !o.More {
		err = EachHeader(r, oldestEvent, oldestEvent, func(e *relay.Event) error {
			o.ResendFrom = e.AcceptedAt
			return nil
		})
		return o, err
	}

	scanned = 0
	for _, f := range state.Rows(r, state.KeyByWebhook(tableDead, webhook, 0), state.KeyByWebhook(tableDead, webhook, lowest), false, decodeFailure, &err) {
		first := Outage{}
		if f.State == relay.Dead {
			first = outageOf(&f)
		}
		o.Add(first)
		if scanned++; first.Deliveries > 0 || scanned >= maxOutageRows {
			break
		}
	}
	return o, err
}

// outageOf returns the contribution of one failure to an outage, or zero if it has another cause or is dismissed.
func outageOf(f *relay.Failure) Outage {
	if f.Dismissed || !f.Outage && !relay.Unavailable(f.StatusCode, f.Error) {
		return Outage{}
	}
	o := Outage{Deliveries: 1, Since: f.FailedAt, Until: f.FailedAt}
	if f.Outage {
		o.Automatic = 1
	}
	return o
}

// countDead returns the number of a webhook's failures that were not replayed.
func countDead(r state.Reader, webhook uint32) (n int64, err error) {
	err = eachStoredBucket(r, webhook, func(_ int64, bucket []byte) error {
		return eachCounter(bucket, func(key []byte, count int64) {
			if key[0] == CountState && be32(key[1:5]) == uint32(relay.Dead) {
				n += count
			}
		})
	})
	return n, err
}

// NextFailed returns the first webhook with an ordinal of at least from whose dead-letter queue has rows in this
// partition. ok is false if there is none.
func NextFailed(r state.Reader, from uint32) (webhook uint32, ok bool, err error) {
	k, _, err := state.FirstRow(r, state.KeyByWebhook(tableDead, from, 0), []byte{tableDead + 1}, false)
	if err != nil || k == nil {
		return 0, false, err
	}
	return be32(k[1:]), true, nil
}
