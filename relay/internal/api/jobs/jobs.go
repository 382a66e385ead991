// Package jobs starts and serves the jobs that resend or skip deliveries.
package jobs

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/resend"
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

// Jobs resends or skips many deliveries in the background. A job survives restarts and ends when it is done or
// cancelled, or when its webhook is deleted. jobs.Jobs implements it.
type Jobs interface {
	// StartJob starts a job. If a job with this id exists, it returns that one.
	StartJob(ctx context.Context, j *relay.ReplayJob) (*relay.ReplayJob, error)
	// CancelJob stops a job, and takes back its waiting deliveries in the name of a key or person.
	CancelJob(ctx context.Context, j *relay.ReplayJob, by string) (*relay.ReplayJob, error)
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
	// HasOrderedWebhooks reports whether a job sends events to an ordered webhook.
	HasOrderedWebhooks(j *relay.ReplayJob) bool
	// CountJob counts the deliveries that a job would send, until ctx ends.
	CountJob(ctx context.Context, j *relay.ReplayJob) (relay.JobCount, error)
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
	if j.Kind == relay.JobSkip && h.Principal.Customer != "" {
		return &relay.Error{Code: relay.CodeForbidden, Message: "the sender skips these events; ask the sender to stop"}
	}

	restoring := resend.RestoringJob(j) // it must be derived first, because a cancelled job forgets ids
	j, err = h.Jobs.CancelJob(h.Audited(h.PathID, h.cancelDetails(j)...), j, h.userName())
	if err != nil {
		return err
	}

	s, err := h.loadJSON(j)
	if err != nil {
		return err
	}
	if restoring == nil || s.Replayed == 0 {
		return h.Succeed(200, s)
	}
	return h.Succeed(200, s, h.restoreOrder(restoring, s)...)
}

// restoreOrder starts a result of resend.RestoringJob if a key may need it, and returns the warning that says so. It
// is called for every cancellation of a job, because an earlier one may have failed halfway.
func (h Handler) restoreOrder(j *relay.ReplayJob, cancelled *jobJSON) []relay.Warning {
	if started, _ := h.Jobs.FindJob(j.Tenant, j.ID); started != nil || !h.Jobs.HasOrderedWebhooks(j) {
		return nil
	}

	// A delivery that was taken back may be in a request that is still in progress.
	w := h.Node.Registry.Webhook(j.Webhook)
	mayBeSending := cancelled.Results != nil && cancelled.Results.Dropped > 0 && (w == nil || !w.DeliveriesPaused())
	if n, err := h.countFor(warnWithin, j); err == nil && n.Count == 0 && !n.TimedOut && !mayBeSending {
		return nil
	}

	j.StartedBy = h.userName()
	message := "the job " + j.ID + " now repeats newer events where an ordering key would end with an old one; " +
		"cancel it too if the receiver doesn't need that"
	if _, err := h.Jobs.StartJob(context.Background(), j); err != nil {
		message = "an ordering key may have ended with an old event; " +
			"if the receiver keeps the last write, resend the time range, including delivered events"
	}
	return []relay.Warning{{Code: "out_of_order", Message: message}}
}
