package partitionstate

import (
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// placedProof is a proof in a list.
type placedProof struct {
	relay.Proof
	place    uint64 // in a row, the log index of its attempt; in a command, the index of its outcome
	sequence uint64
}

// appendProofs appends a list of proofs whose places are ascending. A response that the list already has is written as
// its number, so a proof with a repeated response usually needs four bytes.
func appendProofs(b []byte, proofs []placedProof) []byte {
	var responses responseNumbers
	var before placedProof

	b = binary.AppendUvarint(b, uint64(len(proofs)))
	for _, p := range proofs {
		number, isNew := responses.of(p.Response)
		b = binary.AppendUvarint(b, p.place-before.place)
		b = binary.AppendVarint(b, int64(p.sequence-before.sequence))
		b = append(b, codec.Flags(p.RequestHash != 0))
		if p.RequestHash != 0 {
			b = binary.BigEndian.AppendUint64(b, p.RequestHash)
		}

		b = binary.AppendUvarint(b, uint64(number))
		if isNew {
			b = appendResponse(b, p.Response)
		}
		before = p
	}
	return b
}

// readProofs reads a list of proofs. The bodies of the responses alias the input.
func readProofs(d *codec.Reader) []placedProof {
	proofs := make([]placedProof, d.Count())
	responses := []*relay.ResponseStart{nil}
	var before placedProof

	for i := range proofs {
		p := &proofs[i]
		p.place = before.place + d.Uint()
		p.sequence = before.sequence + uint64(d.Sint())

		var hasHash bool
		d.Flags(&hasHash)
		if hasHash {
			p.RequestHash = readFixed64(d)
		}

		number := d.Int()
		if number > len(responses) {
			d.Fail()
			return nil
		}
		if number == len(responses) {
			responses = append(responses, readResponse(d))
		}
		p.Response = responses[number]
		before = *p
	}
	return proofs
}

func appendResponse(b []byte, r *relay.ResponseStart) []byte {
	b = codec.AppendBytes(append(b, codec.Flags(r.Truncated)), r.Body)
	b = binary.AppendUvarint(b, uint64(len(r.Batch)))

	var before uint64
	for _, sequence := range r.Batch {
		b = binary.AppendVarint(b, int64(sequence-before))
		before = sequence
	}
	return b
}

func readResponse(d *codec.Reader) *relay.ResponseStart {
	r := &relay.ResponseStart{}
	d.Flags(&r.Truncated)
	r.Body = d.Bytes()

	var sequence uint64
	for range d.Count() {
		sequence += uint64(d.Sint())
		r.Batch = append(r.Batch, sequence)
	}
	return r
}

// responseNumbers numbers the distinct responses of a list from 1. The zero value is ready for use.
type responseNumbers struct {
	all    []*relay.ResponseStart
	byBody map[string]int // the last one with each body
}

// of returns the number of a response, or 0 for nil.
func (n *responseNumbers) of(r *relay.ResponseStart) (number int, isNew bool) {
	if r == nil {
		return 0, false
	}
	if number = n.byBody[string(r.Body)]; number != 0 {
		known := n.all[number-1]
		if known == r || known.Truncated == r.Truncated && slices.Equal(known.Batch, r.Batch) {
			return number, false
		}
	}

	if n.byBody == nil {
		n.byBody = map[string]int{}
	}
	n.all = append(n.all, r)
	n.byBody[string(r.Body)] = len(n.all)
	return len(n.all), true
}

// proofsOf returns the proofs that outcomes have.
func proofsOf(outcomes []*relay.Outcome) (proofs []placedProof) {
	for i, o := range outcomes {
		if o.Proof == (relay.Proof{}) {
			continue
		}
		if proofs == nil {
			proofs = make([]placedProof, 0, len(outcomes)-i)
		}
		proofs = append(proofs, placedProof{Proof: o.Proof, place: uint64(i)})
	}
	return proofs
}

// readProofsOf reads the result of proofsOf into the outcomes.
func readProofsOf(d *codec.Reader, outcomes []*relay.Outcome) {
	for _, p := range readProofs(d) {
		if p.place >= uint64(len(outcomes)) {
			d.Fail()
			return
		}
		outcomes[p.place].Proof = p.Proof
	}
}

func encodeProofRow(proofs []placedProof) []byte { return appendProofs([]byte{0}, proofs) }

func decodeProofRow(v []byte) ([]placedProof, error) {
	d := codec.NewRow(v)
	proofs := readProofs(&d)
	return proofs, d.End()
}
