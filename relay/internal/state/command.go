package state

import (
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
)

// A command has a header of two bytes, version and kind, and a body. An unknown version or kind stops the replica,
// because skipping the command would make replicas differ.
const commandVersion = 1

// CommandHeader returns the header of a command, with room for capacity more bytes.
func CommandHeader(kind byte, capacity int) []byte {
	return append(make([]byte, 0, capacity+2), commandVersion, kind)
}

// ReadCommandHeader splits a command into its kind and its body.
func ReadCommandHeader(data []byte) (kind byte, body []byte, err error) {
	if len(data) < 2 {
		return 0, nil, codec.ErrMalformed
	}
	if data[0] != commandVersion {
		return 0, nil, fmt.Errorf("command version %d is newer than this program: upgrade it", data[0])
	}
	return data[1], data[2:], nil
}

// KindCheckpoint is the only kind of command that both machines have.
const KindCheckpoint byte = 16

// Checkpoint makes each replica keep its state at this entry for a moment, so that the replicas can be compared. It is
// a command of partitions and of the metadata group, and changes no row.
type Checkpoint struct {
	ID uint64 // random, and not 0
}

// Encode writes the command.
func (c *Checkpoint) Encode() []byte {
	return binary.AppendUvarint(CommandHeader(KindCheckpoint, binary.MaxVarintLen64), c.ID)
}

// ReadCheckpoint reads the body of the command.
func ReadCheckpoint(d *codec.Reader) *Checkpoint { return &Checkpoint{ID: d.Uint()} }

// StampedCommand returns the start of a binary command, with room for capacity more bytes.
func StampedCommand(kind byte, stamp int64, capacity int) []byte {
	return binary.AppendVarint(CommandHeader(kind, binary.MaxVarintLen64+capacity), stamp)
}
