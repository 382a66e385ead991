package peer

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"github.com/omnisales/edgerelay/cluster"
)

// A long call changes nothing, may take many seconds, and has an answer of any size. The answer travels in pieces, so
// that raft's messages on the same connection don't wait for it. Each piece begins with the id of the rest, or with 0.

const (
	pieceBytes  = cluster.MaxCall / 2
	restIDBytes = 8
	// pingEvery is how often the caller checks that the other node still runs.
	pingEvery = 250 * time.Millisecond
)

// HandleLong registers the handler of a method for CallLong.
func (t *Transport) HandleLong(method uint8, do func(ctx context.Context, request []byte) ([]byte, error)) {
	t.Handle(MethodPing, func(context.Context, string, []byte) ([]byte, error) { return nil, nil })
	t.Handle(MethodRest, func(_ context.Context, _ string, id []byte) ([]byte, error) {
		rest, ok := t.rests.LoadAndDelete(string(id))
		if !ok {
			return nil, ErrNoLeader
		}
		return t.firstPiece(rest.([]byte)), nil
	})
	t.Handle(method, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		answer, err := do(ctx, request)
		return t.firstPiece(answer), err
	})
}

// firstPiece returns the first piece of an answer, and keeps the rest for a while.
func (t *Transport) firstPiece(answer []byte) []byte {
	piece := make([]byte, restIDBytes)
	if len(answer) <= pieceBytes {
		return append(piece, answer...)
	}

	binary.BigEndian.PutUint64(piece, rand.Uint64()|1)
	id := string(piece)
	t.rests.Store(id, answer[pieceBytes:])
	time.AfterFunc(ReadTimeout, func() { t.rests.Delete(id) })
	return append(piece, answer[:pieceBytes]...)
}

// CallLong makes a long call. It gives up if the other node leaves a ping unanswered for pingTimeout.
func (t *Transport) CallLong(
	ctx context.Context, to string, method uint8, request []byte, pingTimeout time.Duration,
) (answer []byte, _ error) {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	watch := time.AfterFunc(pingEvery, func() {
		t.pingUntilSilent(ctx, to, pingTimeout)
		giveUp()
	})
	defer watch.Stop()

	for {
		piece, err := t.Call(ctx, to, method, request)
		if err != nil {
			return nil, err
		}
		if len(piece) < restIDBytes {
			return nil, ErrNoLeader
		}

		answer = append(answer, piece[restIDBytes:]...)
		if binary.BigEndian.Uint64(piece) == 0 {
			return answer, nil
		}
		method = MethodRest
		request = piece[:restIDBytes]
	}
}

// pingUntilSilent returns when a ping fails or ctx ends.
func (t *Transport) pingUntilSilent(ctx context.Context, to string, timeout time.Duration) {
	for {
		ping, cancel := context.WithTimeout(ctx, timeout)
		_, err := t.Call(ping, to, MethodPing, nil)
		cancel()
		if err != nil {
			return
		}

		select {
		case <-time.After(pingEvery):
		case <-ctx.Done():
			return
		}
	}
}
