package deliver

import "time"

type deliveryKey struct {
	sequence uint64
	webhook  uint32
}

// pastAttempts is what a dispatcher remembers about the failed attempts of a delivery, until its final outcome is
// committed. A new leader starts without it, which only costs requests. Guarded by Engine.mu.
type pastAttempts struct {
	tooFast    tooFastCount
	refusals   int       // see noteFailedResend
	resentAt   time.Time // start of the last automatic resend
	timedOutAt time.Time // start of the last attempt that has timed out
	doubtful   bool      // its next retry has the category turn.Doubtful
}

// past returns the past attempts of a delivery whose attempt has failed.
func (dl *delivery) past() *pastAttempts {
	past := dl.lane.d.past
	key := deliveryKey{dl.sequence, dl.lane.webhook}
	if p := past[key]; p != nil {
		return p
	}

	p := &pastAttempts{}
	if !dl.lane.isExpired(dl) { // otherwise it has ended during the attempt, and nothing would remove the entry
		past[key] = p
	}
	return p
}
