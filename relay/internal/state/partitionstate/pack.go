package partitionstate

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"weak"

	"github.com/cespare/xxhash/v2"
	"github.com/klauspost/compress/zstd"

	"github.com/omnisales/edgerelay/cluster/codec"
)

// A pack has the data of consecutive events of one tenant. The leader compresses it once, and the log, the network and
// the state of every replica take these bytes. It consists of packMarker, the number of events, and a zstd frame with
// the length and the data of each event.
//
// The state machine never compresses, because two releases of a library need not write the same bytes.
type pack []byte

const (
	// packMarker tells a pack from the data of one event, which is JSON.
	packMarker = 0xff
	// maxPackEvents is part of the format: readers look no further for an event's pack.
	maxPackEvents = 512
	// maxUnpacked is more than any pack contains. It limits the memory that a damaged one can claim.
	maxUnpacked = 64 << 20
	// packWindow is how far back the compression looks for repetitions.
	packWindow = 128 << 10
)

var errDamagedPack = errors.New("the compressed data of events is damaged")

// The constructors fail only for invalid options.
var (
	packEncoder, _ = zstd.NewWriter(nil,
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(packWindow), zstd.WithEncoderCRC(false))
	packDecoder, _ = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxUnpacked))
)

// openPack is a pack together with the data of its events. Both are read-only.
type openPack struct {
	pack pack
	data [][]byte
}

// newPack compresses the data of events.
func newPack(events []NewEvent) *openPack {
	size := 0
	for _, n := range events {
		size += binary.MaxVarintLen32 + len(n.Event.Data)
	}

	plain := make([]byte, 0, size)
	open := &openPack{data: make([][]byte, len(events))}
	for i, n := range events {
		plain = codec.AppendBytes(plain, n.Event.Data)
		open.data[i] = plain[len(plain)-len(n.Event.Data) : len(plain) : len(plain)]
	}

	head := append(make([]byte, 0, size/4), packMarker)
	open.pack = packEncoder.EncodeAll(plain, binary.AppendUvarint(head, uint64(len(events))))
	recentPacks.add(open)
	return open
}

// isPack reports whether the value of a row in tableBody is a pack.
func isPack(row []byte) bool { return len(row) > 0 && row[0] == packMarker }

// parts returns the number of events and the frame. The number is 0 if the pack is malformed.
func (p pack) parts() (count int, frame []byte) {
	d := codec.NewReader(p)
	marker := d.Byte()
	n := d.Uint()
	if marker != packMarker || n > maxPackEvents {
		return 0, nil
	}
	return int(n), d.Rest()
}

// open returns the data of the pack's events. The caller must not change it.
func (p pack) open() ([][]byte, error) {
	if recent := recentPacks.find(p); recent != nil {
		return recent.data, nil
	}

	count, frame := p.parts()
	plain, err := packDecoder.DecodeAll(frame, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDamagedPack, err)
	}

	d := codec.NewReader(plain)
	data := make([][]byte, count)
	for i := range data {
		data[i] = d.Bytes()
	}
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamagedPack, err)
	}

	recentPacks.add(&openPack{bytes.Clone(p), data})
	return data, nil
}

// recentPacks saves the decompression of a pack that this node has just made, and of one whose events are read one
// after the other.
var recentPacks packCache

// packCache finds a pack by its content, so it never has outdated data. It keeps nothing from the garbage collector.
type packCache struct {
	mu    sync.Mutex
	slots [1024]weak.Pointer[openPack]
}

func (c *packCache) slotOf(p pack) *weak.Pointer[openPack] {
	return &c.slots[xxhash.Sum64(p)%uint64(len(c.slots))]
}

func (c *packCache) add(open *openPack) {
	slot := c.slotOf(open.pack)
	pointer := weak.Make(open)

	c.mu.Lock()
	defer c.mu.Unlock()
	*slot = pointer
}

// find returns nil if the cache doesn't have the pack.
func (c *packCache) find(p pack) *openPack {
	slot := c.slotOf(p)

	c.mu.Lock()
	pointer := *slot
	c.mu.Unlock()

	if open := pointer.Value(); open != nil && bytes.Equal(open.pack, p) {
		return open
	}
	return nil
}
