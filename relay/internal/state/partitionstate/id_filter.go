package partitionstate

import (
	"bytes"
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"github.com/omnisales/edgerelay/relay/internal/state"
)

// IDFilter is a Bloom filter of event ids. With a byte for each id, it may contain one of 40 other ids. Nodes exchange
// filters, so the bits of an id must never change.
type IDFilter []byte

const bitsSetPerID = 4

func (f IDFilter) bitsOf(tenant uint32, id string) (all [bitsSetPerID]uint64) {
	const spread = 0x9e3779b97f4a7c15 // tenants often use the same ids
	hash := xxhash.Sum64String(id) + uint64(tenant)*spread
	step := bits.RotateLeft64(hash, 32)
	for i := range all {
		all[i], _ = bits.Mul64(hash+uint64(i)*step, 8*uint64(len(f)))
	}
	return all
}

func (f IDFilter) add(tenant uint32, id string) {
	for _, bit := range f.bitsOf(tenant, id) {
		f[bit/8] |= 1 << (bit % 8)
	}
}

// MayContain reports false only if the id was not added.
func (f IDFilter) MayContain(tenant uint32, id string) bool {
	if len(f) == 0 {
		return false
	}

	for _, bit := range f.bitsOf(tenant, id) {
		if f[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

// idInKey reads a key of tableID or tableErasedID.
func idInKey(key []byte) (tenant uint32, id string) {
	before, _, _ := bytes.Cut(key[5:], []byte{0})
	return be32(key[1:]), string(before)
}

const (
	// minFilterBytes leaves room for events that are past their retention, but are still pending or failed.
	minFilterBytes = 4 << 10
	idsPerScan     = 10_000
)

// FilterIDs returns a filter of at most maxBytes with all ids of a closed partition. It calls pause between its scans.
// Ordering keys are left out, because an erasure changes them.
func FilterIDs(r state.Reader, maxBytes uint64, pause func() error) (IDFilter, error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, err
	}
	stored := status.Sequence - max(status.ExpiredThrough, status.EvictedThrough)
	filter := make(IDFilter, min(minFilterBytes+stored, maxBytes))

	for span := IDSpan(); ; {
		read := 0
		for key := range state.Scan(r, span.Lower, span.Upper, false, &err) {
			filter.add(idInKey(key))
			read++
			if read == idsPerScan {
				span.Lower = bytes.Clone(key)
				break
			}
		}
		if err != nil || read < idsPerScan {
			return filter, err
		}

		if err := pause(); err != nil {
			return nil, err
		}
	}
}
