package peer

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A long call changes nothing, may take many seconds, and has an answer of any size. It consists of short calls: the
// first starts the work, and the others fetch the answer in pieces. So slow work takes none of the node's few slots for
// calls, raft's messages don't wait behind a large answer, and the caller soon notices a frozen node.
//
// Each piece begins with the id under which the rest can be fetched, or with 0. It has no data while the work goes on.

const (
	pieceBytes  = cluster.MaxCall / 2
	longIDBytes = 8
	// The first call waits up to firstWait for the work, unless maxWaiting other calls are doing so.
	firstWait  = 100 * time.Millisecond
	maxWaiting = 64
)

// longCalls has the long calls that this node serves.
type longCalls struct {
	byID     sync.Map // of *longCall
	waiting  atomic.Int32
	starting sync.Mutex // no work starts after WaitLongCalls has held it
	working  sync.WaitGroup
}

type longCall struct {
	id      string
	abandon *time.Timer   // ends the call if its caller stops fetching
	done    chan struct{} // closed when rest and err are set
	rest    []byte
	err     error
}

// HandleLong registers the handler of a method for CallLong.
func (t *Transport) HandleLong(method uint8, do func(ctx context.Context, request []byte) ([]byte, error)) {
	t.Handle(MethodNextPiece, func(_ context.Context, _ string, id []byte) ([]byte, error) {
		call, ok := t.long.byID.LoadAndDelete(string(id))
		if !ok {
			return nil, ErrNoLeader
		}
		return t.long.nextPiece(call.(*longCall))
	})

	t.Handle(method, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		request = bytes.Clone(request)
		call := t.long.start(t.ctx, func(ctx context.Context) ([]byte, error) { return do(ctx, request) })
		if call == nil {
			return nil, ErrNoLeader
		}

		defer t.long.waiting.Add(-1)
		if t.long.waiting.Add(1) <= maxWaiting {
			select {
			case <-call.done:
			case <-time.After(firstWait):
			}
		}
		return t.long.nextPiece(call)
	})
}

// start starts the work of a call. It returns nil if ctx has ended.
func (l *longCalls) start(ctx context.Context, work func(context.Context) ([]byte, error)) *longCall {
	l.starting.Lock()
	defer l.starting.Unlock()
	if ctx.Err() != nil {
		return nil
	}

	ctx, cancel := context.WithCancel(ctx)
	call := &longCall{id: string(binary.BigEndian.AppendUint64(nil, rand.Uint64()|1)), done: make(chan struct{})}
	call.abandon = time.AfterFunc(ReadTimeout, func() {
		l.byID.Delete(call.id)
		cancel()
	})
	l.working.Go(func() {
		defer cancel()
		call.rest, call.err = work(ctx)
		close(call.done)
	})
	return call
}

// nextPiece returns the next piece of a call's answer, and keeps the call if more follows.
func (l *longCalls) nextPiece(call *longCall) ([]byte, error) {
	piece := []byte(call.id)
	select {
	case <-call.done:
		if len(call.rest) <= pieceBytes {
			call.abandon.Stop()
			clear(piece)
			return append(piece, call.rest...), call.err
		}
		piece = append(piece, call.rest[:pieceBytes]...)
		call.rest = call.rest[pieceBytes:]
	default:
	}

	l.byID.Store(call.id, call)
	call.abandon.Reset(ReadTimeout)
	return piece, nil
}

// WaitLongCalls waits until the work of all long calls has ended. The node's context must have ended.
func (t *Transport) WaitLongCalls() {
	t.long.starting.Lock()
	t.long.byID.Clear()
	t.long.starting.Unlock()
	t.long.working.Wait()
}

// CallLong makes a long call. It gives up if the other node is silent for the given time.
func (t *Transport) CallLong(
	ctx context.Context, to string, method uint8, request []byte, silence time.Duration,
) (answer []byte, _ error) {
	for began := time.Now(); ; {
		short, cancel := context.WithTimeout(ctx, silence)
		piece, err := t.Call(short, to, method, request)
		cancel()
		if err != nil {
			return nil, err
		}
		if len(piece) < longIDBytes {
			return nil, ErrNoLeader
		}

		answer = append(answer, piece[longIDBytes:]...)
		if binary.BigEndian.Uint64(piece) == 0 {
			return answer, nil
		}
		method = MethodNextPiece
		request = piece[:longIDBytes]

		if len(answer) == 0 {
			select {
			case <-time.After(min(time.Millisecond+time.Since(began)/4, LeaderWait/4)):
			case <-ctx.Done():
			case <-t.ctx.Done():
				return nil, ErrNoLeader
			}
		}
	}
}
