package partition

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// eraseTimeout is how long Erase waits for the disks. A purge takes a fraction of a second, but several seconds behind
// others or on a slow disk.
const eraseTimeout = 30 * time.Second

// Erase deletes the data of an event and the logged details of its attempts. When it returns without an error, no file
// of any replica contains them. A node whose replica was removed earlier may still have them until Pebble rewrites the
// tables that the replica shared with other groups. A repeated call is safe, and waits for whatever an earlier one did
// not finish.
func (e *Events) Erase(ctx context.Context, partition int, sequence uint64) error {
	p := e.partitions.At(partition)
	if p == nil {
		return relay.NotFound("no such event; it is past its retention")
	}
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	_, err := peer.AtLeader(ctx, e.peers, p, func() (struct{}, error) { return struct{}{}, p.erase(ctx, sequence) },
		peer.MethodErase, func() []byte { return p.encodeRequest(eraseRequest{sequence}) }, peer.NoResult)
	return err
}

type eraseRequest struct {
	Sequence uint64 `json:"sequence"`
}

// purgeRequest lists the key ranges to purge once a log entry is applied. Without any, it only waits for the entry.
type purgeRequest struct {
	Applied uint64             `json:"applied"`
	Spans   []cluster.KeyRange `json:"spans"`
	Pending []uint64           `json:"pending,omitempty"` // partitionstate.PendingPurges, whose spans are added
}

// erase deletes the data on this node, which must lead, and makes every replica purge it from disk.
func (p *Partition) erase(ctx context.Context, sequence uint64) error {
	if !p.Leads() {
		return peer.ErrNoLeader
	}

	command := partitionstate.Erase{
		Stamp: p.stamp(), Sequence: sequence, MailReplies: true, ReplayedFailures: true, KeepRequestVersion: true,
	}
	result, err := p.Propose(ctx, command.Encode())
	if err != nil {
		return err
	}
	if result.Erased == nil {
		return relay.NotFound("no such event; it is past its retention")
	}
	p.outcomes.wait()
	request := purgeRequest{Applied: p.group.AppliedIndex(), Spans: keyRanges(result.Erased.Spans)}
	if !p.purgeAll(ctx, &request) {
		return relay.TryAgain(5,
			"the event's data is erased, but may still be on the disk of a node; send the DELETE again to wait until it is gone")
	}
	return nil
}

func keyRanges(erased [][2][]byte) (ranges []cluster.KeyRange) {
	for _, span := range partitionstate.WithPacks(erased) {
		ranges = append(ranges, cluster.KeyRange(span))
	}
	return ranges
}

// purgeAll sends a request to all replicas, and reports whether all of them have purged.
func (p *Partition) purgeAll(ctx context.Context, request *purgeRequest) bool {
	nodes := metadata.NodesOf(p.group)
	errs := make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			if node == p.peers.Self() {
				errs[i] = p.purge(ctx, request)
			} else {
				_, errs[i] = p.peers.Call(ctx, node, peer.MethodPurge, p.encodeRequest(request))
			}
		})
	}
	wg.Wait()
	for i, err := range errs {
		if errors.Is(err, peer.ErrNoLeader) { // a purge needs no leader, so Call's text would mislead
			err = errors.New("the node is not reachable or has not opened the partition")
		}
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			p.opt.Logger.Error("erased data may remain on a disk until the next purge",
				"partition", p.ID, "peer", nodes[i], "error", err)
		}
	}
	return errors.Join(errs...) == nil
}

func (p *Partition) purge(ctx context.Context, request *purgeRequest) error {
	if err := p.group.WaitApplied(ctx, request.Applied); err != nil {
		return err
	}

	pending, err := partitionstate.SpansToPurge(p.localReader(), request.Pending)
	if err != nil || len(pending)+len(request.Spans) == 0 {
		return err
	}
	return p.group.SecureDelete(ctx, append(keyRanges(pending), request.Spans...))
}

// wait waits until entries of outcomes that are being built are applied. Then the attempt details in them are
// deleted from the state and can be removed from the log.
func (o *outcomes) wait() {
	o.building.Lock()
	defer o.building.Unlock()
}

// recentErasures remembers the events that were erased recently. The details of attempts that were in flight at that
// time must not be written to the log at all.
type recentErasures struct {
	mu                sync.Mutex
	current, previous map[uint64]bool
	since             time.Time // when current was started
}

// maxAttemptDuration is an upper bound for the duration of an attempt, much longer than the longest timeout.
const maxAttemptDuration = 10 * time.Minute

func (e *recentErasures) add(sequence uint64, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current == nil || now.Sub(e.since) > maxAttemptDuration {
		e.previous, e.current, e.since = e.current, map[uint64]bool{}, now
	}
	e.current[sequence] = true
}

// strip removes all that may quote erased events from outcomes: details, proofs, responses, and parts of errors.
func (e *recentErasures) strip(outcomes []*relay.Outcome) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.current)+len(e.previous) == 0 {
		return
	}

	erased := func(sequence uint64) bool { return e.current[sequence] || e.previous[sequence] }
	var clean *relay.ResponseStart // the last response without an erased event; all events of a batch share one
	for _, o := range outcomes {
		switch response := o.Proof.Response; {
		case !o.Test && erased(o.Sequence):
			o.Details = nil
			o.Response = nil
			o.Proof = relay.Proof{}
			o.Error = relay.WithoutQuotes(o.Error)
		case response == nil, response == clean:
		case slices.ContainsFunc(response.Batch, erased):
			o.Proof.Response = nil
		default:
			clean = response
		}
	}
}
