package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// jobResultsRow counts what became of the deliveries that a job has queued in this partition. It outlives the job's
// progress, and expires with the statistics of the day of the job's last step.
type jobResultsRow struct {
	day uint32
	relay.JobResults
}

func (j *jobResultsRow) encode() []byte {
	return codec.AppendUints([]byte{0},
		uint64(j.day), uint64(j.Succeeded), uint64(j.Failed), uint64(j.Dropped), uint64(j.Waiting))
}

func decodeJobResultsRow(v []byte) (j jobResultsRow, err error) {
	d := codec.NewRow(v)
	j.day, j.Succeeded, j.Failed, j.Dropped, j.Waiting = d.Uint32(), d.Int(), d.Int(), d.Int(), d.Int()
	return j, d.End()
}

// LoadJobResults returns what became of a job's deliveries in this partition. It lacks those that were queued without
// AdvanceJob.CountResults, and is zero when it has expired.
func LoadJobResults(r state.Reader, job uint64) (relay.JobResults, error) {
	row, _, err := state.Load(r, state.KeyByNumber(tableJobResults, job), decodeJobResultsRow)
	return row.JobResults, err
}

// countQueued counts n deliveries that the step of a.job has queued.
func (a *applier) countQueued(stamp int64, n int) {
	if a.job == 0 || n == 0 {
		return
	}
	results, err := LoadJobResults(a, a.job)
	a.setErr(err)
	results.Waiting += n
	a.set(state.KeyByNumber(tableJobResults, a.job), (&jobResultsRow{dayOf(stamp), results}).encode())
}

// countResult counts the end of a delivery for the job that queued it, if there is one.
func (a *applier) countResult(job uint64, end relay.State) {
	if job == 0 {
		return
	}
	key := state.KeyByNumber(tableJobResults, job)
	row, ok, err := state.Load(a, key, decodeJobResultsRow)
	if a.setErr(err); !ok || row.Waiting == 0 {
		return // the row has expired
	}
	switch row.Waiting--; end {
	case relay.Succeeded:
		row.Succeeded++
	case relay.Dead:
		row.Failed++
	default:
		row.Dropped++
	}
	a.set(key, row.encode())
}

// expireJobResults deletes the results of the oldest jobs whose last step was before a day.
func (a *applier) expireJobResults(day uint32) {
	last := uint64(0)
	for k, row := range state.Rows(a, []byte{tableJobResults}, []byte{tableJobResults + 1}, false, decodeJobResultsRow, &a.err) {
		if row.day >= day {
			break
		}
		last = be64(k[1:])
	}
	if last != 0 {
		a.deleteRange([]byte{tableJobResults}, state.KeyByNumber(tableJobResults, last+1))
	}
}

// JobStatus is the state of a job in all partitions together.
type JobStatus struct {
	Progress relay.JobProgress
	Counted  bool // every partition has counted its part
	// Results lacks the deliveries of partitions that can't be read, those that were queued while a node had an older
	// release, and those past the retention.
	Results relay.JobResults
}
