package relay

import (
	"maps"
	"slices"
)

// ReplayJob is the stored form of a job, which resends or skips many deliveries in the background. Each partition does
// its own part. Package resend translates the fields that select deliveries. A stored value is immutable.
type ReplayJob struct {
	Number  uint64 `json:"number"` // assigned at creation, ascending
	ID      string `json:"id"`
	Tenant  uint32 `json:"store"`
	Webhook uint32 `json:"webhook"` // ordinal; 0 with AllWebhooks
	Kind    string `json:"kind" values:"replay,resend,skip:12"`

	// AllWebhooks replays the failures of all webhooks of the tenant, except those in LeftOut.
	AllWebhooks bool      `json:"all_webhooks,omitempty" since:"8"`
	LeftOut     []LeftOut `json:"left_out,omitempty" since:"8"`

	// Since and Until, unix ms, select failures by when they failed, or missed events by when they were accepted.
	// Until 0: no end. Failures selects failures by id instead.
	Since    int64    `json:"since,omitempty"`
	Until    int64    `json:"until,omitempty"`
	Failures []string `json:"failures,omitempty"`
	Event    string   `json:"event,omitempty" since:"3"` // only events of this type, or pattern of types
	EventID  string   `json:"event_id,omitempty" since:"12"`
	// ResponseCode and Error select failures by their cause: see FailureCause.
	ResponseCode int    `json:"response_code,omitempty" since:"5"`
	Error        string `json:"error,omitempty" since:"5"`
	// ErrorDigest is set if Error is stored without its quotes: see DropQuotes.
	ErrorDigest string `json:"error_digest,omitempty" since:"8"`

	// Automatic selects the failures with Failure.Outage. Only those of releases before format 12 need such a job.
	Automatic bool `json:"automatic,omitempty" since:"7"`
	// Unsent selects only the events that count as Unsent.
	Unsent bool `json:"unsent,omitempty" since:"9"`
	// WhileOff selects only the events that the webhook missed because it was switched off.
	WhileOff bool `json:"while_switched_off,omitempty" since:"8"`
	// Past selects only the events that have no delivery to the webhook, because they are older.
	Past bool `json:"past,omitempty" since:"12"`
	// RestoresSince is set if the job selects nothing, and only restores the order of keys after a job with the same
	// fields was cancelled. It is when that one was created, in unix ms.
	RestoresSince int64 `json:"restores_since,omitempty" since:"12"`

	// Delivered lets a resend select the events that the webhook has already got too.
	Delivered bool `json:"delivered,omitempty" since:"9"`
	// Waiting lets a resend select the waiting deliveries too. They become due at once, and are not queued again.
	Waiting bool `json:"waiting,omitempty" since:"11,gateway"`
	// Dismissed lets a replay select the dismissed failures instead of the open ones.
	Dismissed bool `json:"dismissed,omitempty" since:"9"`
	// Customer is set if a customer has started the job, which then leaves out the events that were kept from it.
	Customer string `json:"customer,omitempty" since:"9,gateway"`

	AsAccepted bool `json:"as_accepted,omitempty"`
	PerSecond  int  `json:"per_second,omitempty"` // 0: unlimited

	StartedBy string `json:"started_by,omitempty" since:"12,gateway"` // the name of a key or person

	CreatedAt   int64 `json:"created_at"` // unix ms
	CancelledAt int64 `json:"cancelled_at,omitempty"`
	EndedAt     int64 `json:"ended_at,omitempty"` // when all partitions had finished
	// Partitions has the partitions that have finished their part.
	Partitions []JobPartition `json:"shares,omitempty"`
}

// LeftOut has the webhooks whose failures a job for all webhooks does not replay, for one reason.
type LeftOut struct {
	Reason     string   `json:"reason"`
	Webhooks   []uint32 `json:"webhooks"`   // ascending
	Deliveries int      `json:"deliveries"` // their failures that the job selects
}

// Reasons for leaving out a webhook.
const (
	LeftOutSwitchedOff = "switched_off"
	LeftOutPaused      = "paused"
	LeftOutJobRunning  = "job_running" // it has a job of its own, whose rate limit must hold
)

// JobResults says what became of the deliveries that a job has queued.
type JobResults struct {
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	Dropped   int `json:"dropped"` // by a plugin, or because the event was replaced or erased, or the webhook deleted
	Waiting   int `json:"waiting"`
}

// Add adds the counts of another partition.
func (r *JobResults) Add(o JobResults) {
	*r = JobResults{r.Succeeded + o.Succeeded, r.Failed + o.Failed, r.Dropped + o.Dropped, r.Waiting + o.Waiting}
}

// Total returns the number of all these deliveries.
func (r *JobResults) Total() int { return r.Succeeded + r.Failed + r.Dropped + r.Waiting }

// JobPartition is one partition's result of a replay job.
type JobPartition struct {
	Partition int `json:"partition"`
	JobProgress
}

// JobProgress counts the deliveries of a replay job.
type JobProgress struct {
	Count    int `json:"count"`    // selected when the job started
	Done     int `json:"done"`     // of these, processed
	Replayed int `json:"replayed"` // of these, queued for delivery; the others were already queued, or have expired
}

// Add adds the counts of another partition.
func (p *JobProgress) Add(o JobProgress) {
	p.Count, p.Done, p.Replayed = p.Count+o.Count, p.Done+o.Done, p.Replayed+o.Replayed
}

// ResendCounts counts the events of a resend by what has become of them so far.
type ResendCounts struct {
	Failed    int `json:"failed"`
	Waiting   int `json:"waiting"`
	Skipped   int `json:"skipped"`
	Delivered int `json:"delivered"`
}

// Add adds the counts of another partition.
func (c *ResendCounts) Add(o ResendCounts) {
	*c = ResendCounts{c.Failed + o.Failed, c.Waiting + o.Waiting, c.Skipped + o.Skipped, c.Delivered + o.Delivered}
}

// JobCount is what a job would do.
type JobCount struct {
	Count    int
	TimedOut bool         // there may be more
	ByStatus ResendCounts `json:",omitzero"`
	// Repeated is the part of Count that was delivered, and is sent again only to follow older events of its key.
	Repeated int
	// NewestStates is the part of ByStatus.Delivered, without Repeated, that does no harm if it arrives again, because
	// it is the newest state of a key: see LatestOnly.
	NewestStates int
	// Replaced is the part of Count that is not sent, because a newer event replaces it: see LatestOnly.
	Replaced int
	// OutOfOrder has the ordered webhooks that may get an old event after a newer one.
	OutOfOrder map[uint32]bool
}

// Add adds the counts of another partition.
func (c *JobCount) Add(o JobCount) {
	c.Count += o.Count
	c.TimedOut = c.TimedOut || o.TimedOut
	c.ByStatus.Add(o.ByStatus)
	c.Repeated += o.Repeated
	c.NewestStates += o.NewestStates
	c.Replaced += o.Replaced

	if c.OutOfOrder == nil {
		c.OutOfOrder = map[uint32]bool{}
	}
	maps.Copy(c.OutOfOrder, o.OutOfOrder)
}

// Kinds of jobs.
const (
	JobReplay = "replay" // sends failed deliveries
	JobResend = "resend" // sends events that match the webhook
	JobSkip   = "skip"   // ends waiting deliveries
)

// Limits of replay jobs. The jobs for all webhooks of a tenant count like those of one more webhook.
const (
	MaxOpenJobs     = 10  // unfinished jobs per webhook
	MaxCustomerJobs = 5   // unfinished jobs that one customer has started, for all its webhooks together
	MaxJobs         = 100 // jobs per webhook, finished ones included: the oldest are deleted
	MaxJobPerSecond = 10_000
)

// AutomaticPerSecond is the rate of an automatic replay job.
const AutomaticPerSecond = 50

// TenantScope returns the scope of a tenant's jobs for all webhooks. No webhook has such an ordinal.
func TenantScope(tenant uint32) uint32 { return 1<<31 | tenant }

// Scope returns the number under which a job is stored and listed: the ordinal of its webhook, or TenantScope.
func (j *ReplayJob) Scope() uint32 {
	if j.AllWebhooks {
		return TenantScope(j.Tenant)
	}
	return j.Webhook
}

// DropQuotes replaces the part of Error that may quote event data with a digest, because erasing the event would not
// remove it from the job.
func (j *ReplayJob) DropQuotes() {
	if short := WithoutQuotes(j.Error); short != j.Error {
		j.Error, j.ErrorDigest = short, errorDigest(j.Error)
	}
}

// Finished reports whether the job has ended or was cancelled.
func (j *ReplayJob) Finished() bool { return j.CancelledAt != 0 || j.EndedAt != 0 }

// PartitionProgress returns a partition's result. ok is false until the partition has finished its part.
func (j *ReplayJob) PartitionProgress(partition int) (p JobProgress, ok bool) {
	i := slices.IndexFunc(j.Partitions, func(s JobPartition) bool { return s.Partition == partition })
	if i < 0 {
		return p, false
	}
	return j.Partitions[i].JobProgress, true
}
