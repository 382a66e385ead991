package jobs

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/resend"
)

const (
	// awaitJobTime is how long a response waits for the job. A job that ends within this time is reported with its
	// result.
	awaitJobTime = time.Second
	// countWithin is the time limit for counting in a dry run.
	countWithin = 10 * time.Second
	// warnWithin is the time limit for counting that serves only a warning.
	warnWithin = time.Second
	// clockMargin is how far the clock of a client may be ahead.
	clockMargin = time.Minute
)

// Fields has the fields that all requests to start a job share.
type Fields struct {
	since, until       int64 // unix ms; 0: not given
	Ranged             bool
	Event              string // a type or a pattern; "": any
	PerSecond          int
	DryRun, AsAccepted bool
	// BeforeStart, if set, is called when only the start of the job remains.
	BeforeStart func() error
}

// Read reads one of these fields. ours is false for other fields.
func (f *Fields) Read(key string, raw []byte) (ours bool, err error) {
	switch key {
	case "since":
		f.Ranged = true
		return true, decode.Time(raw, key, &f.since)
	case "until":
		f.Ranged = true
		err := decode.Time(raw, key, &f.until)
		if err == nil && f.until <= 0 {
			err = relay.Invalid(key, "must be after 1970")
		}
		return true, err
	case "event":
		err := decode.String(raw, key, &f.Event, 128)
		if err == nil && f.Event == "" {
			err = relay.Invalid(key, "must be an event type such as order.created, or a pattern such as order.*")
		}
		return true, err
	case "per_second":
		return true, decode.Int(raw, key, &f.PerSecond, 1, relay.MaxJobPerSecond)
	case "dry_run":
		return true, decode.Bool(raw, key, &f.DryRun)
	case "as_accepted":
		return true, decode.Bool(raw, key, &f.AsAccepted)
	}
	return false, nil
}

// Check validates the combination of fields. one is the name of the field that selects a single delivery, or "".
func (f *Fields) Check(one string) error {
	switch {
	case f.until != 0 && f.until < f.since:
		return relay.Invalid("until", "must not be before since")
	case one != "" && f.Event != "":
		return relay.Invalid("event", "can't be combined with "+one+"; leave it out")
	case one != "" && f.PerSecond != 0:
		return relay.Invalid("per_second", "can't be combined with "+one+"; leave it out")
	case one != "" && f.DryRun:
		return relay.Invalid("dry_run", "can't be combined with "+one+"; leave it out")
	}
	return nil
}

// Selection returns a selection with the time range and the event type of the request.
func (f *Fields) Selection(basis resend.Basis, statuses resend.Status) *resend.Selection {
	return &resend.Selection{Basis: basis, Statuses: statuses, Since: f.since, Until: f.until, Event: f.Event}
}

// NewJob returns a job of the request's sender for a webhook, or for all webhooks if w is nil.
func (h Handler) NewJob(f *Fields, w *relay.Webhook, selection *resend.Selection) *relay.ReplayJob {
	selection.Customer = h.Principal.Customer

	j := selection.Job(w)
	j.Tenant = h.Tenant
	j.AsAccepted = f.AsAccepted
	j.PerSecond = f.PerSecond
	j.StartedBy = h.userName()
	j.CreatedAt = h.Node.Now().UnixMilli()
	return j
}

// userName returns who has sent the request, in words that can follow "skipped by".
func (h Handler) userName() string {
	if h.Principal.Actor == access.ActorOpen {
		return "a local user"
	}
	return cmp.Or(h.Principal.Name, h.Principal.Actor)
}

func (h Handler) newID() string { return "job_" + hex.EncodeToString(web.RandomBytes(h.Random(), 16)) }

// JobOfNewWebhook returns the job that sends a new webhook the events from before its creation, or nil if the request
// asks for none.
func (h Handler) JobOfNewWebhook(f *Fields, w *relay.Webhook) (*relay.ReplayJob, []relay.Warning, error) {
	if !f.Ranged {
		return nil, nil, nil
	}
	if h.Principal.Customer != "" { // it would get the events that the sender has kept from its other webhooks
		const message = "this key can't ask for earlier events; leave since out, and ask the sender to resend them"
		return nil, nil, &relay.Error{Code: relay.CodeForbidden, Field: "since", Message: message}
	}

	j := h.NewJob(f, w, f.Selection(resend.ByEvent, resend.NotSent))
	j.ID = h.newID()
	return j, h.warnPastRetention(j), h.checkSince(f)
}

func (h Handler) checkSince(f *Fields) error {
	now := h.Node.Now()
	if f.since <= now.Add(clockMargin).UnixMilli() {
		return nil
	}
	return relay.Invalid("since", "is in the future; it is now "+relay.FormatTime(now.Unix())+", so check the time zone")
}

// ReplayedJSON is the response to a replay or a resend.
type ReplayedJSON struct {
	Replayed int           `json:"replayed"`
	JobID    string        `json:"job_id,omitempty"` // if the job has not ended yet
	Job      *jobJSON      `json:"job,omitempty"`
	LeftOut  []leftOutJSON `json:"left_out,omitempty"`
	// Only with dry_run.
	Count        *int                `json:"count,omitempty"`
	AtLeast      bool                `json:"at_least,omitempty"`
	ByStatus     *relay.ResendCounts `json:"by_status,omitempty"`
	Repeated     int                 `json:"repeated,omitempty"`
	Replaced     int                 `json:"replaced,omitempty"`
	NewestStates int                 `json:"newest_states,omitempty"`
}

// StartOrCount starts a job with a selection, or only counts its deliveries if dry_run is set. If the job ends soon,
// the response has its result.
func (h Handler) StartOrCount(
	f *Fields, w *relay.Webhook, selection *resend.Selection,
) (s ReplayedJSON, warnings []relay.Warning, err error) {
	if err := cmp.Or(eventtypes.CheckSelection(h.Request, f.Event), h.checkSince(f)); err != nil {
		return s, nil, err
	}

	j := h.NewJob(f, w, selection)
	if j.AllWebhooks {
		if err := h.Jobs.LeaveOut(context.Background(), j); err != nil {
			return s, nil, err
		}
	}

	if f.DryRun {
		s, warnings, err = h.count(w, j)
	} else {
		s, warnings, err = h.confirmAndStart(f, w, j)
	}
	return s, slices.Concat(h.warnPastRetention(j), h.warnPluginRemoval(j), h.warnOfResend(j), warnings), err
}

func (h Handler) countFor(limit time.Duration, j *relay.ReplayJob) (relay.JobCount, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return h.Jobs.CountJob(ctx, j)
}

func (h Handler) count(w *relay.Webhook, j *relay.ReplayJob) (ReplayedJSON, []relay.Warning, error) {
	n, err := h.countFor(countWithin, j)
	s := ReplayedJSON{
		Count: &n.Count, AtLeast: n.TimedOut, LeftOut: h.leftOut(j),
		Repeated: n.Repeated, Replaced: n.Replaced, NewestStates: n.NewestStates,
	}
	if j.Kind == relay.JobResend {
		s.ByStatus = &n.ByStatus
	}

	if err != nil || n.Count == 0 && !n.TimedOut {
		return s, nil, err
	}
	return s, slices.Concat(h.warnOutOfOrder(n), h.warnBeforeWebhook(w, j)), nil
}

func (h Handler) confirmAndStart(
	f *Fields, w *relay.Webhook, j *relay.ReplayJob,
) (s ReplayedJSON, warnings []relay.Warning, err error) {
	warnings = slices.Concat(h.WarnJobOrder(j), h.warnBeforeWebhook(w, j))
	if err := h.AskFirst(warnings); err != nil {
		return s, nil, err
	}

	if f.BeforeStart != nil {
		if err := f.BeforeStart(); err != nil {
			return s, nil, err
		}
	}

	s, err = h.start(w, j)
	madeDue := j.Waiting && s.Job != nil && s.Job.Done > 0
	if s.Replayed == 0 && s.JobID == "" && !madeDue {
		warnings = nil
	}
	return s, warnings, err
}

func (h Handler) start(w *relay.Webhook, j *relay.ReplayJob) (s ReplayedJSON, err error) {
	j.ID = h.newID()
	target := j.ID
	if w != nil {
		target = w.ID
	}
	if j, err = h.Jobs.StartJob(h.Audited(target, h.AuditDetails(j)...), j); err != nil {
		return s, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), awaitJobTime)
	defer cancel()
	if j, err = h.Jobs.AwaitJob(ctx, j); err != nil {
		return s, err
	}
	if j == nil {
		return s, relay.NotFound("the webhook was deleted while the job was running")
	}

	s.Job, err = h.loadJSON(j)
	if err != nil {
		return s, err
	}

	s.Replayed = s.Job.Replayed
	s.LeftOut = s.Job.LeftOut

	running := j.EndedAt == 0
	if running {
		s.JobID = j.ID
	}
	return s, nil
}
