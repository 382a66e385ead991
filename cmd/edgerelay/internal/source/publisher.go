package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// publishTimeout limits the requests for one batch.
const publishTimeout = 15 * time.Second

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
	err := p.nodes[p.current].Do(ctx, http.MethodPost, "/api/events/batch", []int{}, nil)
	if e, ok := errors.AsType[*client.Error](err); ok && (e.Code != relay.CodeInvalid || e.Field != "") {
		return p.failed(e)
	}
	return nil
}

// publish sets the outcomes of the records that wait. If any of them still waits afterwards, it returns why.
func (p *publisher) publish(ctx context.Context, records []*record) error {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	records = slices.DeleteFunc(slices.Clone(records), func(r *record) bool { return !r.waits() })
	if e := p.send(ctx, records); e != nil {
		return p.failed(e)
	}
	return nil
}

// send publishes records in one request, or in halves if a node or a proxy finds the request too large.
func (p *publisher) send(ctx context.Context, records []*record) (failure *client.Error) {
	events := make([]client.NewEvent, len(records))
	for i, r := range records {
		events[i] = r.event
	}
	results, _ := p.nodes[p.current].PublishBatch(ctx, events) // the results have all errors
	var tooLarge []*record
	for i, result := range results {
		switch r, e := records[i], result.Err; {
		case e == nil && result.Duplicate:
			r.outcome = duplicate
		case e == nil:
			r.outcome = accepted
		case len(records) > 1 && (requestTooLarge(e) || checksTooSlow(e) && !overtaken(records[i:], results[i:])):
			tooLarge = append(tooLarge, r)
		case requestTooLarge(e) || e.Status == 0 && slices.Contains(refusals, e.Code):
			r.refuse(reasonOf(e))
		default:
			if r.outcome = waiting; e.Code == relay.CodeOverloaded && e.Field == "customer" {
				r.outcome = deferred
			}
			failure = cmp.Or(failure, e)
		}
	}
	if half := len(tooLarge) / 2; failure == nil && len(tooLarge) > 0 {
		if failure = p.send(ctx, tooLarge[:half]); failure == nil {
			failure = p.send(ctx, tooLarge[half:])
		}
	}
	return failure
}

// refusals has the codes with which a node refuses one event of a batch permanently.
var refusals = []string{relay.CodeInvalid, relay.CodeTooLarge, relay.CodeIDConflict}

func requestTooLarge(e *client.Error) bool {
	return e.Status == http.StatusRequestEntityTooLarge || e.Code == relay.CodeTooLarge && e.Field == ""
}

// checksTooSlow reports whether an event was refused because the events before it used up the batch's time for schemas.
// Only the message says so.
func checksTooSlow(e *client.Error) bool {
	return e.Code == relay.CodeInvalid && strings.HasSuffix(e.Message, "send fewer events in a batch or simplify the schema")
}

// overtaken reports whether a later record with the ordering key of the first one was accepted.
func overtaken(records []*record, results []client.Result) bool {
	key := records[0].event.OrderingKey
	for i, r := range records {
		if key != "" && r.event.OrderingKey == key && results[i].Err == nil {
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
		return fatal("%w. Check --server and --store, and use an API key with the role publish", err)
	case strings.HasPrefix(e.Code, "http_"):
		err = fmt.Errorf("%w. Check --server", err)
	}
	p.current = (p.current + 1) % len(p.nodes)
	return err
}
