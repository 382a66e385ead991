package partitionstate

import (
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file encodes what nodes exchange when one of them forwards a publish to the leader. The command itself travels
// as it is encoded for the log.

// DecodeAccept decodes an Accept command that another node forwarded. The data of its events aliases b.
func DecodeAccept(b []byte) (*Accept, error) {
	kind, body, err := state.ReadCommandHeader(b)
	if err != nil {
		return nil, err
	}
	if kind != kindAccept {
		return nil, fmt.Errorf("command kind %d does not accept events", kind)
	}
	d := codec.NewReader(body)
	return readAccept(&d), d.End()
}

// acceptBody returns a reader at the start of a command's Accept, and PreparedAccept.NewFrom. ok is false if the
// command has no Accept.
func acceptBody(command []byte) (d codec.Reader, newFrom uint64, ok bool) {
	kind, body, _ := state.ReadCommandHeader(command) // no kind is 0
	d = codec.NewReader(body)
	if kind == kindPreparedAccept {
		newFrom = d.Uint()
	}
	return d, newFrom, kind == kindAccept || kind == kindPreparedAccept
}

// Flags of an encoded Accepted.
const (
	acceptedDuplicate = 1 << iota
	acceptedConflict
)

// AppendAccepted appends the encoded results of a forwarded publish to b.
func AppendAccepted(b []byte, all []Accepted) []byte {
	b = binary.AppendUvarint(append(b, 0), uint64(len(all)))
	for _, a := range all {
		b = binary.AppendUvarint(append(b, codec.Flags(a.Duplicate, a.Conflict)), a.Sequence)
		b = binary.AppendVarint(b, a.CreatedAt)
		b = binary.AppendUvarint(b, uint64(a.Matched))
	}
	return b
}

// DecodeAccepted decodes what AppendAccepted wrote.
func DecodeAccepted(b []byte) ([]Accepted, error) {
	d := codec.NewRow(b)
	all := make([]Accepted, d.Count())
	for i := range all {
		flags := d.Byte()
		all[i] = Accepted{
			Sequence:  d.Uint(),
			CreatedAt: d.Sint(),
			Matched:   d.Int(),
			Duplicate: flags&acceptedDuplicate != 0,
			Conflict:  flags&acceptedConflict != 0,
		}
	}
	return all, d.End()
}
