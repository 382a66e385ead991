package partitionstate

import (
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Search finds a tenant's events, newest first.
type Search struct {
	Tenant  uint32 `json:"Store"`
	Type    string // "": every type
	Webhook uint32 // 0: every webhook
	// AnyWebhook selects the events that went to one of these webhooks. nil: every event
	AnyWebhook []uint32 `json:",omitzero"`
	TypePrefix string   `json:",omitempty"`
	ID         string   `json:",omitempty"` // "": every event
	// Customer selects the events that name it. No index has them, so the others count toward Budget. "": every event
	Customer string
	// Since and Until limit the time of acceptance, unix ms, both included.
	Since, Until int64
	// Open leaves out events without pending or failed deliveries, as far as that is known: events after the cursor,
	// or after the position of Webhook, are included unless WithRow is set.
	Open bool
	// WithRow narrows Open to deliveries that have a row, such as retries and failures.
	WithRow bool `json:",omitempty"`
	// Text selects events whose data contains it, or whose id or ordering key it is, ignoring case. "": every event
	Text string
	// Reference selects events by one of their references. nil: every event
	Reference *Reference `json:",omitempty"`
	// Budget limits the cost of one run, in rows read.
	Budget int
}

// Run calls fn for matching events and their deliveries, until fn returns false or the budget is used up. It begins
// below the sequence before, or at the newest event if before is 0. To continue, pass rest as before; rest is 0 when no
// events are left.
func (s *Search) Run(r state.Reader, before uint64, fn func(*relay.Event, []Delivery) bool) (rest uint64, err error) {
	w := searchCursor{Search: s, r: r}
	if s.Text != "" || s.Reference != nil {
		return w.visitMatches(before, fn)
	}
	return w.eachBlock(before, func(events []*relay.Event) (uint64, error) { return w.visit(events, fn) })
}

// eachBlock calls fn for the matching events of each block, ascending, newest block first. It ends when fn returns
// where to continue.
func (c *searchCursor) eachBlock(before uint64, fn func([]*relay.Event) (rest uint64, err error)) (rest uint64, err error) {
	if err := c.bounds(before); err != nil {
		return 0, err
	}
	for block := BlockOf(c.top); c.top >= c.floor; block-- {
		var ok bool
		if block, ok, err = c.nextBlock(block); err != nil || !ok || block < BlockOf(c.floor) {
			return 0, err
		}
		events, err := c.readBlock(block)
		if err != nil {
			return 0, err
		}
		if rest, err = fn(events); err != nil || rest != 0 {
			return rest, err
		}
		first, _ := blockSpan(block)
		if first <= c.floor {
			return 0, nil
		}
		if c.cost >= c.Budget {
			return first, nil
		}
	}
	return 0, nil
}

// searchCursor is a search in progress.
type searchCursor struct {
	*Search
	r          state.Reader
	terms      []anyTerm
	floor, top uint64 // the sequences to search, both included
	cursor     uint64 // with Open: up to this event, all wanted deliveries have a row
	cost       int
}

// bounds translates the conditions of the search into a range of sequences and index terms.
func (c *searchCursor) bounds(before uint64) error {
	status, err := LoadStatus(c.r)
	if err != nil {
		return err
	}

	c.cursor = status.Sequence
	if c.Open && !c.WithRow {
		c.cursor, err = positionOf(c.r, c.Webhook, status.Cursor)
		if err != nil {
			return err
		}
	}

	end := status.Sequence + 1
	if before != 0 {
		end = min(end, before)
	}
	if c.floor = 1; c.Since > 0 {
		if c.floor, _, err = searchEventsByTime(c.r, c.Since, end); err != nil {
			return err
		}
	}
	if c.Until < math.MaxInt64 {
		if end, _, err = searchEventsByTime(c.r, c.Until+1, end); err != nil {
			return err
		}
	}
	c.top = end - 1 // not negative, because sequences begin at 1

	if c.ID != "" {
		sequences, err := FindEvents(c.r, c.Tenant, c.ID)
		if err != nil || len(sequences) == 0 {
			c.top = 0
			return err
		}
		c.floor = max(c.floor, slices.Min(sequences))
		c.top = min(c.top, slices.Max(sequences))
	}

	return c.addTerms()
}

// searchEventsByTime returns where the events below end begin that were accepted at a time (unix ms) or later. Its
// results are those of searchByTime. Events are accepted in the order of their sequences.
func searchEventsByTime(r state.Reader, at int64, end uint64) (after, first uint64, err error) {
	return searchByTime(r, tableEvent, 1, end, func(sequence uint64, v []byte) (bool, error) {
		e, err := decodeEvent(sequence, v)
		return err == nil && e.AcceptedAt >= at, err
	})
}

// seekCost is the cost of a seek, in rows.
const seekCost = 8

// nextBlock returns the highest block, up to a given one, that has a row for every index term. It jumps from term to
// term until all agree.
func (c *searchCursor) nextBlock(block uint64) (uint64, bool, error) {
	for agreed := false; !agreed && c.cost < c.Budget; {
		agreed = true
		for _, x := range c.terms {
			at, ok, err := c.lastBlockOf(x, block)
			if err != nil || !ok {
				return 0, false, err
			}
			agreed, block = agreed && at == block, at
		}
		if _, last := blockSpan(block); c.Open && last <= c.cursor {
			lower, upper := state.KeyByNumber(tableDelivery, 0), state.KeyByNumber(tableDelivery, last+1)
			at, ok, err := lastBlock(c.r, lower, upper, block)
			if err != nil || !ok {
				return 0, false, err
			}
			agreed, block = agreed && at == block, at
		}
		c.cost += seekCost * len(c.terms)
	}
	return block, true, nil
}

// lastBlock returns the block of the last key in a range of index rows or of delivery rows.
func lastBlock(r state.Reader, lower, upper []byte, most uint64) (block uint64, ok bool, err error) {
	k, _, err := state.FirstRow(r, lower, upper, true)
	switch {
	case err != nil || k == nil:
		return 0, false, err
	case k[0] == tableDelivery:
		block = BlockOf(be64(k[1:]))
	default:
		block = be64(k[len(k)-8:])
	}
	return min(block, most), true, nil
}

const (
	// visitBatch is the number of events whose deliveries are read together.
	visitBatch = 32
	// targetsPerRow is the number of targets whose outcomes cost as much as one row.
	targetsPerRow = 16
)

// visit calls fn for events, which must be ascending, newest first. rest is not 0 if fn returned false.
func (c *searchCursor) visit(events []*relay.Event, fn func(*relay.Event, []Delivery) bool) (rest uint64, err error) {
	for len(events) > 0 {
		at := max(0, len(events)-visitBatch)
		for _, e := range events[at:] {
			c.cost += 2 + len(e.Targets)/targetsPerRow
		}
		var deliveries [][]Delivery
		if deliveries, err = deliveriesOf(c.r, events[at:]); err != nil {
			return 0, err
		}
		for i := len(events) - 1; i >= at; i-- {
			if !fn(events[i], deliveries[i-at]) {
				return events[i].Sequence + 1, nil
			}
		}
		events = events[:at]
	}
	return 0, nil
}

// readBlock returns the matching events of a block, ascending.
func (c *searchCursor) readBlock(block uint64) (events []*relay.Event, err error) {
	first, last := blockSpan(block)
	first, last = max(first, c.floor), min(last, c.top)
	if c.Open && first <= c.cursor {
		if events, err = c.eventsWithRows(first, min(last, c.cursor)); err != nil {
			return nil, err
		}
		first = c.cursor + 1
	}
	for e := range eventsBetween(c.r, first, last+1, &err) {
		if c.cost++; c.matches(e) {
			events = append(events, e)
		}
	}
	return events, err
}

// eventsWithRows returns the matching events that have a delivery with a row.
func (c *searchCursor) eventsWithRows(first, last uint64) (events []*relay.Event, err error) {
	var sequences []uint64
	for k := range state.Scan(c.r, state.KeyByNumber(tableDelivery, first), state.KeyByNumber(tableDelivery, last+1), false, &err) {
		c.cost++
		if s := be64(k[1:]); len(sequences) == 0 || sequences[len(sequences)-1] != s {
			sequences = append(sequences, s)
		}
	}
	for i := 0; err == nil && i < len(sequences); i++ {
		var e *relay.Event
		if e, err = LoadHeader(c.r, sequences[i]); e != nil && c.matches(e) {
			events = append(events, e)
		}
		c.cost++
	}
	return events, err
}

func (c *searchCursor) matches(e *relay.Event) bool {
	return e.Tenant == c.Tenant && (c.Type == "" || e.Type == c.Type) && (c.Webhook == 0 || e.HasTarget(c.Webhook)) &&
		(c.Customer == "" || e.Customer == c.Customer) && (c.ID == "" || e.ID == c.ID) &&
		strings.HasPrefix(e.Type, c.TypePrefix) &&
		(c.AnyWebhook == nil || slices.ContainsFunc(c.AnyWebhook, e.HasTarget))
}
