package source

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/sdk/client"
)

const (
	batchRoute = "/api/events/batch"
	// publishTimeout limits the requests for one batch.
	publishTimeout = 15 * time.Second
	// laneRecords is about the size of the requests into which a large batch is divided by ordering key. They are sent
	// at the same time, so that a node checks some events while it stores others.
	laneRecords = 300
)

// publisher sends records to one node, and changes to the next node after a failure.
type publisher struct {
	// nodes don't retry: that is left to the loop, which reads the source again first.
	nodes   []*client.Client
	current int
}

// check returns an error if the node would not take events with this key.
func (p *publisher) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	// Keys that may only publish have no other route. A node checks the key before it refuses the empty batch.
	err := p.nodes[p.current].Do(ctx, http.MethodPost, batchRoute, []int{}, nil)
	if e, ok := errors.AsType[*client.Error](err); ok && !refusesBody(e) {
		return p.failed(e)
	}
	return nil
}

// publish sets the outcomes of the records that wait. If any of them still waits afterwards, it returns why.
func (p *publisher) publish(ctx context.Context, records []*record) error {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	lanes := make([][]*record, 1+len(records)/laneRecords)
	for _, r := range records {
		if r.waits() {
			lane := &lanes[crc32.ChecksumIEEE([]byte(cmp.Or(r.event.OrderingKey, r.event.ID)))%uint32(len(lanes))]
			*lane = append(*lane, r)
		}
	}
	failures := make([]*client.Error, len(lanes))
	var wg sync.WaitGroup
	for i, lane := range lanes {
		wg.Go(func() { failures[i] = p.send(ctx, slices.DeleteFunc(lane, refuseUnlessObject)) })
	}
	wg.Wait()
	if e := cmp.Or(failures...); e != nil {
		return p.failed(e)
	}
	return nil
}

// send publishes records in one request, or in halves if its body is refused.
func (p *publisher) send(ctx context.Context, records []*record) (failure *client.Error) {
	if len(records) == 0 {
		return nil
	}
	var toSplit []*record
	answers := p.request(ctx, records)
	for i, answer := range answers {
		switch r, e := records[i], answer.Error; {
		case e == nil && answer.Duplicate:
			r.outcome = duplicate
		case e == nil:
			r.outcome = accepted
		case len(records) > 1 && (refusesBody(e) || checksTooSlow(e) && !overtaken(records[i:], answers[i:])):
			toSplit = append(toSplit, r)
		case refusesBody(e) || e.Status == 0 && slices.Contains(refusals, e.Code):
			r.refuse(reasonOf(e))
		default:
			if r.outcome = waiting; e.Code == relay.CodeOverloaded && e.Field == "customer" {
				r.outcome = deferred
			}
			failure = cmp.Or(failure, e)
		}
	}
	if half := len(toSplit) / 2; failure == nil && len(toSplit) > 0 {
		if failure = p.send(ctx, toSplit[:half]); failure == nil {
			failure = p.send(ctx, toSplit[half:])
		}
	}
	return failure
}

// answer is what a node says about one event of a batch.
type answer struct {
	Duplicate bool
	Error     *client.Error
}

// request returns an answer for each record. It takes less CPU time than Client.PublishBatch, because it leaves the
// syntax of the data to the node.
func (p *publisher) request(ctx context.Context, records []*record) (answers []answer) {
	parts := [][]byte{[]byte("[")}
	for _, r := range records {
		e := r.event
		e.Data = 0
		text, _ := e.MarshalJSON() // cannot fail for strings and a number
		at := bytes.Index(text, []byte(`"data":0`)) + len(`"data":`)
		parts = append(parts, text[:at], r.data(), append(text[at+1:], ','))
	}
	body := slices.Concat(parts...)
	body[len(body)-1] = ']'
	err := p.nodes[p.current].Do(ctx, http.MethodPost, batchRoute, json.RawMessage(body), &answers)
	e, failed := errors.AsType[*client.Error](err)
	isDamaged := failed && e.Status == 0
	if !isDamaged && len(answers) == len(records) { // also after an error status, if no event was stored
		return answers
	}
	e = cmp.Or(e, &client.Error{Code: "http_202", Message: "the answer doesn't have a result for each event"})
	return slices.Repeat([]answer{{Error: e}}, len(records))
}

// refuseUnlessObject refuses a record whose data would break the batch around it, and reports whether it did.
func refuseUnlessObject(r *record) bool {
	err := canonical.EachMember(r.data(), func(string, []byte) error { return nil })
	if err != nil {
		r.refuse(reasonOf(&client.Error{Code: relay.CodeInvalid, Message: "data " + err.Error()}))
	}
	return err != nil
}

// refusals has the codes with which a node refuses one event of a batch permanently.
var refusals = []string{relay.CodeInvalid, relay.CodeTooLarge, relay.CodeIDConflict}

// refusesBody reports whether a node or a proxy refuses the body of a request as a whole: it is empty or too large, or one
// of its events is nested too deeply.
func refusesBody(e *client.Error) bool {
	return e.Status == http.StatusRequestEntityTooLarge ||
		e.Field == "" && (e.Code == relay.CodeTooLarge || e.Code == relay.CodeInvalid && e.Status != 0)
}

// checksTooSlow reports whether an event was refused because the events before it used up the batch's time for schemas.
func checksTooSlow(e *client.Error) bool { return e.Reason == relay.ReasonBatchTooCostly }

// overtaken reports whether a later record with the ordering key of the first one was accepted. Only nodes
// before 0.7.0 do that.
func overtaken(records []*record, answers []answer) bool {
	key := records[0].event.OrderingKey
	for i, r := range records {
		if key != "" && r.event.OrderingKey == key && answers[i].Error == nil {
			return true
		}
	}
	return false
}

var notASCII = regexp.MustCompile(`[^ -~]+`)

// reasonOf returns an error as one line of ASCII, which a database can store whatever its encoding is. Messages may
// quote parts of the event.
func reasonOf(e *client.Error) string {
	escape := func(s string) string { return strings.Trim(strconv.QuoteToASCII(s), `"`) }
	return fmt.Sprintf("%.1000s", notASCII.ReplaceAllStringFunc(cli.InCommands(e.Error()), escape))
}

// failed returns a failure with its remedy, and changes to the next node unless that would answer the same.
func (p *publisher) failed(e *client.Error) error {
	e.ID = "" // Explain would say how to publish this event by hand
	err := cli.Explain(e)
	switch {
	case errors.Is(e, context.Canceled):
		return e
	case e.Code == relay.CodeOverloaded:
		return err
	case e.Code == relay.CodeUnauthorized:
		return fatalError{err}
	case e.Code == relay.CodeForbidden, e.Code == relay.CodeNotFound, e.Code == relay.CodeInvalid:
		return fatal("%w. Check --server and --tenant, and use an API key with the role send", err)
	case strings.HasPrefix(e.Code, "http_"):
		err = fmt.Errorf("%w. Check --server", err)
	}
	p.current = (p.current + 1) % len(p.nodes)
	return err
}
