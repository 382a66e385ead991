package client

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"iter"
	"sync/atomic"
	"time"
	"unicode"
)

// Line is the result of an event that was published as text.
type Line struct {
	Number int // the line where the event begins, starting at 1
	Text   []byte
	Result
}

// blank reports whether r is white space or a byte order mark. Some programs write a byte order mark at the start of a
// file. If such files are concatenated, it can also occur on later lines.
func blank(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' }

// PublishNDJSON publishes events that are written one per line. It skips blank lines. Otherwise it is like
// PublishLines.
func (c *Client) PublishNDJSON(ctx context.Context, r io.Reader, done func(Line)) error {
	return c.PublishLines(ctx, func(yield func(Line, error) bool) {
		in := bufio.NewReaderSize(r, 256<<10)
		for number := 1; ; number++ {
			text, err := in.ReadBytes('\n')
			if text = bytes.TrimFunc(text, blank); len(text) > 0 && !yield(Line{Number: number, Text: text}, nil) {
				return
			}
			if err != nil {
				if err != io.EOF {
					yield(Line{}, err)
				}
				return
			}
		}
	}, done)
}

// A request is sent when no further event has arrived for gatheringPause, and maxGathering after its first event at
// the latest.
const (
	gatheringPause = 10 * time.Millisecond
	maxGathering   = 200 * time.Millisecond
)

// PublishLines publishes events that are written as JSON, each with its Number and Text. It sends them as they arrive:
// events that follow each other within 10 ms share a request, and none waits longer than 200 ms for others.
//
// It calls done for each event that has a result, in order, on the caller's goroutine. If it returns an error, the
// events after the last call of done were not sent, or their result is unknown. The reasons are an error from lines,
// the end of the context, no response from any node, or a rejected key.
//
// An event without an id gets one, so retries within this call cannot publish it twice. Another call with the same
// events publishes them again, unless they have ids.
//
// lines runs on its own goroutine, about one request ahead. If it is waiting for input when PublishLines returns, the
// goroutine ends after that input.
func (c *Client) PublishLines(ctx context.Context, lines iter.Seq2[Line, error], done func(Line)) error {
	var waiting []Line
	untold := false
	b := batch{client: c, limit: maxBatchBytes, done: func(result Result) {
		line := waiting[0]
		waiting = waiting[1:]
		// After an event without a result, no later one is reported. So the caller knows that all remaining lines must
		// be published again.
		if untold = untold || result.unknown; !untold {
			line.Result = result
			done(line)
		}
	}}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	coming, taken := prepareAhead(reading, lines)
	gathered := time.NewTimer(gatheringPause)
	defer gathered.Stop()
	var first time.Time // when the first event of the request arrived
	var failed error
	for open := true; open && b.stop == nil && ctx.Err() == nil; {
		select {
		case next, ok := <-coming:
			if open, failed = ok && next.err == nil, next.err; !open {
				break
			}
			taken(next.line)
			b.add(ctx, next.item) // if this flushes the batch, its lines are already in waiting
			waiting = append(waiting, next.line)
			if len(b.items) == 1 {
				first = time.Now()
			}
			gathered.Reset(min(gatheringPause, maxGathering-time.Since(first)))
		case <-gathered.C:
			b.flush(ctx)
		case <-ctx.Done():
		}
	}
	b.flush(ctx)
	switch {
	case b.stop != nil:
		return b.stop
	case failed != nil:
		return failed
	}
	return ctx.Err()
}

// preparedLine is a line with its item, or the error that ends the lines.
type preparedLine struct {
	line Line
	item item
	err  error
}

// prepareAhead runs lines on a goroutine, which prepares the next request while one is in flight. The caller must call
// taken for each line that it receives. The goroutine ends with ctx.
func prepareAhead(ctx context.Context, lines iter.Seq2[Line, error]) (coming <-chan preparedLine, taken func(Line)) {
	out := make(chan preparedLine, maxBatchEvents)
	room := make(chan struct{}, 1)
	var queuedBytes atomic.Int64

	go func() {
		defer close(out)
		for line, err := range lines {
			queuedBytes.Add(int64(len(line.Text)))
			select {
			case out <- preparedLine{line, rawItem(line.Text), err}:
			case <-ctx.Done():
			}

			for queuedBytes.Load() > maxBatchBytes && ctx.Err() == nil {
				select {
				case <-room:
				case <-ctx.Done():
				}
			}
			if err != nil || ctx.Err() != nil {
				return
			}
		}
	}()

	return out, func(line Line) {
		queuedBytes.Add(-int64(len(line.Text)))
		select {
		case room <- struct{}{}:
		default:
		}
	}
}
