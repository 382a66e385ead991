package partition

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// remote reads a partition at its leader, for a node that has no replica or has just lost it. Each call costs a round
// trip and sees the state at its own time, so code that reads many rows uses a query.
type remote struct {
	p *Partition
}

func (r remote) Get(key []byte) (value []byte, ok bool, err error) {
	response, err := r.request(peer.MethodGet, localReader.serveGet, key)
	if err != nil || len(response) == 0 {
		return nil, false, err
	}
	return response[1:], true, nil
}

func (r remote) Scan(lower, upper []byte, reverse bool, fn func(key, value []byte) bool) error {
	for size := firstScanBytes; ; size = min(4*size, maxScanBytes) {
		response, err := r.request(peer.MethodScan, localReader.serveScan, appendScan(nil, lower, upper, reverse, size))
		if err != nil {
			return err
		}
		rows := codec.NewReader(response)
		more := rows.Byte() != 0
		var last []byte
		for len(rows.Rest()) > 0 {
			key, value := readBytes(&rows), readBytes(&rows)
			if last = key; !rows.Malformed() && !fn(key, value) {
				return nil
			}
		}
		switch {
		case rows.Malformed():
			return errors.New("the rows of another node cannot be decoded: it may run another version")
		case !more:
			return nil
		case reverse:
			upper = last
		default:
			lower = append(slices.Clone(last), 0)
		}
	}
}

func (r remote) request(
	method uint8, here func(localReader, context.Context, []byte) ([]byte, error), request []byte,
) ([]byte, error) {
	ctx, cancel := context.WithTimeout(r.p.ctx, peer.ReadTimeout)
	defer cancel()

	local := func() ([]byte, error) {
		if r.p.group == nil {
			return nil, peer.ErrNoLeader // this node should have a replica, but has not opened it yet
		}
		return here(r.p.localReader(), ctx, request)
	}
	encode := func() []byte { return append([]byte{byte(r.p.Index)}, request...) }
	decode := func(b []byte) ([]byte, error) { return b, nil }
	return peer.AtLeader(ctx, r.p.peers, r.p, local, method, encode, decode)
}

const (
	// The first response to a scan is usually sufficient, because lists have small pages.
	firstScanBytes = 16 << 10
	maxScanBytes   = cluster.MaxCall / 4
)

// appendScan encodes a scan request: reverse (1 byte), the wanted size, then lower and upper, each as its length + 1
// (0: nil) and its bytes.
func appendScan(b, lower, upper []byte, reverse bool, size int) []byte {
	b = binary.AppendUvarint(append(b, codec.Flags(reverse)), uint64(size))
	return appendBytes(appendBytes(b, lower), upper)
}

func appendBytes(b, v []byte) []byte {
	if v == nil {
		return append(b, 0)
	}
	return append(binary.AppendUvarint(b, uint64(len(v))+1), v...)
}

// readBytes reads what appendBytes has written.
func readBytes(r *codec.Reader) []byte {
	n := r.Uint()
	if n == 0 {
		return nil
	}
	return r.Take(int(n - 1))
}

// barrier waits until this replica, which leads, has applied everything that was committed before the call.
func (l localReader) barrier(ctx context.Context) error { return peer.Barrier(ctx, l.p.group) }

// serveGet returns a zero byte and the value, or nothing if the key does not exist.
func (l localReader) serveGet(ctx context.Context, key []byte) ([]byte, error) {
	if err := l.barrier(ctx); err != nil {
		return nil, err
	}

	value, ok, err := l.Get(key)
	if err != nil || !ok {
		return nil, err
	}
	return append([]byte{0}, value...), nil
}

// serveScan returns a byte that is 1 if there are more rows, then rows, each with its key and value and their lengths.
// If there are any rows, it returns at least one.
func (l localReader) serveScan(ctx context.Context, request []byte) ([]byte, error) {
	if err := l.barrier(ctx); err != nil {
		return nil, err
	}

	args := codec.NewReader(request)
	reverse, size := args.Byte() != 0, int(min(args.Uint(), maxScanBytes))
	lower, upper := readBytes(&args), readBytes(&args)
	if args.Malformed() {
		return nil, errors.New("the scan request cannot be decoded")
	}
	response := []byte{0}
	err := l.Scan(lower, upper, reverse, func(key, value []byte) bool {
		if len(response) > 1 && len(response)+len(key)+len(value) > size {
			response[0] = 1
			return false
		}
		response = appendBytes(appendBytes(response, append([]byte{}, key...)), append([]byte{}, value...))
		return true
	})
	return response, err
}
