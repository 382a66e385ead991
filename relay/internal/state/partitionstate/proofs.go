package partitionstate

import (
	"bytes"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// A row of tableProof has proofs that one raft entry logged. Its key is the log index of the first one.
//
// An erasure finds a proof as readers find an attempt: each event that the proof tells of has a row of tableOutcome or
// tableDetailsIndex that leads to the raft entry.

// proofsPerRow is the number of proofs after which a new row begins, because a reader of one gets all of them.
const proofsPerRow = 128

// LoadProof returns the proof of an attempt. It is zero if none is stored.
func LoadProof(r state.Reader, logIndex uint64) (relay.Proof, error) {
	return NewProofReader(r).Load(logIndex)
}

// ProofReader reads proofs. It keeps the last row, which usually has those of the next attempts too.
type ProofReader struct {
	r   state.Reader
	row []placedProof
}

// NewProofReader returns a ProofReader that reads from r.
func NewProofReader(r state.Reader) *ProofReader { return &ProofReader{r: r} }

// Load is LoadProof.
func (p *ProofReader) Load(logIndex uint64) (relay.Proof, error) {
	if len(p.row) == 0 || logIndex < p.row[0].place || logIndex > p.row[len(p.row)-1].place {
		k, v, err := state.FirstRow(p.r, []byte{tableProof}, state.KeyByNumber(tableProof, logIndex+1), true)
		if err != nil || k == nil {
			return relay.Proof{}, err
		}
		p.row, err = decodeProofRow(v)
		if err != nil {
			return relay.Proof{}, err
		}
	}

	i := slices.IndexFunc(p.row, func(p placedProof) bool { return p.place == logIndex })
	if i < 0 {
		return relay.Proof{}, nil
	}

	proof := p.row[i].Proof
	if r := proof.Response; r != nil { // the result must not keep the row in memory
		proof.Response = &relay.ResponseStart{Body: bytes.Clone(r.Body), Truncated: r.Truncated}
	}
	return proof, nil
}

// proofWriter collects the proofs of a raft entry.
type proofWriter struct {
	proofs []placedProof
	// unled has events of the proofs from which no row may lead to this entry.
	unled []uint64

	batch         *relay.ResponseStart // the last response to a batch
	batchIsErased bool                 // one of its events is erased
}

// noteProof adds the proof of the attempt with the newest log index, as far as its events are not erased.
func (a *applier) noteProof(o *relay.Outcome) {
	proof, w := o.Proof, &a.proofs
	if proof == (relay.Proof{}) || a.isErased(o.Sequence) {
		return
	}

	if r := proof.Response; r != nil && r.Batch != nil {
		if r != w.batch {
			w.batch = r
			w.batchIsErased = slices.ContainsFunc(r.Batch, a.isErased)
			w.unled = append(w.unled, r.Batch...) // their own outcomes may be in another entry, or get lost
		}
		if w.batchIsErased {
			proof.Response = nil
		}
	}
	if o.State != relay.Succeeded && o.Details == nil {
		w.unled = append(w.unled, o.Sequence)
	}
	w.proofs = append(w.proofs, placedProof{proof, a.fsm.status.LastAttempt, o.Sequence})
}

// writeProofs writes the proofs of the raft entry. An event that has no final outcome in it gets an empty list of them,
// which leads here.
func (a *applier) writeProofs(ends finalOutcomes) {
	w := &a.proofs
	for rest := w.proofs; len(rest) > 0; {
		n := min(len(rest), proofsPerRow)
		for n < len(rest) && sameBatch(rest[n-1].Response, rest[n].Response) { // each row would list all its events
			n++
		}
		a.set(state.KeyByNumber(tableProof, rest[0].place), encodeProofRow(rest[:n]))
		rest = rest[n:]
	}
	if len(w.unled) == 0 {
		return
	}

	led := make(map[uint64]bool, len(ends))
	for _, e := range ends {
		led[e.sequence] = true
	}
	for _, sequence := range w.unled {
		if !led[sequence] && a.header(sequence) != nil {
			a.set(keyOutcome(sequence, w.proofs[0].place), []byte{0})
		}
		led[sequence] = true
	}
}

func sameBatch(a, b *relay.ResponseStart) bool { return a == b && a != nil && a.Batch != nil }

// dropProofs deletes the rows that begin at from <= log index < below.
func (a *applier) dropProofs(from, below uint64) {
	a.deleteExisting(state.KeyByNumber(tableProof, from), state.KeyByNumber(tableProof, below))
}

// eraseProofs removes the proofs of an event's attempts, and the responses to its batches. A row stays even if it
// becomes empty, so that a repeated erasure finds the same spans.
func (a *applier) eraseProofs(erased *Erased, sequence uint64) {
	logIndexes, err := attemptLogIndexes(a, []uint64{sequence})
	a.setErr(err)

	var entry numberedFeedRow
	for _, logIndex := range logIndexes {
		if entry.covers(logIndex) {
			continue
		}
		entry, err = feedRowOf(a, logIndex)
		a.setErr(err)
		if !entry.covers(logIndex) {
			continue
		}

		lower := state.KeyByNumber(tableProof, entry.first)
		upper := state.KeyByNumber(tableProof, entry.first+uint64(len(entry.webhooks)))
		var rows [][2][]byte
		for k, v := range state.Scan(a, lower, upper, false, &a.err) {
			rows = append(rows, [2][]byte{bytes.Clone(k), bytes.Clone(v)})
		}

		for _, row := range rows {
			a.eraseFromProofRow(row[0], row[1], sequence)
		}
		if len(rows) > 0 {
			erased.Spans = append(erased.Spans, [2][]byte{lower, upper})
		}
	}
}

func (a *applier) eraseFromProofRow(key, row []byte, sequence uint64) {
	proofs, err := decodeProofRow(row)
	a.setErr(err)

	proofs = slices.DeleteFunc(proofs, func(p placedProof) bool { return p.sequence == sequence })
	for i, p := range proofs {
		if p.Response != nil && slices.Contains(p.Response.Batch, sequence) {
			proofs[i].Response = nil
		}
	}

	if rest := encodeProofRow(proofs); !bytes.Equal(rest, row) {
		a.set(key, rest)
	}
}
