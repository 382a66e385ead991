package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

const batchPath = "/api/events/batch"

// Limits of one batch request.
const (
	maxBatchEvents = 1000
	maxBatchBytes  = 1 << 20 // a node takes more, but nginx by default does not
)

// limitGrowth is the factor by which each response raises a lowered size limit, because its cause may be a crash.
const limitGrowth = 1.03

// reasonBatchTooCostly means that earlier events of a request have used up its time for schemas.
const reasonBatchTooCostly = "batch_too_costly"

// Result is the result of one event of a batch.
type Result struct {
	Receipt
	// Err is nil if the event was accepted.
	Err *Error

	unknown bool // the batch stopped before this event had a result
}

// BatchError reports that some events of a batch were not accepted. The results say which, and why.
type BatchError struct {
	Failed, Of int
	First      *Error
}

func (e *BatchError) Error() string {
	return fmt.Sprintf("%d of %d events were not accepted, the first: %v", e.Failed, e.Of, e.First)
}

// Unwrap returns the error of the first event that was not accepted.
func (e *BatchError) Unwrap() error { return e.First }

// PublishBatch publishes events in requests of up to 1 MiB, one after the other. It returns one result per event,
// in the same order, also if it returns an error, which is a *BatchError. Events that a node had no time or room for
// are sent again, and the events of an ordering key keep their order. If the retries for an event are used up, the
// later events of its ordering key fail too. If no node responds or the API key is rejected, the remaining events are
// not sent. A request that is too large for a proxy is split.
func (c *Client) PublishBatch(ctx context.Context, events []NewEvent) ([]Result, error) {
	results := make([]Result, 0, len(events))
	b := batch{client: c, limit: maxBatchBytes, done: func(r Result) { results = append(results, r) }}
	for _, e := range events {
		b.add(ctx, newItem(e))
	}
	b.flush(ctx)
	return results, failed(results)
}

func failed(results []Result) error {
	e := &BatchError{Of: len(results)}
	for _, r := range results {
		if r.Err != nil {
			if e.Failed++; e.First == nil {
				e.First = r.Err
			}
		}
	}
	if e.Failed == 0 {
		return nil
	}
	return e
}

// item is an event as a line of NDJSON, or the reason why it is invalid.
type item struct {
	id   string
	key  string // ordering key
	line []byte
	err  *Error

	refusals int // how often a node was too busy for it
}

func newItem(e NewEvent) item {
	if e.ID == "" {
		e.ID = NewID()
	}
	line, err := encodeExactly(e)
	if err != nil {
		return item{id: e.ID, err: invalid(err)}
	}
	return item{id: e.ID, key: e.OrderingKey, line: line}
}

// rawItem returns an item for an event that is already JSON. If the event has no id, it gets one.
func rawItem(text []byte) item {
	var known struct {
		ID  json.RawMessage `json:"id"`
		Key string          `json:"ordering_key"`
	}
	var b bytes.Buffer
	if len(text) == 0 || text[0] != '{' {
		return item{err: invalid(errors.New(`is not a JSON object: an event is {"event":"order.created","data":{…}}`))}
	}
	if err := json.Compact(&b, text); err != nil {
		return item{err: invalid(err)}
	}
	_ = json.Unmarshal(text, &known) // text is a valid object, and the node rejects a key that is not a string
	if known.ID != nil && string(known.ID) != "null" {
		it := item{key: known.Key, line: b.Bytes()}
		_ = json.Unmarshal(known.ID, &it.id) // the node rejects an id that is not a string
		return it
	}
	id := NewID()
	if known.ID != nil { // null means that there is no id
		var fields map[string]json.RawMessage
		_ = json.Unmarshal(text, &fields)
		fields["id"] = json.RawMessage(`"` + id + `"`)
		line, _ := encode(fields)
		return item{id: id, key: known.Key, line: line}
	}
	line := append([]byte(`{"id":"`+id+`",`), b.Bytes()[1:]...)
	if b.Len() == 2 {
		line = []byte(`{"id":"` + id + `"}`)
	}
	return item{id: id, key: known.Key, line: line}
}

// batch collects items into requests of a size that the API accepts. It calls done with each result, in order.
type batch struct {
	client *Client
	items  []item
	size   int
	limit  int // bytes of a request with several events; lowered if a proxy takes less
	done   func(Result)
	stop   *Error // an error that later requests would get, too
	// held has the ordering keys of valid events that were given up, each with the first such error.
	held map[string]*Error
}

func (b *batch) add(ctx context.Context, it item) {
	if n := len(it.line) + 1; len(b.items) == maxBatchEvents || len(b.items) > 0 && b.size+n > b.limit {
		b.flush(ctx)
	}
	b.items = append(b.items, it)
	b.size += len(it.line) + 1
}

func (b *batch) flush(ctx context.Context) {
	results := b.publish(ctx)
	b.items, b.size = b.items[:0], 0
	for _, r := range results {
		b.done(r)
	}
}

// publish sends the valid items, and returns the results of all items.
func (b *batch) publish(ctx context.Context) []Result {
	results := make([]Result, len(b.items))
	var left []int
	for i, it := range b.items {
		results[i].ID, results[i].Err = it.id, it.err
		if it.err == nil {
			left = append(left, i)
		}
	}
	b.send(ctx, b.client.newRetrier(), left, results)
	return results
}

// send sends the items with the given indexes until each one is accepted or permanently rejected, or the retries are
// used up.
func (b *batch) send(ctx context.Context, r *retrier, left []int, results []Result) {
	for {
		left = b.failHeld(left, results)
		if len(left) == 0 {
			return
		}

		size := b.sizeOf(left)
		if len(left) > 1 && size > b.limit {
			half := len(left) / 2
			unsure := r.unsure
			b.send(ctx, r, left[:half], results)

			left = left[half:]
			r = b.client.newRetrier()
			r.unsure = unsure
			continue
		}

		answers, err := b.request(ctx, r, left)
		if err == nil {
			b.limit = min(int(float64(b.limit)*limitGrowth), maxBatchBytes)
			left = b.record(left, answers, results)
			i := slices.IndexFunc(left, func(i int) bool { return mayPassLater(results[i].Err.Code) })
			if i >= 0 && !r.again(ctx, results[left[i]].Err, maxRetryAfter) {
				for _, i := range left {
					b.hold(i, results[i].Err)
				}
				return
			}
			continue
		}

		split := b.stop == nil && len(left) > 1 && err.mayBeTooLarge(size)
		if !split || err.Temporary() && !r.again(ctx, err, maxRetryAfter) {
			b.fail(left, err, results)
			return
		}
		b.limit = size / 2
	}
}

// hold keeps later events from overtaking an item that is given up.
func (b *batch) hold(i int, err *Error) {
	key := b.items[i].key
	if key == "" || b.held[key] != nil {
		return
	}

	if b.held == nil {
		b.held = map[string]*Error{}
	}
	b.held[key] = err
}

// failHeld fails the items whose ordering key is held, and returns the indexes of the others.
func (b *batch) failHeld(named []int, results []Result) []int {
	if len(b.held) == 0 || b.stop != nil {
		return named
	}

	var others []int
	for _, i := range named {
		cause := b.held[b.items[i].key]
		switch {
		case cause == nil:
			others = append(others, i)
		case results[i].Err == nil || !results[i].Err.Temporary(): // its own error may say that it was stored
			own := *cause
			own.ID = b.items[i].id
			own.Message = "an earlier event with this ordering key was not accepted: " + cause.Message
			results[i].Err = &own
		}
	}
	return others
}

func (b *batch) sizeOf(named []int) (size int) {
	for _, i := range named {
		size += len(b.items[i].line) + 1
	}
	return size
}

// fail gives the error of a request to each of its items.
func (b *batch) fail(named []int, err *Error, results []Result) {
	if err.Temporary() || err.Status == http.StatusUnauthorized || err.Status == http.StatusForbidden {
		b.stop = err
	}

	eventAtFault := len(named) == 1 && err.Status < http.StatusInternalServerError
	for _, i := range named {
		if !eventAtFault {
			b.hold(i, err)
		}

		own := *err
		own.ID = b.items[i].id
		results[i].Err = &own
		results[i].unknown = b.stop != nil
	}
}

// record sets the results of a request's items. It returns the indexes of those that may be accepted later.
func (b *batch) record(named []int, answers []batchAnswer, results []Result) (again []int) {
	for n, i := range named {
		answers[n].into(&results[i])
		e, it := results[i].Err, &b.items[i]
		if e == nil {
			continue
		}
		if e.Code == CodeOverloaded {
			it.refusals++
		}

		needsSmallerBatch := n > 0 && e.Reason == reasonBatchTooCostly
		if needsSmallerBatch || mayPassLater(e.Code) && !b.client.tooBusy(it.refusals) {
			again = append(again, i)
		} else if mayPassLater(e.Code) {
			b.hold(i, e)
		}
	}
	return again
}

func (b *batch) request(ctx context.Context, r *retrier, named []int) ([]batchAnswer, *Error) {
	if b.stop != nil {
		return nil, b.stop
	}
	var body bytes.Buffer
	body.Grow(b.sizeOf(named))
	for _, i := range named {
		body.Write(b.items[i].line)
		body.WriteByte('\n')
	}
	k := call{method: http.MethodPost, path: batchPath, body: body.Bytes(), mediaType: "application/x-ndjson"}
	k.idempotent, k.timeout = true, max(b.client.timeout, time.Minute)
	k.splittable = len(named) > 1
	var answers []batchAnswer
	k.fits = func(p *page) bool {
		answers = nil
		return json.Unmarshal(p.Raw, &answers) == nil && len(answers) == len(named)
	}
	_, err := b.client.repeat(ctx, k, r)
	return answers, err
}

// readRefusedBatch returns the results in the error response to a batch, or the error if there are none.
func readRefusedBatch(resp *http.Response, body []byte) (*page, *Error) {
	refusal := responseError(resp, body)

	var a struct {
		Data json.RawMessage `json:"data"`
	}
	if refusal.foreign() || json.Unmarshal(body, &a) != nil || !bytes.HasPrefix(a.Data, []byte("[")) {
		return nil, refusal
	}
	return &page{Answer: Answer{Raw: a.Data, RequestID: refusal.RequestID}, status: resp.StatusCode, refusal: refusal}, nil
}

// batchAnswer is one element of the response to a batch: a receipt or an error.
type batchAnswer struct {
	Receipt
	Error *errorJSON `json:"error"`
}

func (a *batchAnswer) UnmarshalJSON(raw []byte) error {
	type withoutMethods batchAnswer
	a.Receipt.Raw = bytes.Clone(raw)
	return json.Unmarshal(raw, (*withoutMethods)(a))
}

func (a *batchAnswer) into(r *Result) {
	id := r.ID
	r.Receipt, r.Err = a.Receipt, nil
	r.ID = cmp.Or(r.ID, id)
	if a.Error != nil {
		r.Err = a.Error.err()
		r.Err.ID = r.ID
	}
}
