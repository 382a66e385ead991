package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Each partition does its part of a replay job in the order of sequences. One raft entry both queues the deliveries of
// a step and stores how far the step came. So every step takes effect once, whichever node leads, and the next step
// begins where the last one ended.

// AdvanceJob begins a partition's part of a replay job, counts its deliveries, does one step of it, or deletes its
// progress. A step covers the sequences after From, up to To. It has no effect unless From matches the stored progress.
type AdvanceJob struct {
	Stamp   int64
	Job     uint64 // relay.ReplayJob.Number
	Webhook uint32

	Begin, End, DeleteProgress bool
	Counted                    bool // Count is set
	Automatic                  bool `since:"7"` // with Begin: the job is an automatic replay
	Count                      int

	// Resend selects events that were never delivered to the webhook, instead of its failures.
	Resend    bool
	Revision  uint32 // of the plugin chain; 0: that of the original delivery
	From, To  uint64
	Due       int64    // unix ms: the earliest time of the next step
	Sequences []uint64 // of the events to send, ascending; From < sequence <= To

	// Deliveries replaces Webhook and Sequences in a job for all webhooks. From and To then number the steps.
	Deliveries []JobDelivery `since:"8"`
	// CountResults marks the queued deliveries with the job, so that their outcomes are counted.
	CountResults bool `since:"8,gateway"`
	// Settled includes the deliveries that need no repair: dismissed ones in a replay, and those that arrived or
	// were dropped in a resend.
	Settled bool `since:"9,gateway"`
}

// JobDelivery is a delivery that a step sends again.
type JobDelivery struct {
	Webhook, Revision uint32
	Sequence          uint64
}

// Encode writes the command.
func (a *AdvanceJob) Encode() []byte { return a.encodeAs(kindAdvanceJob, nil) }

// encodeAs writes a command that ends with the fields of a.
func (a *AdvanceJob) encodeAs(kind byte, fieldsBefore []byte) []byte {
	b := append(state.CommandHeader(kind, 64+len(fieldsBefore)+3*len(a.Sequences)), fieldsBefore...)
	b = codec.AppendUints(binary.AppendVarint(b, a.Stamp), a.Job, uint64(a.Webhook))
	flags := codec.Flags(a.Begin, a.End, a.DeleteProgress, a.Counted, a.Resend, a.Automatic, a.CountResults, a.Settled)
	b = append(b, flags)
	b = codec.AppendUints(b, uint64(a.Count), uint64(a.Revision), a.From, a.To)
	b = appendSequences(binary.AppendVarint(b, a.Due), a.Sequences)
	for _, d := range a.Deliveries {
		b = codec.AppendUints(b, uint64(d.Webhook), uint64(d.Revision), d.Sequence)
	}
	return b
}

func readAdvanceJob(d *codec.Reader) *AdvanceJob {
	c := &AdvanceJob{Stamp: d.Sint(), Job: d.Uint(), Webhook: d.Uint32()}
	d.Flags(&c.Begin, &c.End, &c.DeleteProgress, &c.Counted, &c.Resend, &c.Automatic, &c.CountResults, &c.Settled)
	c.Count, c.Revision, c.From, c.To, c.Due = d.Int(), d.Uint32(), d.Uint(), d.Uint(), d.Sint()
	c.Sequences = readSequences(d)
	for len(d.Rest()) > 0 && !d.Malformed() {
		c.Deliveries = append(c.Deliveries, JobDelivery{d.Uint32(), d.Uint32(), d.Uint()})
	}
	return c
}

// JobProgressRow stores how far a partition has come with its part of a replay job.
type JobProgressRow struct {
	// The job covers failures up to the log index Bound and events up to the sequence Last: those that existed when it
	// began.
	Bound, Last uint64
	Cursor      uint64 // all events up to this sequence are processed
	Due         int64  // unix ms: the earliest time of the next step
	Counted     bool
	Ended       bool
	relay.JobProgress
}

func (j *JobProgressRow) encode() []byte {
	b := append(make([]byte, 0, 48), 0, codec.Flags(j.Counted, j.Ended))
	b = binary.AppendVarint(codec.AppendUints(b, j.Bound, j.Last, j.Cursor), j.Due)
	return codec.AppendUints(b, uint64(j.Count), uint64(j.Done), uint64(j.Replayed))
}

func decodeJobProgressRow(v []byte) (*JobProgressRow, error) {
	d := codec.NewRow(v)
	s := &JobProgressRow{}
	d.Flags(&s.Counted, &s.Ended)
	s.Bound, s.Last, s.Cursor, s.Due = d.Uint(), d.Uint(), d.Uint(), d.Sint()
	s.JobProgress = relay.JobProgress{Count: d.Int(), Done: d.Int(), Replayed: d.Int()}
	return s, d.End()
}

// LoadJobProgress returns the partition's progress with a job. It is nil if the job has not begun here, or if its
// progress was deleted.
func LoadJobProgress(r state.Reader, job uint64) (*JobProgressRow, error) {
	row, _, err := state.Load(r, state.KeyByNumber(tableJobProgress, job), decodeJobProgressRow)
	return row, err
}

// JobsInProgress returns the numbers of the jobs that have a progress row.
func JobsInProgress(r state.Reader) (jobs []uint64, err error) {
	for k := range state.Scan(r, state.KeyByNumber(tableJobProgress, 0), []byte{tableJobProgress + 1}, false, &err) {
		jobs = append(jobs, be64(k[1:]))
	}
	return jobs, err
}

func (a *applier) advanceJob(c *AdvanceJob) { a.advanceJobBy(&JobStep{AdvanceJob: *c}) }

// advanceJobBy begins jobs only in the order of their numbers. So a job whose progress was deleted does not begin
// again, even if the leader does not know yet that it ended.
func (a *applier) advanceJobBy(c *JobStep) {
	stamp := a.advance(c.Stamp)
	row, err := LoadJobProgress(a, c.Job)
	a.setErr(err)
	switch {
	case row == nil && c.Begin && c.Job > a.lastJob():
		a.set([]byte{tableJobProgress}, binary.AppendUvarint([]byte{0}, c.Job))
		row = &JobProgressRow{Bound: a.fsm.status.LastAttempt, Last: a.fsm.status.Sequence}
		if c.Automatic {
			a.delete(keyRecovery(c.Webhook))
		}
	case row == nil || c.Begin:
		return
	case c.DeleteProgress:
		a.delete(state.KeyByNumber(tableJobProgress, c.Job))
		return
	case row.Ended || c.From != row.Cursor:
		return
	default:
		a.takeStep(stamp, c, row)
	}
	a.set(state.KeyByNumber(tableJobProgress, c.Job), row.encode())
}

// lastJob returns the number of the last job that began in this partition.
func (a *applier) lastJob() uint64 {
	last, err := state.LoadNumber(a, []byte{tableJobProgress})
	a.setErr(err)
	return last
}

// takeStep queues the deliveries of one step and updates the progress.
func (a *applier) takeStep(stamp int64, c *JobStep, row *JobProgressRow) {
	if c.CountResults {
		a.job = c.Job
	}
	for _, sequence := range c.Sequences {
		if c.Resend {
			a.resendInJob(stamp, row.Bound, &c.AdvanceJob, sequence)
		} else {
			a.replayOne(stamp, row.Bound, JobDelivery{c.Webhook, c.Revision, sequence}, c.Settled)
		}
	}
	if c.Counted {
		row.Counted, row.Count = true, c.Count
	}
	row.Cursor, row.Ended = max(row.Cursor, c.To), c.End
	for _, d := range c.Deliveries {
		a.replayOne(stamp, row.Bound, d, c.Settled)
	}
	for _, d := range c.Repeats {
		a.resendOne(stamp, &Resend{Webhook: d.Webhook, Revision: d.Revision}, d.Sequence)
	}
	a.countQueued(stamp, len(a.result.Resent))
	skipped := a.endDeliveries(c)

	row.Due = c.Due
	row.Done += len(c.Sequences) + len(c.Deliveries) + len(c.Repeats) + len(c.Skips)
	row.Replayed += len(a.result.Resent) + skipped
}

// resendInJob resends an event, unless its delivery was dismissed.
func (a *applier) resendInJob(stamp int64, bound uint64, c *AdvanceJob, sequence uint64) {
	row, _ := a.deliveryRow(sequence, c.Webhook)
	if row.Dismissed || c.Settled && a.arrivedAfter(bound, sequence, c.Webhook) {
		return
	}

	a.resendOne(stamp, &Resend{Webhook: c.Webhook, Revision: c.Revision, Missing: !c.Settled}, sequence)
}

// arrivedAfter reports whether a delivery has succeeded after a log index. A job must not repeat a delivery that was
// still waiting when the job began.
func (a *applier) arrivedAfter(logIndex, sequence uint64, webhook uint32) (arrived bool) {
	for _, v := range state.Scan(a, keyOutcome(sequence, logIndex+1), keyOutcome(sequence+1, 0), false, &a.err) {
		a.setErr(eachFinalOutcome(v, func(d Delivery) {
			arrived = arrived || d.Webhook == webhook && d.State == relay.Succeeded
		}))
	}
	return arrived
}

// replayOne replays a delivery if it had failed when the job began. named is AdvanceJob.Settled.
func (a *applier) replayOne(stamp int64, bound uint64, d JobDelivery, named bool) {
	p, ok := a.deliveryRow(d.Sequence, d.Webhook)
	if !ok && named {
		a.repeatResend(stamp, d.Webhook, d.Revision, d.Sequence)
	}
	if !ok || p.State != relay.Dead || p.Failure > bound || p.Dismissed && !named {
		return
	}
	if f, ok := a.failureAt(d.Webhook, p.Failure); ok {
		a.requeueFailure(stamp, d.Webhook, d.Revision, p.Failure, &f)
	}
}
