package resend

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// This file translates between a Selection and the fields of relay.ReplayJob, which are a stored format that nodes of
// the previous release read too.

// The statuses of the selections that have no choice of them.
const (
	OpenFailures  = AwaitsResend | Failed
	NamedFailures = OpenFailures | Dismissed | Recovered
	Skippable     = Waiting | AwaitsResend
)

var kinds = [...]string{ByEvent: relay.JobResend, ByFailure: relay.JobReplay, ByDelivery: relay.JobSkip}

// Job returns a job with the selection for a webhook, or for all webhooks if w is nil. With ByDelivery, the job skips
// the deliveries. Otherwise it sends them.
func (s *Selection) Job(w *relay.Webhook) *relay.ReplayJob {
	j := &relay.ReplayJob{
		AllWebhooks:  w == nil,
		Kind:         kinds[s.Basis],
		Since:        s.Since,
		Until:        s.Until,
		Event:        s.Event,
		EventID:      s.EventID,
		Failures:     slices.Sorted(maps.Keys(s.FailureIDs)),
		ResponseCode: s.Cause.ResponseCode,
		Error:        s.Cause.Error,
		ErrorDigest:  s.Cause.Digest,
		Customer:     s.Customer,

		WhileOff:  s.Reason == SwitchedOff,
		Unsent:    s.Reason == Unsent,
		Automatic: s.Reason == Outage,

		Past:      s.Statuses == NotSent,
		Dismissed: s.Statuses == Dismissed,
		Delivered: s.Statuses&Delivered != 0,
		Waiting:   s.Statuses&Waiting != 0 && s.Basis == ByEvent,
	}
	if w != nil {
		j.Webhook = w.Ordinal
	}
	return j
}

// SelectionOf returns the selection of a job.
func SelectionOf(j *relay.ReplayJob) *Selection {
	s := &Selection{
		Basis:    Basis(slices.Index(kinds[:], j.Kind)),
		Statuses: statusesOf(j),
		Since:    j.Since,
		Until:    j.Until,
		Event:    j.Event,
		EventID:  j.EventID,
		Cause:    relay.FailureCause{ResponseCode: j.ResponseCode, Error: j.Error, Digest: j.ErrorDigest},
		Customer: j.Customer,
	}
	s.Name(j.Failures)

	switch {
	case j.WhileOff:
		s.Reason = SwitchedOff
	case j.Unsent:
		s.Reason = Unsent
	case j.Automatic:
		s.Reason = Outage
	}
	return s
}

func statusesOf(j *relay.ReplayJob) Status {
	switch {
	case j.RestoresSince != 0:
		return 0
	case j.Kind == relay.JobSkip:
		return Skippable
	case j.Past:
		return NotSent
	case j.Dismissed:
		return Dismissed
	case j.Kind == relay.JobReplay:
		return OpenFailures
	}

	statuses := Missed
	if j.Delivered {
		statuses |= Delivered
	}
	if j.Waiting {
		statuses |= Waiting
	}
	return statuses
}

// Name makes the selection one of failures by their ids, if there are any.
func (s *Selection) Name(failureIDs []string) {
	if len(failureIDs) == 0 {
		return
	}

	s.Statuses = NamedFailures
	s.FailureIDs = map[string]bool{}
	for _, id := range failureIDs {
		s.FailureIDs[id] = true
	}
}

// KeepsOrder reports whether later events of an ordering key wait for a job, and are repeated if they have arrived.
// Somebody who names failures wants only those.
func KeepsOrder(j *relay.ReplayJob) bool { return j.Kind != relay.JobSkip && len(j.Failures) == 0 }

// RestoringJob returns the job that lets the keys of a cancelled one end with their newest events, or nil if it needs
// none. A new webhook has got no newer events, and a user who cancels the restoring job wants no further one.
func RestoringJob(cancelled *relay.ReplayJob) *relay.ReplayJob {
	if !KeepsOrder(cancelled) || cancelled.Past || cancelled.Automatic || cancelled.RestoresSince != 0 {
		return nil
	}

	id := sha256.Sum256([]byte(cancelled.ID)) // so a repeated cancellation starts no further job
	return &relay.ReplayJob{
		ID:            "job_" + hex.EncodeToString(id[:16]),
		Tenant:        cancelled.Tenant,
		Webhook:       cancelled.Webhook,
		AllWebhooks:   cancelled.AllWebhooks,
		LeftOut:       cancelled.LeftOut,
		Customer:      cancelled.Customer,
		Kind:          cancelled.Kind,
		Since:         cancelled.Since,
		Until:         cancelled.Until,
		PerSecond:     cancelled.PerSecond,
		RestoresSince: cancelled.CreatedAt,
	}
}
