package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Job sends or skips many deliveries in the background.
type Job struct {
	Answer `json:"-"`

	ID        string `json:"id"`
	WebhookID string `json:"webhook_id"` // "": all webhooks
	Kind      string `json:"kind"`       // replay resend skip
	Status    string `json:"status"`     // running finished cancelled
	Delivered bool   `json:"delivered"`  // a resend includes the events that the webhook already got
	Dismissed bool   `json:"dismissed"`  // a replay selects dismissed failures
	Waiting   bool   `json:"waiting"`    // a resend includes waiting deliveries, which count in Done but not in Replayed
	Count     *int   `json:"count"`      // number of deliveries at the start; nil until they are counted
	Done      int    `json:"done"`       // how many of them the job has processed
	Replayed  int    `json:"replayed"`   // how many of them it has sent again
	Skipped   int    `json:"skipped"`    // how many of them it has skipped
	StartedBy string `json:"started_by"` // the name of a key or user, if it is known

	// RestoresOrder is set if the job was started by cancelling another one. It only repeats newer events, so that no
	// ordering key ends with an old event.
	RestoresOrder bool `json:"restores_order"`

	Results *JobResults `json:"results"` // nil if they are not known
	LeftOut []LeftOut   `json:"left_out"`

	Since time.Time `json:"since"` // zero: no lower limit
	Until time.Time `json:"until"` // zero: no upper limit
	Event string    `json:"event"` // only this type, or order.*; "": any
	// ResponseCode and Error limit a replay to failures with this cause. 0 and "" mean any.
	ResponseCode int    `json:"response_code"`
	Error        string `json:"error"`

	AsAccepted bool      `json:"as_accepted"`
	Automatic  bool      `json:"automatic"`  // started for failures of an outage from before version 0.7.0
	PerSecond  int       `json:"per_second"` // maximum rate; 0: no limit
	CreatedAt  time.Time `json:"created_at"`
	EndedAt    time.Time `json:"ended_at"`
}

// JobResults says what became of the deliveries that a job has sent again. It changes until none is waiting.
type JobResults struct {
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	Dropped   int `json:"dropped"` // by a plugin, or because the event was erased or the job cancelled
	Waiting   int `json:"waiting"`
}

// LeftOut has the webhooks whose failures a replay for all webhooks leaves out for one reason.
type LeftOut struct {
	Reason       string `json:"reason"` // switched_off paused job_running
	Deliveries   int    `json:"deliveries"`
	WebhookCount int    `json:"webhook_count"`
	// Webhooks has the first 20 of them.
	Webhooks []struct {
		ID   string `json:"id"`
		Name string `json:"name"`
	} `json:"webhooks"`
}

// Running reports whether the job is still queueing or skipping deliveries. Results says how many wait after that.
func (j *Job) Running() bool { return j.Status == "running" }

// ListJobs lists a webhook's jobs, newest first.
func (c *Client) ListJobs(ctx context.Context, webhookID string) iter.Seq2[*Job, error] {
	return list[Job](ctx, c, webhookPath(webhookID, "/jobs"), nil, 0)
}

// ListJobsForAllWebhooks lists the jobs that ReplayAllWebhooks has started, newest first.
func (c *Client) ListJobsForAllWebhooks(ctx context.Context) iter.Seq2[*Job, error] {
	return list[Job](ctx, c, "/api/jobs", nil, 0)
}

// GetJob returns the progress of a job.
func (c *Client) GetJob(ctx context.Context, id string) (*Job, error) {
	return one[Job](ctx, c, call{method: http.MethodGet, path: "/api/jobs/" + segment(id)}, nil)
}

// CancelJob stops a job and takes back its deliveries that still wait, also if the job has finished.
func (c *Client) CancelJob(ctx context.Context, id string) (*Job, error) {
	return one[Job](ctx, c, call{method: http.MethodDelete, path: "/api/jobs/" + segment(id)}, nil)
}
