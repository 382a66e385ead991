package metastate

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

const (
	// ModuleChunk is the size of a module's chunks. The last one may be smaller. Each raft entry has one chunk.
	ModuleChunk = 128 << 10
	// MaxModule is the largest size of a module that any configuration can allow.
	MaxModule = 32 << 20
)

// UploadModuleChunk stores a chunk of a module. The module is identified by the SHA-256 of all its bytes. It is
// complete when all chunks have arrived, in any order and from any number of uploads.
type UploadModuleChunk struct {
	Stamp  int64
	Sum    [sha256.Size]byte
	Size   int // of the module
	Number int // of the chunk, from 0
	Bytes  []byte
}

// Module is the row of a module.
type Module struct {
	Size     int   `json:"size"`
	Staged   int64 `json:"staged"` // unix ms: when a chunk was last uploaded
	Complete bool  `json:"complete,omitempty"`
	// Have has a bit for each chunk that has arrived. It is nil once the module is complete.
	Have []byte `json:"have,omitempty"`
	// Referenced is the number of plugin versions that use the module.
	Referenced int `json:"named,omitempty"`
}

// Chunks returns the number of chunks that the module has.
func (m *Module) Chunks() int { return (m.Size + ModuleChunk - 1) / ModuleChunk }

// Has reports whether a chunk has arrived.
func (m *Module) Has(number int) bool {
	return m.Complete || m.Have[number/8]>>(number%8)&1 == 1
}

// chunk returns the range of the module's bytes, lower <= i < upper, that belongs to a chunk.
func (m *Module) chunk(number int) (lower, upper int) {
	return number * ModuleChunk, min((number+1)*ModuleChunk, m.Size)
}

// Encode writes the command in binary, because JSON would make it a third larger.
func (c *UploadModuleChunk) Encode() ([]byte, error) {
	b := append(state.StampedCommand(kindUploadModuleChunk, c.Stamp, 54+len(c.Bytes)), c.Sum[:]...)
	return codec.AppendBytes(codec.AppendUints(b, uint64(c.Size), uint64(c.Number)), c.Bytes), nil
}

func decodeUploadModuleChunk(body []byte) (*UploadModuleChunk, error) {
	d := codec.NewReader(body)
	c := &UploadModuleChunk{Stamp: d.Sint()}
	copy(c.Sum[:], d.Take(sha256.Size))
	c.Size, c.Number, c.Bytes = d.Int(), d.Int(), d.Bytes()
	return c, d.End()
}

func keyModule(sum []byte) []byte { return append([]byte{tableModule}, sum...) }

func keyChunk(sum []byte, number int) []byte {
	return binary.BigEndian.AppendUint32(append([]byte{tableChunk}, sum...), uint32(number))
}

func uploadModuleChunk(w state.Batch, _ uint64, body []byte) (*Result, error) {
	c, err := decodeUploadModuleChunk(body)
	if err != nil {
		return nil, fmt.Errorf("decode %T: %w", c, err)
	}

	m, err := LoadModule(w, c.Sum[:])
	if err != nil {
		return nil, err
	}
	if m == nil {
		m = &Module{Size: c.Size}
		m.Have = make([]byte, (min(m.Chunks(), MaxModule/ModuleChunk)+7)/8)
	}
	lower, upper := m.chunk(c.Number)
	if c.Size != m.Size || c.Size > MaxModule || c.Number >= m.Chunks() || len(c.Bytes) != upper-lower {
		return nil, relay.InvalidBecause("module", "the plugin was damaged during the upload; upload it again")
	}
	m.Staged = max(m.Staged, c.Stamp)
	if !m.Complete {
		m.Have[c.Number/8] |= 1 << (c.Number % 8)
		if err := w.Set(keyChunk(c.Sum[:], c.Number), append([]byte{0}, c.Bytes...)); err != nil {
			return nil, err
		}
		if fits, err := m.complete(w, c.Sum); err != nil {
			return nil, err
		} else if !fits {
			const message = "the plugin was damaged during the upload (checksum mismatch); upload it again"
			return nil, cmp.Or[error](deleteModule(w, c.Sum[:]), relay.InvalidBecause("module", message))
		}
	}
	return &Result{}, setJSON(w, keyModule(c.Sum[:]), m)
}

// complete marks the module as complete if all chunks have arrived. fits is false if their bytes do not have the
// expected digest.
func (m *Module) complete(r state.Reader, sum [sha256.Size]byte) (fits bool, err error) {
	for i := range m.Chunks() {
		if !m.Has(i) {
			return true, nil
		}
	}
	b, err := m.read(r, sum[:])
	if err != nil || sha256.Sum256(b) != sum {
		return false, err
	}
	m.Complete, m.Have = true, nil
	return true, nil
}

func (m *Module) read(r state.Reader, sum []byte) ([]byte, error) {
	b := make([]byte, 0, m.Size)
	for i := range m.Chunks() {
		v, ok, err := r.Get(keyChunk(sum, i))
		if err != nil {
			return nil, err
		}
		if !ok || v[0] != 0 {
			return nil, codec.ErrMalformed
		}
		b = append(b, v[1:]...)
	}
	return b, nil
}

func deleteModule(w state.Batch, sum []byte) error {
	return cmp.Or(w.Delete(keyModule(sum)), w.DeleteRange(keyChunk(sum, 0), keyChunk(sum, MaxModule/ModuleChunk)))
}

// LoadModule returns the row of a module, or nil if there is none.
func LoadModule(r state.Reader, sum []byte) (*Module, error) {
	return getJSON[Module](r, keyModule(sum))
}

// ReadModule returns the bytes of a module, or nil if it is not complete.
func ReadModule(r state.Reader, sum []byte) ([]byte, error) {
	m, err := LoadModule(r, sum)
	if err != nil || m == nil || !m.Complete {
		return nil, err
	}
	return m.read(r, sum)
}

// UnreferencedModules returns the digests of modules that no plugin version uses and that were last uploaded before a
// time (unix ms).
func UnreferencedModules(r state.Reader, before int64) (sums [][]byte, err error) {
	for k, m := range state.Rows(r, []byte{tableModule}, []byte{tableModule + 1}, false, rowJSON[Module], &err) {
		if m.Referenced == 0 && m.Staged < before {
			sums = append(sums, bytes.Clone(k[1:]))
		}
	}
	return sums, err
}
