// Package intake validates published events, converts their data to canonical JSON and passes them to the partitions.
// It starts no goroutines.
//
// An event is reported as accepted only after it was committed. Nothing of a rejected event is stored.
package intake

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Acceptor stores events in their partitions, which may be on other nodes. partition.Publisher implements it.
type Acceptor interface {
	// Accept returns a result for each event, in order. If only some events were accepted, the error is a
	// *relay.PartialError that says which. An event with an error is not overtaken by a later one of its ordering key.
	Accept(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error)
	// PrefersID reports whether id is a good choice for an event without an ordering key: the event need not be
	// forwarded to another node, or no other id would avoid that.
	PrefersID(tenant uint32, id string) bool
}

// Options configures an Intake. All fields are required except Cores, and Inbound with Meta.
type Options struct {
	Acceptor      Acceptor
	MaxEventBytes int // limit for the request body of a delivery
	StrictNumbers bool
	Now           func() time.Time
	Random        io.Reader
	Types         *catalogue.Types
	Inbound       *inbound.Endpoints
	Meta          TypeWriter
	Cores         *cputurn.Cores // on which batches and large events are checked
}

// Limits of a batch.
const (
	MaxBatchEvents = 1000
	MaxBatchBytes  = 8 << 20
)

// smallBatchBytes is the size up to which a batch is split without a turn. Clients that collect calls often send a
// batch of one event, which counts as a single publish.
const smallBatchBytes = 16 << 10

// Intake validates and publishes events. It is safe for concurrent use.
type Intake struct {
	opt Options

	mu     sync.Mutex
	random *bufio.Reader // buffered: one read gives many ids
}

// New returns an Intake.
func New(opt Options) *Intake {
	return &Intake{opt: opt, random: bufio.NewReaderSize(opt.Random, 4096)}
}

// Publish publishes one event. The error is a *relay.Error. If its code is outcome_unknown, it has the event's id, with
// which it is safe to publish the event again. The event gets the trace of ctx (relay.WithTrace).
func (i *Intake) Publish(
	ctx context.Context, tenant uint32, body []byte, idempotencyKey string,
) (relay.PublishResult, error) {
	p, parseErr := i.parse(tenant, canonical.Outline(body), idempotencyKey, &schema.Budget{})
	if parseErr != nil {
		return relay.PublishResult{}, parseErr
	}
	p.Event.Trace = relay.TraceFromContext(ctx)
	i.addExpectedTypes(ctx, p)
	accepted, err := i.opt.Acceptor.Accept(ctx, []partitionstate.NewEvent{p.NewEvent})
	if err != nil {
		return relay.PublishResult{}, withID(err, p.Event.ID)
	}
	r := p.result(accepted[0])
	if r.Err != nil {
		return relay.PublishResult{}, r.Err
	}
	return r, nil
}

// withID returns err as an error for the publisher. If the outcome is unknown, the error has the event's id.
func withID(err error, id string) *relay.Error {
	e, ok := relay.AsError(err)
	if !ok {
		return &relay.Error{Code: relay.CodeInternal, Message: "internal error; the event was not accepted"}
	}
	if e.Code == relay.CodeOutcomeUnknown {
		c := *e
		c.EventID = id
		return &c
	}
	return e
}

// PublishBatch publishes many events: a JSON array or NDJSON. It returns one result per event, in order, with an error
// if the event was rejected. The returned error is about the whole request. If there is an idempotencyKey, events
// without an id get one that is derived from the key and their index. So if the request is sent again, they are
// duplicates, whatever happened the first time. All events get the trace of ctx.
//
// If an event is refused for a reason that passes, so are the later events with its ordering key.
func (i *Intake) PublishBatch(
	ctx context.Context, tenant uint32, body []byte, ndjson bool, idempotencyKey string,
) ([]relay.PublishResult, error) {
	var turn *cputurn.Turn
	if len(body) > smallBatchBytes {
		turn = i.opt.Cores.Take(tenant)
	}
	defer turn.End()

	raws, err := split(body, ndjson)
	if err != nil {
		return nil, err
	}
	if turn == nil && len(raws) > 1 {
		turn = i.opt.Cores.Take(tenant)
		defer turn.End()
	}

	results := make([]relay.PublishResult, len(raws))
	// These have the valid events only.
	parsed := make([]parsedEvent, 0, len(raws))
	positions := make([]int, 0, len(raws))
	events := make([]partitionstate.NewEvent, 0, len(raws))
	trace := relay.TraceFromContext(ctx)
	var checks schema.Budget
	var held heldKeys
	for position, raw := range raws {
		turn.Yield()
		p, parseErr := i.parse(tenant, raw, "", &checks)
		parseErr = held.check(p.Event.OrderingKey, parseErr)
		if parseErr != nil {
			results[position] = relay.PublishResult{ID: p.givenID, Err: parseErr}
			continue
		}
		if p.givenID == "" && idempotencyKey != "" {
			p.Event.ID, p.GeneratedID = batchEventID(idempotencyKey, position), false
		}
		p.Event.Trace = trace
		parsed, positions, events = append(parsed, p), append(positions, position), append(events, p.NewEvent)
	}
	turn.End()

	if len(events) == 0 {
		return results, nil
	}
	i.addExpectedTypes(ctx, parsed...)
	accepted, err := i.opt.Acceptor.Accept(ctx, events)
	if e, ok := relay.AsError(err); ok && e.Code != relay.CodeOutcomeUnknown {
		return nil, e // no event was accepted
	}
	partial, _ := errors.AsType[*relay.PartialError](err)
	for j, p := range parsed {
		eventErr := err
		if partial != nil {
			eventErr = partial.Errs[j]
		}
		if eventErr != nil {
			results[positions[j]] = relay.PublishResult{ID: p.Event.ID, Err: withID(eventErr, p.Event.ID)}
			continue
		}
		results[positions[j]] = p.result(accepted[j])
	}
	return results, nil
}

// heldKeys has the ordering keys of a batch's events that there was no time to check. The zero value is ready for use.
type heldKeys map[string]bool

var errKeyHeld = &relay.Error{
	Code:   relay.CodeInvalid,
	Reason: relay.ReasonBatchTooCostly,
	Field:  "ordering_key",
	Message: "an earlier event with this ordering_key could not be checked in time, and this one must not overtake it; " +
		"send fewer events in a batch or simplify the schema",
}

// check returns the error of the batch's next event, whose own error is err.
func (h *heldKeys) check(key string, err *relay.Error) *relay.Error {
	if err == nil && (*h)[key] {
		return errKeyHeld
	}

	if err != nil && err.Reason == relay.ReasonBatchTooCostly && key != "" {
		if *h == nil {
			*h = heldKeys{}
		}
		(*h)[key] = true
	}
	return err
}

// keyEventID returns the id of a single event for an Idempotency-Key.
func keyEventID(key string) string {
	if relay.ValidID(key) {
		return key
	}
	return derivedID("event\x00" + key)
}

// batchEventID returns the id of a batch's i-th event for an Idempotency-Key.
func batchEventID(key string, i int) string {
	return derivedID(fmt.Sprintf("batch\x00%d\x00%s", i, key))
}

func derivedID(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "evt_" + hex.EncodeToString(sum[:16])
}

func split(body []byte, ndjson bool) (raws []canonical.Text, err error) {
	if len(body) > MaxBatchBytes {
		return nil, &relay.Error{Code: relay.CodeTooLarge, Message: "the batch is larger than the limit of 8 MiB; split it"}
	}

	count := 0
	add := func(raw canonical.Text) error {
		count++
		if count <= MaxBatchEvents {
			raws = append(raws, raw)
		}
		return nil
	}

	if ndjson {
		for line := range bytes.Lines(body) {
			if line = bytes.TrimSpace(line); len(line) > 0 {
				_ = add(canonical.Outline(line))
			}
		}
	} else if err := canonical.EachOutlinedElement(body, add); err != nil {
		return nil, relay.Invalid("", "the batch "+err.Error()+"; send a JSON array of events, or one event per line with Content-Type: application/x-ndjson")
	}
	switch {
	case count == 0:
		return nil, relay.Invalid("", "the batch is empty; send at least one event")
	case count > MaxBatchEvents:
		return nil, &relay.Error{Code: relay.CodeTooLarge, Message: fmt.Sprintf("the batch has %d events, more than the limit of 1000; split it", count)}
	}
	return raws, nil
}

// parsedEvent is a validated event.
type parsedEvent struct {
	partitionstate.NewEvent
	givenID   string // the id in the body; also set if the event was rejected
	eventType *catalogue.Type
	newType   *relay.EventType // eventType, if it is not stored yet
	warnings  []relay.Warning
}

func (p *parsedEvent) result(a partitionstate.Accepted) relay.PublishResult {
	e := p.Event
	if a.Conflict {
		const message = "id was already used for a different event; use a new id"
		return relay.PublishResult{ID: e.ID, Err: &relay.Error{Code: relay.CodeIDConflict, Field: "id", Message: message}}
	}
	return relay.PublishResult{
		ID:        e.ID,
		Event:     e.Type,
		CreatedAt: a.CreatedAt,
		Matched:   a.Matched,
		Duplicate: a.Duplicate,
		Warnings:  p.warnings,
	}
}

// finish sets the event's id, time and digest if the request does not have them, and checks the data.
func (i *Intake) finish(p *parsedEvent, checks *schema.Budget) *relay.Error {
	e := p.Event
	if e.ID == "" {
		id, err := i.newID(e.Tenant)
		if err != nil {
			return &relay.Error{Code: relay.CodeInternal, Message: "internal error; no event id could be generated"}
		}
		e.ID, p.GeneratedID = id, true
	}
	if e.CreatedAt == noTime {
		e.CreatedAt = i.opt.Now().Unix()
		e.Untimed = e.OrderingKey != ""
	}
	if err := relay.CheckEventSize(e.BodySize(), i.opt.MaxEventBytes); err != nil {
		return err
	}

	if p.eventType.Schema != nil {
		turn := i.opt.Cores.TakeIfLarge(e.Tenant, len(e.Data))
		defer turn.End()
	}
	if err := p.eventType.Check(e.Data, checks); err != nil {
		refusal := relay.Invalid(canonical.JoinPath("data", err.Path), err.Reason)
		if err.BudgetSpent {
			refusal.Reason = relay.ReasonBatchTooCostly
		}
		return refusal
	}
	p.warnSize(e.BodySize(), i.opt.MaxEventBytes)
	p.Digest = partitionstate.Digest(e)
	return nil
}

// expressLimit is the default body limit of express.json(), which many receivers keep. They respond with 413 to larger
// bodies.
const expressLimit = 100 << 10

// warnSize adds a warning if the body may be too large for receivers, or is close to the gateway's limit.
func (p *parsedEvent) warnSize(size, limit int) {
	message := ""
	switch {
	case size > expressLimit:
		message = fmt.Sprintf("data is large: the event is delivered with %d bytes, "+
			"but receivers that use express.json() reject more than 102400 with status 413 by default", size)
	case size > limit/10*9:
		message = fmt.Sprintf("data is large: the event is delivered with %d bytes, close to the limit of %d", size, limit)
	default:
		return
	}
	p.warnings = append(p.warnings, relay.Warning{Code: "large_body", Message: message, Field: "data"})
}

// maxIDTries limits how many random ids are tried to find one that the Acceptor prefers.
const maxIDTries = 256

const newIDBytes = 36

// newID generates an id: the time in µs (7 bytes), then random bytes. So the ids of new events are neighbours in the
// database, and looking up or storing one touches little of it.
func (i *Intake) newID(tenant uint32) (string, error) {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], uint64(i.opt.Now().UnixMicro())<<8)
	var id [newIDBytes]byte
	copy(id[:], "evt_")
	for range maxIDTries {
		i.mu.Lock()
		_, err := io.ReadFull(i.random, b[7:])
		i.mu.Unlock()
		if err != nil {
			return "", err
		}
		hex.Encode(id[4:], b[:])
		if s := string(id[:]); i.opt.Acceptor.PrefersID(tenant, s) {
			return s, nil
		}
	}
	return string(id[:]), nil
}

// describeError returns the text of a canonical error and its path, if it has one.
func describeError(err error) (message, path string) {
	if e, ok := errors.AsType[*canonical.Error](err); ok && e.Path != "" {
		return e.Reason, e.Path
	}
	return err.Error(), ""
}
