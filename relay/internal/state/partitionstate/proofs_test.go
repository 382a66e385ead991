package partitionstate

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// acceptMany accepts n events for the webhook 3.
func (r *rig) acceptMany(n int) {
	events := make([]NewEvent, n)
	for i := range events {
		events[i] = r.event(fmt.Sprint("e", i), 3)
	}
	r.accept(events...)
}

// answered returns the outcome of an attempt to the webhook 3 whose hash is its sequence.
func (r *rig) answered(sequence uint64, s relay.State, response string, batch ...uint64) *relay.Outcome {
	o := r.outcome(sequence, 3, s, 1)
	o.Proof = relay.Proof{RequestHash: sequence, Response: &relay.ResponseStart{Body: []byte(response), Batch: batch}}
	return o
}

func (r *rig) erase(sequence uint64) *Erased {
	return r.apply((&Erase{Stamp: r.stamp, Sequence: sequence}).Encode()).Erased
}

// wantProofs compares the proofs from the first log index on, each as its hash and its response.
func (r *rig) wantProofs(want ...string) {
	r.t.Helper()
	proofs := NewProofReader(r.rows)
	for i := range want {
		p, err := proofs.Load(uint64(i + 1))
		got := fmt.Sprint(p.RequestHash)
		if p.Response != nil {
			got += " " + string(p.Response.Body)
		}
		if err != nil || got != want[i] {
			r.t.Errorf("attempt %d has %q, want %q: %v", i+1, got, want[i], err)
		}
	}
}

func TestEveryAttemptOfAnEntryKeepsItsProof(t *testing.T) {
	const n = 3*proofsPerRow + 1
	r := newRig(t)
	r.acceptMany(n)

	var outcomes []*relay.Outcome
	var want []string
	for sequence := uint64(n); sequence > 0; sequence-- {
		response := fmt.Sprint("receipt ", sequence%50)
		outcomes = append(outcomes, r.answered(sequence, relay.Succeeded, response))
		want = append(want, fmt.Sprint(sequence, " ", response))
	}
	r.record(0, outcomes...)
	r.wantProofs(want...)
}

func TestEqualResponsesAreWrittenOnce(t *testing.T) {
	r := newRig(t)
	r.acceptMany(3)
	r.record(0, r.answered(1, relay.Succeeded, "thanks"), r.answered(2, relay.Succeeded, "other"),
		r.answered(3, relay.Succeeded, "thanks"))

	row, _, _ := r.rows.Get(state.KeyByNumber(tableProof, 1))
	for name, encoded := range map[string][]byte{"command": r.log[len(r.log)-1], "row": row} {
		if n := bytes.Count(encoded, []byte("thanks")); n != 1 {
			t.Errorf("the %s has the response %d times", name, n)
		}
	}
}

func TestErasureRemovesOnlyTheProofsOfItsEvent(t *testing.T) {
	r := newRig(t)
	r.acceptMany(2)
	r.record(0, r.answered(2, relay.Succeeded, "same"), r.answered(1, relay.Retrying, "busy"))
	retry := r.answered(1, relay.Succeeded, "same")
	retry.HadRow = true
	r.record(0, retry)

	first := r.erase(1)
	r.wantProofs("2 same", "0", "0")

	if again := r.erase(1); !reflect.DeepEqual(again.Spans, first.Spans) {
		t.Errorf("a repeated erasure purges %q, the first one %q", again.Spans, first.Spans)
	}
	for _, logIndex := range []uint64{1, 3} {
		key, purged := state.KeyByNumber(tableProof, logIndex), false
		for _, span := range first.Spans {
			purged = purged || bytes.Compare(span[0], key) <= 0 && bytes.Compare(key, span[1]) < 0
		}
		if !purged {
			t.Errorf("the row %d stays on disk", logIndex)
		}
	}
}

// The outcomes of a batch can be in several entries, and an erasure can come at any time.
func TestErasureRemovesTheResponseToABatchFromAllItsEvents(t *testing.T) {
	for erasureBefore := range 4 {
		r := newRig(t)
		r.acceptMany(3)
		for step := range 4 {
			if step == erasureBefore {
				r.erase(2)
			}
			if step < 3 {
				r.record(0, r.answered(uint64(step+1), relay.Succeeded, "all three", 1, 2, 3))
			}
		}
		r.wantProofs("1", "0", "3")
	}
}

func TestErasureBeforeARestartKeepsALaterProofOut(t *testing.T) {
	r := newRig(t)
	r.acceptMany(1)
	r.erase(1)
	r.p.Reset()

	r.record(0, r.answered(1, relay.Succeeded, "late"))
	r.wantProofs("0")
}

func TestProofsAreDeletedWithTheDetails(t *testing.T) {
	r := newRig(t)
	r.acceptMany(2)
	r.record(0, r.answered(1, relay.Succeeded, "old"))
	r.record(0, r.answered(2, relay.Succeeded, "new"))

	r.apply((&Evict{Stamp: r.stamp, Details: 2}).Encode())
	r.wantProofs("0", "2 new")
}

func TestProofsAreLeftOutBeforeFormat12(t *testing.T) {
	r := newRig(t)
	with := &RecordOutcomes{Outcomes: []*relay.Outcome{r.answered(1, relay.Succeeded, "ok")}}
	without := &RecordOutcomes{Outcomes: []*relay.Outcome{r.outcome(1, 3, relay.Succeeded, 1)}}

	got, _, err := Check(with.Encode(), state.Format11)
	if err != nil || !bytes.Equal(got, without.Encode()) {
		t.Errorf("older nodes get %x: %v", got, err)
	}
}
