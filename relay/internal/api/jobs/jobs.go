// Package jobs starts and serves replay jobs.
package jobs

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Jobs Jobs
}

// Handler serves replay jobs.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// Jobs replays or resends many deliveries in the background. A job survives restarts and ends when it is done or
// cancelled, or when its webhook is deleted. jobs.Jobs implements it.
type Jobs interface {
	// StartJob starts a job. If a job with this id exists, it returns that one.
	StartJob(ctx context.Context, j *relay.ReplayJob) (*relay.ReplayJob, error)
	CancelJob(ctx context.Context, tenant uint32, id string) (*relay.ReplayJob, error)
	FindJob(tenant uint32, id string) (*relay.ReplayJob, error) // nil if there is none
	// Jobs calls fn for the jobs of a relay.ReplayJob.Scope, newest first, until fn returns false. It starts below the
	// number before, or with the newest if before is 0.
	Jobs(scope uint32, before uint64, fn func(*relay.ReplayJob) bool) error
	// AwaitJob returns the job after its last step or when ctx ends. It returns nil if the webhook was deleted.
	AwaitJob(ctx context.Context, j *relay.ReplayJob) (*relay.ReplayJob, error)
	// Statuses returns the status of each job.
	Statuses(jobs ...*relay.ReplayJob) ([]partitionstate.JobStatus, error)
	// LeaveOut sets LeftOut of a new job for all webhooks.
	LeaveOut(ctx context.Context, j *relay.ReplayJob) error
	// OrderedWebhooks returns the ordered webhooks to which a job would send events with ordering keys.
	OrderedWebhooks(ctx context.Context, j *relay.ReplayJob) ([]*relay.Webhook, error)
	// CountJob counts the deliveries that a job would send, until ctx ends.
	CountJob(ctx context.Context, j *relay.ReplayJob) (relay.JobCount, error)
}

const (
	// awaitJobTime is how long a response waits for the job. A job that ends within this time is reported with its
	// result.
	awaitJobTime = time.Second
	// countWithin is the time limit for counting in a dry run.
	countWithin = 10 * time.Second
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
	// Risks are warnings that a user may want to confirm.
	Risks []relay.Warning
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

// Job returns a job for a webhook, or for all webhooks if w is nil.
func (f *Fields) Job(kind string, w *relay.Webhook) *relay.ReplayJob {
	j := &relay.ReplayJob{
		AllWebhooks: w == nil, Kind: kind, Since: f.since, Until: f.until, Event: f.Event,
		AsAccepted: f.AsAccepted, PerSecond: f.PerSecond,
	}
	if w != nil {
		j.Webhook = w.Ordinal
	}
	return j
}

// ReplayedJSON is the response to a replay or a resend.
type ReplayedJSON struct {
	Replayed int           `json:"replayed"`
	JobID    string        `json:"job_id,omitempty"` // if the job has not ended yet
	Job      *jobJSON      `json:"job,omitempty"`
	LeftOut  []leftOutJSON `json:"left_out,omitempty"`
	// Only with dry_run.
	Count    *int                `json:"count,omitempty"`
	AtLeast  bool                `json:"at_least,omitempty"`
	ByStatus *relay.ResendCounts `json:"by_status,omitempty"`
}

// StartOrCount starts a job in the request's tenant, or only counts its deliveries if dry_run is set. If the job ends
// soon, the response has its result.
func (h Handler) StartOrCount(
	f *Fields, w *relay.Webhook, j *relay.ReplayJob,
) (s ReplayedJSON, warnings []relay.Warning, err error) {
	if err := eventtypes.CheckSelection(h.Request, j.Event); err != nil {
		return s, nil, err
	}
	if now := h.Node.Now(); f.since > now.Add(clockMargin).UnixMilli() {
		return s, nil, relay.Invalid("since", "is in the future; it is now "+relay.FormatTime(now.Unix())+
			", so check the time zone")
	}

	j.Store = h.Tenant
	j.Customer = h.Principal.Customer
	if j.AllWebhooks {
		counting, cancel := context.WithTimeout(context.Background(), countWithin)
		defer cancel()

		if err := h.Jobs.LeaveOut(counting, j); err != nil {
			return s, nil, err
		}
	}

	warnings, err = h.WarnJobOrder(j)
	if err != nil {
		return s, nil, err
	}
	warnings = slices.Concat(warnings, h.warnBeforeWebhook(w, j), f.Risks)

	if f.DryRun {
		counting, cancel := context.WithTimeout(context.Background(), countWithin)
		defer cancel()

		n, err := h.Jobs.CountJob(counting, j)
		if n.Count == 0 && !n.TimedOut {
			warnings = nil
		}

		s = ReplayedJSON{Count: &n.Count, AtLeast: n.TimedOut, LeftOut: h.leftOut(j)}
		if j.Kind == relay.JobResend {
			s.ByStatus = &n.ByStatus
		}
		return s, warnings, err
	}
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
	j.ID = "job_" + hex.EncodeToString(web.RandomBytes(h.Random(), 16))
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

// maxLeftOutNames limits the webhooks that a response names for each reason.
const maxLeftOutNames = 20

type leftOutJSON struct {
	Reason     string             `json:"reason"`
	Deliveries int                `json:"deliveries"`
	Count      int                `json:"webhook_count"`
	Webhooks   []namedWebhookJSON `json:"webhooks"`
}

type namedWebhookJSON struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

func (h Handler) leftOut(j *relay.ReplayJob) (all []leftOutJSON) {
	for _, out := range j.LeftOut {
		named := []namedWebhookJSON{}
		for _, ordinal := range out.Webhooks[:min(maxLeftOutNames, len(out.Webhooks))] {
			if w := h.Node.Registry.Webhook(ordinal); w != nil {
				named = append(named, namedWebhookJSON{w.ID, w.Name})
			}
		}
		all = append(all, leftOutJSON{out.Reason, out.Deliveries, len(out.Webhooks), named})
	}
	return all
}

type jobJSON struct {
	ID         string  `json:"id"`
	Webhook    *string `json:"webhook_id"` // nil: all webhooks
	Kind       string  `json:"kind"`
	Status     string  `json:"status"`
	Count      *int    `json:"count"`
	Done       int     `json:"done"`
	Replayed   int     `json:"replayed"`
	Since      any     `json:"since"`
	Until      any     `json:"until"`
	Event      string  `json:"event,omitempty"`
	Code       int     `json:"response_code,omitempty"`
	Error      string  `json:"error,omitempty"`
	AsAccepted bool    `json:"as_accepted"`
	Automatic  bool    `json:"automatic"`
	Delivered  bool    `json:"delivered,omitempty"`
	Dismissed  bool    `json:"dismissed,omitempty"`
	Waiting    bool    `json:"waiting,omitempty"`
	PerSecond  *int    `json:"per_second"`
	CreatedAt  any     `json:"created_at"`
	EndedAt    any     `json:"ended_at"`

	Results *relay.JobResults `json:"results"` // nil: not known
	LeftOut []leftOutJSON     `json:"left_out,omitempty"`
}

func (h Handler) loadJSON(j *relay.ReplayJob) (*jobJSON, error) {
	statuses, err := h.Jobs.Statuses(j)
	if err != nil {
		return nil, err
	}
	return h.newJSON(j, statuses[0]), nil
}

func (h Handler) newJSON(j *relay.ReplayJob, status partitionstate.JobStatus) *jobJSON {
	p := status.Progress
	s := &jobJSON{
		ID: j.ID, Kind: j.Kind, Status: "running", Done: p.Done, Replayed: p.Replayed, Since: web.TimeOfMS(j.Since),
		Until:      web.TimeOfMS(j.Until),
		Event:      j.Event,
		Code:       j.ResponseCode,
		Error:      h.ShownError(relay.WithoutQuotes(j.Error)),
		AsAccepted: j.AsAccepted, Automatic: j.Automatic, PerSecond: web.OrNull(j.PerSecond),
		Delivered: j.Delivered,
		Dismissed: j.Dismissed,
		Waiting:   j.Waiting,
		CreatedAt: web.TimeOfMS(j.CreatedAt),
		EndedAt:   web.TimeOfMS(max(j.CancelledAt, j.EndedAt)),
		LeftOut:   h.leftOut(j),
	}
	if status.Results.Total() >= p.Replayed {
		s.Results = &status.Results
	}
	if w := h.Node.Registry.Webhook(j.Webhook); w != nil {
		s.Webhook = &w.ID
	}
	if status.Counted {
		s.Count = &p.Count
	}
	switch {
	case j.CancelledAt != 0:
		s.Status = "cancelled"
	case j.EndedAt != 0:
		s.Status = "finished"
	}
	return s
}

// List lists a webhook's jobs, or the jobs for all webhooks if w is nil, newest first.
func (h Handler) List(w *relay.Webhook) error {
	limit, before, err := h.PageBefore()
	if err != nil {
		return err
	}
	scope := relay.TenantScope(h.Tenant)
	if w != nil {
		scope = w.Ordinal
	}

	var page []*relay.ReplayJob
	next := ""
	err = h.Jobs.Jobs(scope, before, func(j *relay.ReplayJob) bool {
		if len(page) == limit {
			next = h.CursorOf(j.Number + 1)
			return false
		}
		page = append(page, j)
		return true
	})
	if err != nil {
		return err
	}

	statuses, err := h.Jobs.Statuses(page...)
	if err != nil {
		return err
	}
	items := make([]*jobJSON, len(page))
	for i, j := range page {
		items[i] = h.newJSON(j, statuses[i])
	}
	return h.RespondPage(items, next)
}

// Get serves GET /api/jobs/{id}.
func (h Handler) Get() error {
	j, err := h.find()
	if err != nil {
		return err
	}
	return h.Result(h.loadJSON(j))
}

// find returns the job in the path.
func (h Handler) find() (*relay.ReplayJob, error) {
	j, err := h.Jobs.FindJob(h.Tenant, h.PathID)
	if err != nil {
		return nil, err
	}
	if j != nil && h.Principal.Customer != "" {
		if w := h.Node.Registry.Webhook(j.Webhook); w == nil || w.Customer != h.Principal.Customer {
			j = nil
		}
	}
	if j == nil {
		return nil, relay.NotFound("no such job; GET /api/webhooks/{id}/jobs lists a webhook's jobs")
	}
	return j, nil
}

// Cancel cancels a job. Cancelling it again has no effect.
func (h Handler) Cancel() error {
	j, err := h.find()
	if err != nil {
		return err
	}
	j, err = h.Jobs.CancelJob(h.Audited(h.PathID, h.cancelDetails(j)...), h.Tenant, h.PathID)
	if err != nil {
		return err
	}
	return h.Result(h.loadJSON(j))
}
