package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/mux"
	"github.com/omnisales/edgerelay/cluster/sleep"
)

// transport sends a group's raft messages over the node's mesh. In raft's configuration the address of a server is its
// id. The id contains the node, and Node.SetPeers sets the node's address. So a node can get a new address without a
// change to any group's configuration.
type transport struct {
	group            GroupID
	server           raft.ServerID // this server
	mesh             *mux.Mesh
	heartbeat        time.Duration // raft's HeartbeatTimeout; also the timeout of messages without entries
	consume          chan raft.RPC
	heartbeatHandler atomic.Pointer[func(raft.RPC)]
	ctx              context.Context           // ends before raft is shut down
	answering        *sync.WaitGroup           // goroutines that wait for raft's answers
	openElections    atomic.Int32              // vote requests and requests to start an election, without an answer yet
	timeoutNowAt     atomic.Pointer[time.Time] // when raft was last asked to start an election
	spares           *spares
	rivals           rivals
	hooks            transportHooks
}

// transportHooks are callbacks by which a group controls its transport.
type transportHooks struct {
	// muted returns an error while followers must receive nothing, so that they elect another leader.
	muted func() error
	// checkCommand returns an error if a message must not be passed to raft.
	checkCommand func(command any) error
	// checkOutgoing returns an error if a message must not be sent.
	checkOutgoing func(command any) error
	// knownVoter returns a voter of this replica's configuration, preferably this server itself.
	knownVoter func() raft.ServerID
	// isFollower reports whether raft is a follower in the term.
	isFollower func(term uint64) bool
	// leader returns the current leader as far as raft knows, or an empty id.
	leader func() raft.ServerID
	// revokeLease ends the lease before the leadership is transferred.
	revokeLease func()
	// snapshotEnd returns the last entry of the newest snapshot, or zeros while that is not installed.
	snapshotEnd func() (index, term uint64)
	// onAck is called for every successful answer, with the time when the request was sent, and the index up to which
	// both logs are known to be equal. The index is 0 if it is not known.
	onAck func(server raft.ServerID, term uint64, sent time.Time, match uint64)
	// onRefusal is called when a request with entries has failed.
	onRefusal func(server raft.ServerID, err error)
	// encodeEntry encodes an entry for other nodes.
	encodeEntry entryEncoder
	// openSnapshot returns the data for a request to install a snapshot.
	openSnapshot func(request *raft.InstallSnapshotRequest) (*outgoingSnapshot, error)
	// onSnapshotSent is called when the receiver has confirmed a snapshot.
	onSnapshotSent func()
}

// consumeQueue is how many messages may wait for raft, per group.
const consumeQueue = 128

// nodeOf returns the node that a server id belongs to.
func nodeOf(server raft.ServerID) string {
	node, _, _ := strings.Cut(string(server), "/")
	return node
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.consume }

// LocalAddr implements raft.Transport.
func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.server) }

// EncodePeer implements raft.Transport.
func (*transport) EncodePeer(id raft.ServerID, _ raft.ServerAddress) []byte { return []byte(id) }

// DecodePeer implements raft.Transport.
func (*transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(fn func(raft.RPC)) { t.heartbeatHandler.Store(&fn) }

// appendTimeout is the timeout of messages with entries, which have to wait for the follower's disk.
func (t *transport) appendTimeout() time.Duration { return 5 * t.heartbeat }

// call sends a message with priority and waits for the answer.
func (t *transport) call(to raft.ServerID, command, answer any) error {
	if err := t.hooks.checkOutgoing(command); err != nil {
		return err
	}

	body, err := t.mesh.Call(t.ctx, nodeOf(to), string(to), kindRaft, encodeCommand(t.group, command), true, t.heartbeat)
	if err != nil {
		return err
	}
	return decodeAnswer(body, answer)
}

var errElectionTooLate = errors.New("the leader that handed over may count on its lease again")

// RequestVote implements raft.Transport. In a leadership transfer the chosen successor gets votes although there is a
// leader. That leader has revoked its lease only for a limited time, so the votes are requested soon after TimeoutNow
// or not at all.
func (t *transport) RequestVote(id raft.ServerID, _ raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if requested := t.timeoutNowAt.Load(); args.LeadershipTransfer && (requested == nil || time.Since(*requested) > t.heartbeat) {
		return errElectionTooLate
	}
	return t.call(id, args, resp)
}

// TimeoutNow implements raft.Transport. It asks another server to start an election.
func (t *transport) TimeoutNow(id raft.ServerID, _ raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	t.hooks.revokeLease()
	return t.call(id, args, resp)
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if err := t.hooks.muted(); err != nil {
		return err
	}
	if isHeartbeat(args) {
		t.waitHeartbeatTick()
		if err := t.hooks.muted(); err != nil { // it may have changed during the wait
			return err
		}
		sent := time.Now()
		if err := t.call(id, args, resp); err != nil {
			return err
		}
		t.recordAppend(id, args, resp, sent)
		return nil
	}
	if err := t.waitConnected(id); err != nil {
		return err
	}
	if removesReceiver(args, id) {
		return errReceiverRemoved
	}

	// The answer to a backlog may take minutes, and raft's shutdown waits for this call.
	f := t.send(t.ctx, id, args, &raft.AppendEntriesResponse{})
	select {
	case <-f.ready:
		*resp = *f.resp
		return f.err
	case <-t.ctx.Done():
		return errStopped
	}
}

// waitHeartbeatTick waits until the next common tick for the heartbeats of all groups. There are five ticks per
// heartbeat timeout. Common ticks let heartbeats share packets and wake idle nodes less often.
//
// Raft has a new heartbeat ready one tenth to one fifth of the timeout after the last answer. A heartbeat that has just
// missed a tick is sent halfway to the next one, because on a busy machine the lease can tolerate a gap of three tenths
// of the timeout at most.
func (t *transport) waitHeartbeatTick() {
	moments := t.heartbeat / 5
	wait := mux.UntilAlignedTick(moments)
	if wait > moments*3/4 {
		wait -= moments / 2
	}
	sleep.For(t.ctx, wait)
}

// AlignedTick returns a channel that fires at the next multiple of a period: see mux.UntilAlignedTick.
func AlignedTick(every time.Duration) <-chan time.Time {
	return time.After(mux.UntilAlignedTick(every))
}

// WaitAlignedTick waits for an AlignedTick. It reports false if ctx ends first.
func WaitAlignedTick(ctx context.Context, every time.Duration) bool {
	select {
	case <-AlignedTick(every):
		return true
	case <-ctx.Done():
		return false
	}
}

// waitConnected waits until the server's node is connected. Each failed message doubles raft's pause before the next
// one, up to 10 s. A server that reconnects meanwhile would receive no entries until the pause is over, and would not
// start an election, because heartbeats do arrive. A message that is delayed here until the leadership is lost does no
// harm: the receiver refuses it.
func (t *transport) waitConnected(id raft.ServerID) error {
	return t.mesh.WaitConnected(t.ctx, nodeOf(id))
}

var errReceiverRemoved = errors.New("the server is to go")

// removesReceiver reports whether a request contains this leader's uncommitted removal of the receiving server. Such a
// request is not sent. Raft lets no server start an election that is not a member by its own log. If the leader died
// and only the removed server had the entry, no other server could win against its longer log.
func removesReceiver(a *raft.AppendEntriesRequest, server raft.ServerID) bool {
	return slices.ContainsFunc(a.Entries, func(e *raft.Log) bool {
		return e.Type == raft.LogConfiguration && e.Term == a.Term && e.Index > a.LeaderCommitIndex &&
			!slices.ContainsFunc(raft.DecodeConfiguration(e.Data).Servers, func(s raft.Server) bool { return s.ID == server })
	})
}

// isHeartbeat recognizes heartbeats: only they have none of these fields.
func isHeartbeat(a *raft.AppendEntriesRequest) bool {
	return len(a.Entries) == 0 && a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && a.LeaderCommitIndex == 0
}

func (t *transport) recordAppend(to raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, sent time.Time) {
	if resp.Success {
		match := args.PrevLogEntry
		if n := len(args.Entries); n > 0 {
			match = args.Entries[n-1].Index
		}
		t.hooks.onAck(to, args.Term, sent, match)
	}
}

const (
	maxAppendEntries = 64 // of one request
	// maxAppendFrame limits the size of the entries in one frame. Raft limits only their number, and a large frame
	// delays everything behind it.
	maxAppendFrame = 512 << 10
)

// isBacklog reports whether a request is for a replica that is catching up: its entries were committed without that
// replica, and they are large or many more follow.
func isBacklog(a *raft.AppendEntriesRequest) bool {
	last := a.PrevLogEntry + uint64(len(a.Entries))
	if len(a.Entries) == 0 || last > a.LeaderCommitIndex {
		return false
	}
	return a.LeaderCommitIndex-last >= maxAppendEntries || entryBytes(a.Entries) >= maxAppendFrame
}

// send sends an append request, in several parts if it is large. The parts are handled in order. The result is the
// answer to the last part, or to the first one that failed.
func (t *transport) send(ctx context.Context, to raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) *appendFuture {
	f := &appendFuture{start: time.Now(), args: args, resp: resp, ready: make(chan struct{})}
	if err := t.hooks.checkOutgoing(args); err != nil {
		f.partsLeft.Store(1)
		f.finishPart(&raft.AppendEntriesResponse{}, err)
		return f
	}

	encode := t.hooks.encodeEntry
	backlog := isBacklog(args)
	parts := splitAppend(args)
	f.partsLeft.Store(int32(len(parts)))
	for i := range parts {
		part := &parts[i]
		frame := encodeAppend(t.group, part, encode)
		done := func(answer []byte, err error) {
			var r raft.AppendEntriesResponse
			if err == nil {
				err = decodeAnswer(answer, &r)
			}
			if err == nil {
				t.recordAppend(to, part, &r, f.start)
			} else {
				t.hooks.onRefusal(to, err)
			}
			f.finishPart(&r, err)
		}

		if backlog {
			t.mesh.SendBacklog(ctx, nodeOf(to), string(to), kindRaft, frame, done)
		} else {
			t.mesh.Send(ctx, nodeOf(to), string(to), kindRaft, frame, false, t.appendTimeout(), done)
		}
	}
	return f
}

func splitAppend(args *raft.AppendEntriesRequest) (parts []raft.AppendEntriesRequest) {
	rest := *args
	for {
		n, size := 0, 0
		for n < len(rest.Entries) && (n == 0 || size+len(rest.Entries[n].Data) <= maxAppendFrame) {
			size += len(rest.Entries[n].Data)
			n++
		}
		part := rest
		part.Entries = rest.Entries[:n]
		parts = append(parts, part)
		if n == len(rest.Entries) {
			return parts
		}
		last := rest.Entries[n-1]
		rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = last.Index, last.Term, rest.Entries[n:]
	}
}

// receive passes a message to raft. It is called in the order of arrival and does not block.
func (t *transport) receive(command any, answer func(frame []byte, err error)) {
	if err := t.hooks.checkCommand(command); err != nil {
		answer(nil, err)
		return
	}
	if request, ok := command.(*raft.RequestPreVoteRequest); ok {
		t.rivals.note(request)
	}
	t.allowCandidate(command)
	switch a, ok := command.(*raft.AppendEntriesRequest); {
	case !ok:
	case !isHeartbeat(a):
		trimCovered(a, t.hooks.snapshotEnd)
	case t.followsIdly(a.Term) && t.handleHeartbeatFast(a, answer):
		return
	}
	election := false
	switch command.(type) {
	case *raft.TimeoutNowRequest:
		now := time.Now()
		t.timeoutNowAt.Store(&now)
		election = true
	case *raft.RequestVoteRequest:
		election = true
	}
	if election {
		t.openElections.Add(1)
	}
	answered := func(frame []byte, err error) {
		if election {
			t.openElections.Add(-1)
		}
		answer(frame, err)
	}
	responses := make(chan raft.RPCResponse, 1)
	select {
	case t.consume <- raft.RPC{Command: command, RespChan: responses}:
		t.answering.Go(func() {
			select {
			case r := <-responses:
				reply(r, answered)
			case <-t.ctx.Done():
				answered(nil, errStopped)
			}
		})
	default:
		answered(nil, fmt.Errorf("%w: too many messages wait for group %d", mux.ErrNotSent, t.group))
	}
}

// followsIdly reports whether raft is a follower in the term and no election is in progress. Only then may a heartbeat
// be handled outside raft's main goroutine.
//
// If a server was just asked to start an election, a heartbeat must not make it a follower in the middle of that: it
// could start the election at any later time, without asking for pre-votes. And while it stores its vote for another
// candidate, the old leader must not get an answer that extends its lease.
func (t *transport) followsIdly(term uint64) bool {
	return t.openElections.Load() == 0 && t.hooks.isFollower(term)
}

// handleHeartbeatFast lets raft handle a heartbeat outside its main goroutine, which may be waiting for the disk, and
// reports whether that was sufficient. If an election started at that moment, raft handles the heartbeat a second time,
// in order.
func (t *transport) handleHeartbeatFast(a *raft.AppendEntriesRequest, answer func(frame []byte, err error)) bool {
	handle := t.heartbeatHandler.Load()
	if handle == nil {
		return false
	}
	responses := make(chan raft.RPCResponse, 1)
	(*handle)(raft.RPC{Command: a, RespChan: responses})
	select {
	case r := <-responses:
		if !t.followsIdly(a.Term) {
			return false
		}
		reply(r, answer)
	default: // raft is shutting down
		answer(nil, errStopped)
	}
	return true
}

// allowCandidate makes raft judge a candidate only by its log. Raft refuses candidates that are not voters in its
// newest configuration, but that may be older than the candidate's. So a group whose leader died during a change of
// members might never elect another. According to section 6 of the raft paper, servers vote for candidates that they do
// not know.
func (t *transport) allowCandidate(command any) {
	switch c := command.(type) {
	case *raft.RequestVoteRequest:
		c.ID = nil
	case *raft.RequestPreVoteRequest: // a pre-vote request must have an id
		c.ID = []byte(t.hooks.knownVoter())
	}
}

// trimCovered removes entries from a request that the newest snapshot already covers. If answers were lost, a leader
// sends such entries again. This replica no longer has them in its log to compare, so raft would refuse the request
// every time. Removing them is safe, because they are committed and therefore equal in every leader's log. The commit
// index is limited to the entries of the request, because only those are known to equal the leader's.
func trimCovered(a *raft.AppendEntriesRequest, base func() (index, term uint64)) {
	index, term := base()
	if a.PrevLogEntry >= index {
		return
	}
	n := min(index-a.PrevLogEntry, uint64(len(a.Entries)))
	if n > 0 && a.Entries[n-1].Index == index && a.Entries[n-1].Term != term {
		return // the leader has lost committed entries: raft refuses the request
	}
	a.Entries = a.Entries[n:]
	a.PrevLogEntry, a.PrevLogTerm = index, term
	a.LeaderCommitIndex = min(a.LeaderCommitIndex, index+uint64(len(a.Entries)))
}

var errStopped = errors.New("the group is stopped")

func reply(r raft.RPCResponse, answer func(frame []byte, err error)) {
	if r.Error != nil {
		answer(nil, r.Error)
		return
	}
	answer(encodeAnswer(r.Response), nil)
}

// startElection makes raft start an election immediately.
func (t *transport) startElection() {
	h := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(t.server), Addr: []byte(t.server)}
	t.consume <- raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: h}, RespChan: make(chan raft.RPCResponse, 1)}
}
