package api

import (
	"cmp"
	"context"
	"encoding/hex"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// jobHandler serves replay jobs. jobFields.startOrCount starts them.
type jobHandler struct{ *request }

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
	JobProgress(j *relay.ReplayJob) (p relay.JobProgress, counted bool, err error)
	// JobResults may lack deliveries, for example those of a job that is past the retention.
	JobResults(j *relay.ReplayJob) (relay.JobResults, error)
	// LeaveOut sets LeftOut of a new job for all webhooks.
	LeaveOut(ctx context.Context, j *relay.ReplayJob) error
	// CountJob counts the deliveries that a job would send. whole is false if ctx ended before everything was counted.
	CountJob(ctx context.Context, j *relay.ReplayJob) (count int, whole bool, err error)
}

const (
	// awaitJobTime is how long a response waits for the job. A job that ends within this time is reported with its
	// result.
	awaitJobTime = time.Second
	// countWithin is the time limit for counting in a dry run.
	countWithin = 10 * time.Second
)

// jobFields has the fields that all requests to start a job share.
type jobFields struct {
	since, until       int64 // unix ms; 0: not given
	ranged             bool
	event              string // a type or a pattern; "": any
	perSecond          int
	dryRun, asAccepted bool
}

// read reads one of these fields. ours is false for other fields.
func (f *jobFields) read(key string, raw []byte) (ours bool, err error) {
	switch key {
	case "since":
		f.ranged = true
		return true, readTimeField(raw, key, &f.since)
	case "until":
		f.ranged = true
		err := readTimeField(raw, key, &f.until)
		if err == nil && f.until <= 0 {
			err = relay.Invalid(key, "must be after 1970")
		}
		return true, err
	case "event":
		err := readString(raw, key, &f.event, 128)
		if err == nil && f.event == "" {
			err = relay.Invalid(key, "must be an event type such as order.created, or a pattern such as order.*")
		}
		return true, err
	case "per_second":
		return true, readInt(raw, key, &f.perSecond, 1, relay.MaxJobPerSecond)
	case "dry_run":
		return true, readBool(raw, key, &f.dryRun)
	case "as_accepted":
		return true, readBool(raw, key, &f.asAccepted)
	}
	return false, nil
}

// check validates the combination of fields. one is the name of the field that selects a single delivery, or "".
func (f *jobFields) check(one string) error {
	switch {
	case f.until != 0 && f.until < f.since:
		return relay.Invalid("until", "must not be before since")
	case one != "" && f.event != "":
		return relay.Invalid("event", "can't be combined with "+one+"; leave it out")
	case one != "" && f.perSecond != 0:
		return relay.Invalid("per_second", "can't be combined with "+one+"; leave it out")
	case one != "" && f.dryRun:
		return relay.Invalid("dry_run", "can't be combined with "+one+"; leave it out")
	}
	return nil
}

// job returns a job for a webhook, or for all webhooks if w is nil.
func (f *jobFields) job(kind string, w *relay.Webhook) *relay.ReplayJob {
	j := &relay.ReplayJob{
		AllWebhooks: w == nil, Kind: kind, Since: f.since, Until: f.until, Event: f.event,
		AsAccepted: f.asAccepted, PerSecond: f.perSecond,
	}
	if w != nil {
		j.Webhook = w.Ordinal
	}
	return j
}

type replayedJSON struct {
	Replayed int           `json:"replayed"`
	JobID    string        `json:"job_id,omitempty"` // if the job has not ended yet
	Job      *jobJSON      `json:"job,omitempty"`
	LeftOut  []leftOutJSON `json:"left_out,omitempty"`
	// Only with dry_run.
	Count   *int `json:"count,omitempty"`
	AtLeast bool `json:"at_least,omitempty"`
}

// startOrCount starts a job in the request's tenant, or only counts its deliveries if dry_run is set. If the job ends
// soon, the response has its result.
func (f *jobFields) startOrCount(r *request, w *relay.Webhook, j *relay.ReplayJob) (s replayedJSON, err error) {
	j.Store = r.tenant
	counting, cancel := context.WithTimeout(context.Background(), countWithin)
	defer cancel()
	if j.AllWebhooks {
		if err := r.opt.Jobs.LeaveOut(counting, j); err != nil {
			return s, err
		}
	}
	if f.dryRun {
		n, whole, err := r.opt.Jobs.CountJob(counting, j)
		return replayedJSON{Count: &n, AtLeast: !whole, LeftOut: jobHandler{r}.leftOut(j)}, err
	}
	j.ID = "job_" + hex.EncodeToString(randomBytes(r.random(), 16))
	target := j.ID
	if w != nil {
		target = w.ID
	}
	if j, err = r.opt.Jobs.StartJob(r.audited(target), j); err != nil {
		return s, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), awaitJobTime)
	defer cancel()
	if j, err = r.opt.Jobs.AwaitJob(ctx, j); err != nil {
		return s, err
	}
	if j == nil {
		return s, relay.NotFound("the webhook was deleted while the job was running")
	}
	if s.Job, err = (jobHandler{r}).newJSON(j); err != nil {
		return s, err
	}
	if s.Replayed, s.LeftOut = s.Job.Replayed, s.Job.LeftOut; j.EndedAt == 0 {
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

func (h jobHandler) leftOut(j *relay.ReplayJob) (all []leftOutJSON) {
	for _, out := range j.LeftOut {
		named := []namedWebhookJSON{}
		for _, ordinal := range out.Webhooks[:min(maxLeftOutNames, len(out.Webhooks))] {
			if w := h.opt.Registry.Webhook(ordinal); w != nil {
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
	PerSecond  *int    `json:"per_second"`
	CreatedAt  any     `json:"created_at"`
	EndedAt    any     `json:"ended_at"`

	Results *relay.JobResults `json:"results"` // nil: not known
	LeftOut []leftOutJSON     `json:"left_out,omitempty"`
}

func (h jobHandler) newJSON(j *relay.ReplayJob) (*jobJSON, error) {
	p, counted, err := h.opt.Jobs.JobProgress(j)
	if err != nil {
		return nil, err
	}
	results, err := h.opt.Jobs.JobResults(j)
	if err != nil {
		return nil, err
	}
	s := &jobJSON{
		ID: j.ID, Kind: j.Kind, Status: "running", Done: p.Done, Replayed: p.Replayed, Since: at(j.Since),
		Until: at(j.Until), Event: j.Event, Code: j.ResponseCode, Error: h.shownError(relay.WithoutQuotes(j.Error)),
		AsAccepted: j.AsAccepted, Automatic: j.Automatic, PerSecond: orNull(j.PerSecond),
		CreatedAt: at(j.CreatedAt), EndedAt: at(max(j.CancelledAt, j.EndedAt)), LeftOut: h.leftOut(j),
	}
	if results.Total() >= p.Replayed {
		s.Results = &results
	}
	if w := h.opt.Registry.Webhook(j.Webhook); w != nil {
		s.Webhook = &w.ID
	}
	if counted {
		s.Count = &p.Count
	}
	switch {
	case j.CancelledAt != 0:
		s.Status = "cancelled"
	case j.EndedAt != 0:
		s.Status = "finished"
	}
	return s, nil
}

// list lists a webhook's jobs, or the jobs for all webhooks if w is nil, newest first.
func (h jobHandler) list(w *relay.Webhook) error {
	limit, before, err := h.pageBefore()
	if err != nil {
		return err
	}
	scope := relay.TenantScope(h.tenant)
	if w != nil {
		scope = w.Ordinal
	}
	items, next := []*jobJSON{}, ""
	var jobErr error
	err = h.opt.Jobs.Jobs(scope, before, func(j *relay.ReplayJob) bool {
		if len(items) == limit {
			next = h.cursorOf(j.Number + 1)
			return false
		}
		var s *jobJSON
		s, jobErr = h.newJSON(j)
		items = append(items, s)
		return jobErr == nil
	})
	if err = cmp.Or(err, jobErr); err != nil {
		return err
	}
	return h.respondPage(items, next)
}

func (h jobHandler) get() error {
	j, err := h.find()
	if err != nil {
		return err
	}
	return h.result(h.newJSON(j))
}

// find returns the job in the path.
func (h jobHandler) find() (*relay.ReplayJob, error) {
	j, err := h.opt.Jobs.FindJob(h.tenant, h.id)
	if err != nil {
		return nil, err
	}
	if j != nil && h.principal.Customer != "" {
		if w := h.opt.Registry.Webhook(j.Webhook); w == nil || w.Customer != h.principal.Customer {
			j = nil
		}
	}
	if j == nil {
		return nil, relay.NotFound("no such job; GET /api/webhooks/{id}/jobs lists a webhook's jobs")
	}
	return j, nil
}

// cancel cancels a job. Cancelling it again has no effect.
func (h jobHandler) cancel() error {
	if _, err := h.find(); err != nil {
		return err
	}
	j, err := h.opt.Jobs.CancelJob(h.audited(h.id), h.tenant, h.id)
	if err != nil {
		return err
	}
	return h.result(h.newJSON(j))
}
