package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A row of tableAttempt has one attempt, or a run: consecutive attempts of a webhook that one raft entry logged. Its
// key has the log index of the first attempt. Under load most attempts are in runs, so they cost the database little.
//
// An attempt with an error or with details always has a row of its own, because an erasure may have to change it.
const (
	runVersion = 1 // the first byte of a run; that of a single attempt is 0
	// maxRun is the number of attempts in a run at most, because a reader of one attempt gets all of them.
	maxRun = 128
)

// attemptRun is a run that is being written.
type attemptRun struct {
	first uint64 // log index
	count int
	row   []byte // for each attempt: its distance from first, its length, its encoding as a single attempt
}

func (r *attemptRun) add(logIndex uint64, attempt []byte) {
	if r.count++; r.count == 1 {
		r.first, r.row = logIndex, append(r.row[:0], runVersion)
	}
	r.row = codec.AppendBytes(binary.AppendUvarint(r.row, logIndex-r.first), attempt)
}

// writeAttempt stores an attempt under the newest log index.
func (a *applier) writeAttempt(day uint32, o *relay.Outcome, replay bool) {
	var buf [192]byte
	logIndex, row := a.fsm.status.LastAttempt, appendAttempt(buf[:0], o, replay)
	run := a.runs[o.Webhook]
	if a.runs == nil || o.Error != "" || o.Details != nil {
		a.endRun(day, o.Webhook, run)
		a.set(keyAttempt(day, o.Webhook, logIndex), append([]byte(nil), row...))
		return
	}
	if run == nil {
		run = &attemptRun{}
		a.runs[o.Webhook] = run
	}
	if run.add(logIndex, row); run.count == maxRun {
		a.endRun(day, o.Webhook, run)
	}
}

// endRun writes a webhook's run, if it has one.
func (a *applier) endRun(day, webhook uint32, run *attemptRun) {
	if run != nil && run.count > 0 {
		a.set(keyAttempt(day, webhook, run.first), run.row)
		*run = attemptRun{}
	}
}

// loggedAttempt is the encoding of one attempt in a row.
type loggedAttempt struct {
	logIndex uint64
	encoded  []byte
}

// splitAttempts returns the attempts of a row whose key has the log index first, ascending. They alias the row.
func splitAttempts(first uint64, row []byte) (all []loggedAttempt, err error) {
	if len(row) == 0 || row[0] != runVersion {
		return []loggedAttempt{{first, row}}, nil
	}
	d := codec.NewReader(row[1:])
	for len(d.Rest()) > 0 {
		all = append(all, loggedAttempt{first + d.Uint(), d.Bytes()})
	}
	return all, d.End()
}

// attemptCache reads the attempts of one raft entry in ascending order. It has the unread rest of each webhook's run.
type attemptCache map[uint32][]loggedAttempt

// read returns the encoding of a webhook's attempt, or nil if it was deleted.
func (c attemptCache) read(r state.Reader, entry *numberedFeedRow, webhook uint32, logIndex uint64) ([]byte, error) {
	run := c[webhook]
	if len(run) == 0 {
		first, key := logIndex, keyAttempt(entry.day, webhook, logIndex)
		row, ok, err := r.Get(key)
		if err == nil && !ok { // the reader may have started in the middle of a run
			if key, row, err = state.FirstRow(r, keyAttempt(entry.day, webhook, entry.first), key, true); key == nil {
				return nil, err
			}
			first = be64(key[9:])
		}
		if err == nil {
			run, err = splitAttempts(first, row)
		}
		if err != nil {
			return nil, err
		}
	}
	for i, a := range run {
		if a.logIndex == logIndex {
			c[webhook] = run[i+1:]
			return a.encoded, nil
		}
	}
	return nil, nil
}
