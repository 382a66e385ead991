package partition

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Nodes before format 10 run no queries. During a rolling upgrade, they and this node read each other key by key.

// answerByKeys runs a query on this node with the rows of the leader, or else of any replica. It returns nil if none
// answers.
func (p *Partition) answerByKeys(ctx context.Context, q question) *answer {
	for _, node := range append([]string{""}, p.Placement().Replicas...) {
		reader := remote{p, node}
		if closed, err := partitionstate.LoadClosed(reader); err == nil {
			return p.answerFrom(ctx, q, reader, answer{stale: node != "", closed: closed != nil})
		}
		if node == "" {
			p.ForgetLeader() // it may be frozen
		}
	}
	return nil
}

// remote reads a partition on another node. As with any reader, each call sees the state at its own time.
type remote struct {
	p    *Partition
	node string // "": the leader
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

func (r remote) request(method uint8, here func(localReader, context.Context, []byte) ([]byte, error), request []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(r.p.ctx, peer.ReadTimeout)
	defer cancel()
	if r.node != "" {
		return r.p.peers.Call(ctx, r.node, peer.MethodReadLocal, append([]byte{byte(r.p.Index), method}, request...))
	}
	return peer.AtLeader(ctx, r.p.peers, r.p, func() ([]byte, error) {
		if r.p.group == nil {
			return nil, peer.ErrNoLeader // this node should have a replica, but has not opened it yet
		}
		return here(r.p.localReader(), ctx, request)
	},
		method, func() []byte { return append([]byte{byte(r.p.Index)}, request...) }, func(b []byte) ([]byte, error) { return b, nil })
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

// serveLocalRead answers peer.MethodGet or peer.MethodScan from the local replica without a barrier, also if it does
// not lead.
func (l localReader) serveLocalRead(request []byte) ([]byte, error) {
	switch {
	case len(request) == 0 || !l.p.IsLocal():
		return nil, peer.ErrNoLeader
	case request[0] == peer.MethodScan:
		return l.scan(request[1:])
	}
	return l.get(request[1:])
}

// barrier waits until this replica, which leads, has applied everything that was committed before the call.
func (l localReader) barrier(ctx context.Context) error { return peer.Barrier(ctx, l.p.group) }

func (l localReader) serveGet(ctx context.Context, key []byte) ([]byte, error) {
	if err := l.barrier(ctx); err != nil {
		return nil, err
	}
	return l.get(key)
}

// get returns a zero byte and the value, or nothing if the key does not exist.
func (l localReader) get(key []byte) ([]byte, error) {
	value, ok, err := l.Get(key)
	if err != nil || !ok {
		return nil, err
	}
	return append([]byte{0}, value...), nil
}

func (l localReader) serveScan(ctx context.Context, request []byte) ([]byte, error) {
	if err := l.barrier(ctx); err != nil {
		return nil, err
	}
	return l.scan(request)
}

// scan returns a byte that is 1 if there are more rows, then rows, each with its key and value and their lengths. If
// there are any rows, it returns at least one.
func (l localReader) scan(request []byte) ([]byte, error) {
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

// textRequest asks another node for partitionstate.Matches.
type textRequest struct {
	Search partitionstate.Search
	Before uint64
	Stale  bool // the node need not lead the partition
}

// Find implements partitionstate.Finder. A node of the previous release doesn't know the method. Then, and if the node
// can't be reached, it returns nil: the caller reads the data itself, and waits for a new leader if necessary.
func (r remote) Find(q *partitionstate.Search, before uint64) (*partitionstate.Matches, error) {
	if q.Reference != nil && !r.p.meta.FormatActive(state.Format10) { // an older node would find fewer events
		return nil, nil
	}

	node := r.node
	if node == "" {
		var ok bool
		if node, ok = r.p.Leader(); !ok || node == r.p.peers.Self() {
			return nil, nil
		}
	}
	part := *q
	part.Budget = min(part.Budget, remoteBudget)
	ctx, cancel := context.WithTimeout(r.p.ctx, peer.ReadTimeout)
	defer cancel()

	method := peer.MethodFindText
	if q.Reference != nil {
		method = peer.MethodFindReference
	}
	response, err := r.p.peers.Call(ctx, node, method, r.p.encodeRequest(textRequest{part, before, r.node != ""}))
	if err != nil {
		return nil, nil
	}
	return peer.ReadJSON[partitionstate.Matches](response)
}

func (l localReader) serveFind(ctx context.Context, request []byte) ([]byte, error) {
	args, err := peer.ReadJSON[textRequest](request)
	if err != nil {
		return nil, err
	}
	if args.Stale {
		if !l.p.IsLocal() {
			return nil, peer.ErrNoLeader
		}
	} else if err := l.barrier(ctx); err != nil {
		return nil, err
	}
	return peer.JSON(l.Find(&args.Search, args.Before))
}

// partitionCounts has the numbers of deliveries of a partition by webhook. Nodes before format 10 exchange it as JSON.
type partitionCounts struct {
	Partition int // Identity.Index
	Webhooks  map[uint32]relay.DeliveryCounts
	FailedAt  map[uint32]int64 `json:",omitempty"` // when a delivery of a webhook last failed, in unix ms
	// Streaks and SucceededAt come from Counts.Streaks.
	Streaks     map[uint32]relay.Streaks `json:",omitempty"`
	SucceededAt map[uint32]int64         `json:",omitempty"`
}

// countsOfLeader returns the counts that the partition's leader has reported, or none.
func (p *Partition) countsOfLeader() partitionCounts {
	for _, node := range p.partitions.olderCounts.Get() {
		for _, counts := range *node {
			if counts.Partition == p.Index {
				return counts
			}
		}
	}
	return partitionCounts{}
}

// serveDeliveryCounts returns the numbers of deliveries of all partitions that this node leads.
func (p *Partitions) serveDeliveryCounts(context.Context, string, []byte) ([]byte, error) {
	led := []*partitionCounts{}
	for _, partition := range p.Started() {
		if partition.Leads() {
			counts := &partitionCounts{
				Partition: partition.Index,
				Webhooks:  partition.Counts.Of(relay.AllWebhooks),
				FailedAt:  partition.Counts.LastFailures(relay.AllWebhooks),
			}
			counts.Streaks, counts.SucceededAt = partition.Counts.Streaks(relay.AllWebhooks)
			led = append(led, counts)
		}
	}
	return peer.JSON(led, nil)
}
