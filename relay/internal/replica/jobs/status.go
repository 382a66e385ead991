package jobs

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// storedPart is what a partition has stored about a job.
type storedPart struct {
	Row     *partitionstate.JobProgressRow // nil: the part has not begun, or has ended
	Results relay.JobResults
}

var statusQuery = query.Define("jobs.status", func(s query.Source, jobs []uint64) (_ []storedPart, err error) {
	parts := make([]storedPart, len(jobs))
	for i, job := range jobs {
		parts[i].Row, err = partitionstate.LoadJobProgress(s, job)
		if err == nil {
			parts[i].Results, err = partitionstate.LoadJobResults(s, job)
		}
		if err != nil {
			return nil, err
		}
	}
	return parts, nil
})

// Statuses returns the status of each job.
func (j *Jobs) Statuses(jobs ...*relay.ReplayJob) ([]partitionstate.JobStatus, error) {
	if len(jobs) == 0 {
		return nil, nil
	}
	numbers := make([]uint64, len(jobs))
	for i, job := range jobs {
		numbers[i] = job.Number
	}
	results, err := statusQuery.All(j.ctx, j.events, numbers)
	if err != nil {
		return nil, err
	}

	statuses := make([]partitionstate.JobStatus, len(jobs))
	for i, job := range jobs {
		rows := map[int]*partitionstate.JobProgressRow{}
		for _, part := range results.Parts {
			rows[part.Partition] = part.Value[i].Row
			statuses[i].Results.Add(part.Value[i].Results)
		}

		// A part may have ended since the job was read. Its progress is then in the job.
		current, err := metastate.LoadJob(j.meta.View(), job.Scope(), job.Number)
		if err != nil {
			return nil, err
		}
		if current != nil && len(current.Partitions) > len(job.Partitions) {
			job = current
		}
		statuses[i].Progress, statuses[i].Counted = j.progress(job, rows)
	}
	return statuses, nil
}

// progress adds up the parts of a job. rows has those in progress, by partition.
func (j *Jobs) progress(
	job *relay.ReplayJob, rows map[int]*partitionstate.JobProgressRow,
) (sum relay.JobProgress, counted bool) {
	counted = true
	for _, p := range j.partitions.Started() {
		final, ended := job.PartitionProgress(int(p.ID))
		switch row := rows[p.Index]; {
		case !j.hasPart(p, job):
		case ended:
			sum.Add(final)
		case row != nil:
			sum.Add(row.JobProgress)
			counted = counted && row.Counted
		default:
			counted = false
		}
	}
	return sum, counted
}
