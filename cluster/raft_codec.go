package cluster

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// Encoding of raft's messages: group (4 bytes, big endian), kind (1 byte), then numbers as varints, and byte strings
// with their length before them. Entries are encoded as in the log, with their checksum. Raft's message header is not
// sent, because the connection identifies the sender.
const (
	rpcAppend byte = iota + 1
	rpcVote
	rpcPreVote
	rpcTimeoutNow
	rpcSnapshot
)

var errMessage = errors.New("a message of raft is malformed")

func newMessage(g GroupID, kind byte, size int) []byte {
	b := make([]byte, mux.Headroom, mux.Headroom+size+64)
	return append(binary.BigEndian.AppendUint32(b, uint32(g)), kind)
}

// endMessage returns an error if a message was malformed.
func endMessage(r *codec.Reader) error {
	if r.End() != nil {
		return errMessage
	}
	return nil
}

// encodeCommand encodes a request of raft.
func encodeCommand(g GroupID, command any) []byte {
	switch c := command.(type) {
	case *raft.AppendEntriesRequest:
		return encodeAppend(g, c, encodeEntry)
	case *raft.RequestVoteRequest:
		b := codec.AppendUints(newMessage(g, rpcVote, 32), c.Term, c.LastLogIndex, c.LastLogTerm)
		return append(b, codec.Flags(c.LeadershipTransfer))
	case *raft.RequestPreVoteRequest:
		return codec.AppendUints(newMessage(g, rpcPreVote, 32), c.Term, c.LastLogIndex, c.LastLogTerm)
	case *raft.InstallSnapshotRequest:
		b := newMessage(g, rpcSnapshot, 64+len(c.Configuration))
		b = codec.AppendUints(b, c.Term, c.LastLogIndex, c.LastLogTerm, c.ConfigurationIndex, uint64(c.Size))
		return codec.AppendBytes(b, c.Configuration)
	}
	return newMessage(g, rpcTimeoutNow, 0)
}

func encodeAppend(g GroupID, c *raft.AppendEntriesRequest, encode entryEncoder) []byte {
	b := newMessage(g, rpcAppend, 32+entryBytes(c.Entries))
	b = codec.AppendUints(b, c.Term, c.LeaderCommitIndex, c.PrevLogEntry, c.PrevLogTerm, uint64(len(c.Entries)))

	entry := entryBuffers.Get().(*[]byte)
	defer entryBuffers.Put(entry)
	for _, l := range c.Entries {
		*entry = encode((*entry)[:0], l)
		b = codec.AppendBytes(b, *entry)
	}
	return b
}

// entryBytes estimates the size of encoded entries.
func entryBytes(entries []*raft.Log) (n int) {
	for _, l := range entries {
		n += cmp.Or(len(l.Extensions), len(l.Data)) + 40
	}
	return n
}

// decodeCommand decodes a request of raft that the server from has sent.
func decodeCommand(body []byte, from raft.ServerID) (g GroupID, command any, err error) {
	if len(body) < 5 {
		return 0, nil, errMessage
	}
	g = GroupID(binary.BigEndian.Uint32(body))
	h := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(from)}
	f := codec.NewReader(body[5:])
	switch body[4] {
	case rpcAppend:
		c := &raft.AppendEntriesRequest{RPCHeader: h, Term: f.Uint(), LeaderCommitIndex: f.Uint(), PrevLogEntry: f.Uint(), PrevLogTerm: f.Uint()}
		err = decodeEntries(c, &f)
		command = c
	case rpcVote:
		command = &raft.RequestVoteRequest{RPCHeader: h, Term: f.Uint(), LastLogIndex: f.Uint(), LastLogTerm: f.Uint(), LeadershipTransfer: f.Uint() != 0}
	case rpcPreVote:
		command = &raft.RequestPreVoteRequest{RPCHeader: h, Term: f.Uint(), LastLogIndex: f.Uint(), LastLogTerm: f.Uint()}
	case rpcTimeoutNow:
		command = &raft.TimeoutNowRequest{RPCHeader: h}
	case rpcSnapshot:
		command = &raft.InstallSnapshotRequest{RPCHeader: h, SnapshotVersion: 1, Term: f.Uint(), LastLogIndex: f.Uint(), LastLogTerm: f.Uint(),
			ConfigurationIndex: f.Uint(), Size: int64(f.Uint()), Configuration: f.Bytes()}
	default:
		return 0, nil, fmt.Errorf("a message of raft has the unknown kind %d: upgrade this node", body[4])
	}
	return g, command, errors.Join(err, endMessage(&f))
}

func decodeEntries(c *raft.AppendEntriesRequest, f *codec.Reader) error {
	c.Entries = make([]*raft.Log, f.Count())
	size := 0
	for i := range c.Entries {
		c.Entries[i] = &raft.Log{}
		if err := decodeEntry(c.PrevLogEntry+1+uint64(i), f.Bytes(), c.Entries[i]); err != nil {
			return err
		}

		// A sender splits requests by their plain size, so the entries would also fit in a frame without compression.
		size += len(c.Entries[i].Data)
		if size > mux.MaxBody {
			return errMessage
		}
	}
	return nil
}

// encodeAnswer encodes raft's answer to a request.
func encodeAnswer(answer any) []byte {
	b := make([]byte, mux.Headroom, mux.Headroom+32)
	switch a := answer.(type) {
	case *raft.AppendEntriesResponse:
		return append(codec.AppendUints(b, a.Term, a.LastLog), codec.Flags(a.Success), codec.Flags(a.NoRetryBackoff))
	case *raft.RequestVoteResponse:
		return append(binary.AppendUvarint(b, a.Term), codec.Flags(a.Granted))
	case *raft.RequestPreVoteResponse:
		return append(binary.AppendUvarint(b, a.Term), codec.Flags(a.Granted))
	case *raft.InstallSnapshotResponse:
		return append(binary.AppendUvarint(b, a.Term), codec.Flags(a.Success))
	}
	return b
}

// decodeAnswer decodes an answer into the struct that raft passed with the request.
func decodeAnswer(body []byte, answer any) error {
	f := codec.NewReader(body)
	switch a := answer.(type) {
	case *raft.AppendEntriesResponse:
		a.Term, a.LastLog, a.Success, a.NoRetryBackoff = f.Uint(), f.Uint(), f.Uint() != 0, f.Uint() != 0
	case *raft.RequestVoteResponse:
		a.Term, a.Granted = f.Uint(), f.Uint() != 0
	case *raft.RequestPreVoteResponse:
		a.Term, a.Granted = f.Uint(), f.Uint() != 0
	case *raft.InstallSnapshotResponse:
		a.Term, a.Success = f.Uint(), f.Uint() != 0
	}
	return endMessage(&f)
}
