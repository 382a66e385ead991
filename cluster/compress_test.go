package cluster

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/cluster/mux"
)

func blockOfZeros(size int) []byte {
	var spans compression.Spans
	spans.Add(size, 1)
	return compression.Append(nil, make([]byte, size), spans)
}

func frameOf(kind byte, body []byte) []byte {
	var frame bytes.Buffer
	_ = mux.WriteFrame(&frame, kind, append(make([]byte, mux.Headroom), body...))
	return frame.Bytes()
}

func TestCompressedMessagesHaveTheLimitsOfPlainOnes(t *testing.T) {
	for name, decode := range map[string]func(excess int) error{
		"call": func(excess int) error {
			ignore := func(context.Context, string, []byte) ([]byte, error) { return nil, nil }
			_, err := decompressing(ignore)(t.Context(), "n", blockOfZeros(MaxCall+excess))
			return err
		},
		"stream": func(excess int) error {
			d := frameDecoder{frames: bytes.NewReader(frameOf(compressedPart, blockOfZeros(mux.MaxBody+excess)))}
			_, err := d.Read(make([]byte, 1))
			return err
		},
		"entries together": func(excess int) error {
			request := &raft.AppendEntriesRequest{Entries: []*raft.Log{
				{Index: 1, Extensions: blockOfZeros(mux.MaxBody / 2)},
				{Index: 2, Extensions: blockOfZeros(mux.MaxBody/2 + excess)},
			}}
			_, _, err := decodeCommand(encodeAppend(0, request, new(Group).encodeForPeer)[mux.Headroom:], "n")
			return err
		},
	} {
		if at, above := decode(0), decode(1); at != nil || above == nil {
			t.Errorf("%s: at the limit: %v; above it: %v", name, at, above)
		}
	}
}

func TestEntryThatWasCompressedForTheDiskIsSentPlain(t *testing.T) {
	node, groups := mustStart(t, layoutOptions(t, vfs.NewMem()), 1)
	noError(t, node.RequireFormat(2))
	g := groups[0]
	secret := append(number(1), make([]byte, 8000)...)
	_, err := g.Propose(secret).Wait()
	noError(t, err)

	var entry raft.Log
	g.logs.dropTail()
	noError(t, g.logs.GetLog(g.AppliedIndex(), &entry))

	if sent := g.encodeForPeer(nil, &entry); !bytes.Contains(sent, secret) {
		t.Errorf("the entry is sent in %d bytes", len(sent))
	}
}

func FuzzStreamWithoutItsLastFrameFails(f *testing.F) {
	f.Add(byte(compressedPart), blockOfZeros(1000))
	f.Add(byte(compressedPart), blockOfZeros(1000)[:4])
	f.Add(byte(answerOK), []byte("plain"))
	f.Add(byte(exportEnd), []byte("rest"))
	f.Fuzz(func(t *testing.T, kind byte, body []byte) {
		_, err := io.ReadAll(&frameDecoder{frames: bytes.NewReader(frameOf(kind, body))})
		if (err == nil) != (kind == exportEnd) {
			t.Errorf("kind %d: %v", kind, err)
		}
	})
}

func TestEntryOfAlternatingOwnersIsCompressedAsAWholeForTheDisk(t *testing.T) {
	event := make([]byte, 2000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(event[:1000])

	var entry raft.Log
	var spans compression.Spans
	for i := range compression.Owner(20) {
		entry.Data = append(entry.Data, event...)
		spans.Add(len(entry.Data), 1+i%2)
	}
	entry.Extensions = compression.Append(nil, entry.Data, spans)

	if stored := encodeForDisk(nil, &entry); len(stored) > 2*len(event) {
		t.Errorf("%d bytes are stored", len(stored))
	}
}

func TestBlockThatSavesNothingIsDropped(t *testing.T) {
	unowned := func(data []byte) (spans compression.Spans) {
		spans.Add(len(data), compression.NoOwner)
		return spans
	}
	if block := compress(make([]byte, minCompressed), unowned, MaxEntry); block != nil {
		t.Errorf("the block has %d bytes", len(block))
	}
}
