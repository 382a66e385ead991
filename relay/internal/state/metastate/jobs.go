package metastate

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// PutJob creates a replay job.
type PutJob struct {
	Job *relay.ReplayJob `json:"job"`
}

// CancelJob ends a tenant's job early. partitionstate.Withdraw takes back the deliveries that it has queued.
type CancelJob struct {
	Stamp  int64  `json:"stamp"` // unix ms
	Tenant uint32 `json:"store"`
	ID     string `json:"id"`
	// StillWaiting allows it for a job that has ended, because some of its deliveries wait.
	StillWaiting bool `json:"still_waiting,omitempty" since:"12,gateway"`
}

// CompleteJobPartition reports that a partition has finished its part of a job. Of is the number of partitions that
// have a part.
type CompleteJobPartition struct {
	Stamp    int64              `json:"stamp"` // unix ms
	Number   uint64             `json:"number"`
	Progress relay.JobPartition `json:"share"`
	Of       int                `json:"of"`
}

// Encode writes the command.
func (p *PutJob) Encode() ([]byte, error)    { return encodeJSON(kindPutJob, p) }
func (c *CancelJob) Encode() ([]byte, error) { return encodeJSON(kindCancelJob, c) }
func (c *CompleteJobPartition) Encode() ([]byte, error) {
	return encodeJSON(kindCompleteJobPartition, c)
}

func keyJob(j *relay.ReplayJob) []byte { return state.KeyByWebhook(tableJob, j.Scope(), j.Number) }

func keyJobID(id string) []byte { return append([]byte{tableJobID}, id...) }

// putJob returns the stored job if the command is repeated. Ids are random, so two jobs never have the same.
func putJob(w state.Batch, index uint64, c *PutJob) (*Result, error) {
	j := c.Job
	if j == nil {
		return nil, codec.ErrMalformed
	}

	stored, err := FindJob(w, j.Tenant, j.ID)
	if err != nil || stored != nil {
		return &Result{Job: stored}, err
	}
	if err := checkScopeExists(w, j); err != nil {
		return nil, err
	}
	if err := checkCustomerJobs(w, j); err != nil {
		return nil, err
	}
	if err := makeRoomForJob(w, j); err != nil {
		return nil, err
	}
	j.Number = index
	key := keyJob(j)
	return &Result{Job: j}, cmp.Or(
		setJSON(w, key, j),
		w.Set(keyJobID(j.ID), key[1:]),
		w.Set(state.KeyByNumber(tableOpenJob, index), binary.BigEndian.AppendUint32([]byte{0}, j.Scope())),
		w.Set([]byte{tableJob}, binary.AppendUvarint([]byte{0}, index)),
	)
}

// checkScopeExists returns an error for the user if the webhook or the tenant of a job was deleted.
func checkScopeExists(r state.Reader, j *relay.ReplayJob) error {
	if j.AllWebhooks {
		return checkNotDeleted(r, j.Tenant)
	}
	webhook, err := getJSON[relay.Webhook](r, keyWebhook(j.Tenant, j.Webhook))
	return orNotFound(webhook, err, "no such webhook; it was deleted")
}

// checkCustomerJobs returns an error for the user if the customer who starts a job has too many unfinished ones.
func checkCustomerJobs(r state.Reader, next *relay.ReplayJob) error {
	if next.Customer == "" {
		return nil
	}

	all, _, err := UnfinishedJobs(r)
	open := 0
	for _, j := range all {
		if j.Tenant == next.Tenant && j.Customer == next.Customer && !j.Finished() {
			open++
		}
	}
	if err != nil || open < relay.MaxCustomerJobs {
		return err
	}

	return relay.Conflict(fmt.Sprintf("%d of your resends are in progress; wait for one, or stop one", open))
}

// makeRoomForJob deletes the oldest finished jobs in the scope of a new one. It returns an error for the user if too
// many jobs are unfinished.
func makeRoomForJob(w state.Batch, next *relay.ReplayJob) error {
	kept, open := 0, 0
	var old []*relay.ReplayJob
	if err := Jobs(w, next.Scope(), 0, func(j *relay.ReplayJob) bool {
		if kept++; !j.Finished() {
			open++
		} else if kept >= relay.MaxJobs {
			old = append(old, j)
		}
		return true
	}); err != nil {
		return err
	}
	if open >= relay.MaxOpenJobs {
		scope := "of this webhook"
		if next.AllWebhooks {
			scope = "for all webhooks"
		}
		return relay.Conflict(fmt.Sprintf("%d jobs %s are already in progress; "+
			"wait for one to finish, or cancel one with DELETE /api/jobs/{id}", open, scope))
	}
	for _, j := range old {
		if err := deleteJob(w, j); err != nil {
			return err
		}
	}
	return nil
}

func deleteJob(w state.Batch, j *relay.ReplayJob) error {
	return cmp.Or(w.Delete(keyJob(j)), w.Delete(keyJobID(j.ID)), w.Delete(state.KeyByNumber(tableOpenJob, j.Number)))
}

// deleteJobs deletes all jobs of a scope.
func deleteJobs(w state.Batch, scope uint32) error {
	var all []*relay.ReplayJob
	err := Jobs(w, scope, 0, func(j *relay.ReplayJob) bool {
		all = append(all, j)
		return true
	})
	for _, j := range all {
		err = cmp.Or(err, deleteJob(w, j))
	}
	return err
}

func cancelJob(w state.Batch, c *CancelJob) (*Result, error) {
	j, err := FindJob(w, c.Tenant, c.ID)
	switch {
	case err != nil:
		return nil, err
	case j == nil:
		return nil, relay.NotFound("no such job; GET /api/webhooks/{id}/jobs lists a webhook's jobs")
	case j.CancelledAt != 0:
		return &Result{Job: j}, nil
	case j.EndedAt != 0 && !c.StillWaiting:
		return nil, relay.Conflict("the job has already finished, so there is nothing to cancel")
	}
	j.CancelledAt, j.Failures = c.Stamp, nil
	return &Result{Job: j}, setJSON(w, keyJob(j), j)
}

func completeJobPartition(w state.Batch, c *CompleteJobPartition) (*Result, error) {
	j, err := openJob(w, c.Number)
	if err != nil || j == nil {
		return &Result{}, err
	}
	if _, reported := j.PartitionProgress(c.Progress.Partition); reported {
		return &Result{}, nil
	}
	if j.Partitions = append(j.Partitions, c.Progress); len(j.Partitions) >= c.Of {
		if !j.Finished() {
			j.EndedAt, j.Failures = c.Stamp, nil
		}
		err = w.Delete(state.KeyByNumber(tableOpenJob, j.Number))
	}
	return &Result{Job: j}, cmp.Or(err, setJSON(w, keyJob(j), j))
}

// openJob returns a job if some partition has not finished its part, otherwise nil.
func openJob(r state.Reader, number uint64) (*relay.ReplayJob, error) {
	v, ok, err := r.Get(state.KeyByNumber(tableOpenJob, number))
	if err != nil || !ok {
		return nil, err
	}
	if len(v) != 5 || v[0] != 0 {
		return nil, codec.ErrMalformed
	}
	return LoadJob(r, binary.BigEndian.Uint32(v[1:]), number)
}

// LoadJob returns a job by its scope and number, or nil if there is none.
func LoadJob(r state.Reader, scope uint32, number uint64) (*relay.ReplayJob, error) {
	return getJSON[relay.ReplayJob](r, state.KeyByWebhook(tableJob, scope, number))
}

// FindJob returns a tenant's job by its id, or nil if there is none.
func FindJob(r state.Reader, tenant uint32, id string) (*relay.ReplayJob, error) {
	v, ok, err := r.Get(keyJobID(id))
	if err != nil || !ok || len(v) != 12 {
		return nil, err
	}
	j, err := LoadJob(r, binary.BigEndian.Uint32(v), binary.BigEndian.Uint64(v[4:]))
	if j != nil && j.Tenant != tenant {
		j = nil
	}
	return j, err
}

// Jobs calls fn for a scope's jobs, newest first, until fn returns false. It begins below the number before, or at
// the newest job if before is 0.
func Jobs(r state.Reader, scope uint32, before uint64, fn func(*relay.ReplayJob) bool) (err error) {
	before = cmp.Or(before, 1<<64-1)
	for _, j := range state.Rows(r, state.KeyByWebhook(tableJob, scope, 0), state.KeyByWebhook(tableJob, scope, before), true, rowJSON[relay.ReplayJob], &err) {
		if !fn(j) {
			break
		}
	}
	return err
}

// UnfinishedJobs returns the jobs that some partition has not finished, in the order of their numbers. last is the
// number of the newest job ever created.
func UnfinishedJobs(r state.Reader) (jobs []*relay.ReplayJob, last uint64, err error) {
	if last, err = state.LoadNumber(r, []byte{tableJob}); err != nil {
		return nil, 0, err
	}
	var numbers []uint64
	for k := range state.Scan(r, []byte{tableOpenJob}, []byte{tableOpenJob + 1}, false, &err) {
		numbers = append(numbers, binary.BigEndian.Uint64(k[1:]))
	}
	for _, n := range numbers {
		j, rowErr := openJob(r, n)
		if err = cmp.Or(err, rowErr); j != nil {
			jobs = append(jobs, j)
		}
	}
	return jobs, last, err
}
