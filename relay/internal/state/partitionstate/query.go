package partitionstate

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// LoadStatus returns the partition's status, which is zero for a new partition.
func LoadStatus(r state.Reader) (Status, error) {
	s, _, err := state.Load(r, []byte{tableStatus}, decodeStatus)
	return s, err
}

// LoadHeader returns an event without its data, or nil if it does not exist.
func LoadHeader(r state.Reader, sequence uint64) (*relay.Event, error) {
	return loadHeaderFor(r, sequence, 0)
}

func loadHeaderFor(r state.Reader, sequence uint64, webhook uint32) (*relay.Event, error) {
	v, ok, err := r.Get(state.KeyByNumber(tableEvent, sequence))
	if err != nil || !ok {
		return nil, err
	}
	return decodeEventFor(sequence, v, webhook)
}

func decodeEvent(sequence uint64, v []byte) (*relay.Event, error) {
	return decodeEventFor(sequence, v, 0)
}

func decodeEventFor(sequence uint64, v []byte, webhook uint32) (*relay.Event, error) {
	d := codec.NewReader(v)
	e := readHeaderRest(&d, d.Byte(), webhook)
	e.Sequence = sequence
	if err := d.End(); err != nil {
		return nil, fmt.Errorf("event %d: %w", sequence, err)
	}
	return e, nil
}

// LoadEvent returns an event with its data, or nil if it does not exist. Data is nil if it was deleted.
func LoadEvent(r state.Reader, sequence uint64) (*relay.Event, error) {
	e, err := LoadHeader(r, sequence)
	if e == nil || err != nil {
		return nil, err
	}
	e.Data, err = LoadData(r, sequence)
	return e, err
}

// FindEvents returns the sequences of a tenant's events with an id, at most 100. Older releases accepted one id under
// several ordering keys. The event without a key comes first.
func FindEvents(r state.Reader, tenant uint32, id string) (sequences []uint64, err error) {
	return findEvents(r, tenant, id, 100)
}

// AllEvents is FindEvents without its limit of 100 events.
func AllEvents(r state.Reader, tenant uint32, id string) (sequences []uint64, err error) {
	return findEvents(r, tenant, id, math.MaxInt)
}

func findEvents(r state.Reader, tenant uint32, id string, limit int) (sequences []uint64, err error) {
	lower := keyID(tenant, "", id)
	upper := append(append([]byte{}, lower[:len(lower)-1]...), 1)
	for _, row := range state.Rows(r, lower, upper, false, decodeIDRow, &err) {
		if sequences = append(sequences, row.sequence); len(sequences) >= limit {
			break
		}
	}
	return sequences, err
}

// Delivery is the state of one of an event's deliveries.
type Delivery struct {
	Webhook    uint32
	State      relay.State
	Attempts   int
	StatusCode int
	NextAt     int64 // unix ms, while retrying
	Dismissed  bool  // only if it is dead
	// AwaitsResend is set if it is dead, and DeliveryRow.AwaitsResend.
	AwaitsResend bool `json:",omitempty"`

	Drop         Drop   // as stored; LoadDrop completes it
	SupersededBy string `json:",omitempty"` // see relay.Outcome.SupersededBy
	ResponseID   string `json:",omitempty"` // of relay.Outcome.Response

	Job      uint64 `json:",omitempty"` // see DeliveryRow.Job
	LogIndex uint64 `json:",omitempty"` // about that of its last final outcome; 0: it has none
}

// Deliveries returns the state of each of an event's deliveries, in the order of its targets.
func Deliveries(r state.Reader, e *relay.Event) ([]Delivery, error) {
	all, err := deliveriesOf(r, []*relay.Event{e})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// deliveriesOf returns the deliveries of several events, which must be ascending. If their sequences are close
// together, it uses two scans for all of them.
func deliveriesOf(r state.Reader, events []*relay.Event) (out [][]Delivery, err error) {
	// Rows of deliveries are small, so a seek costs as much as reading many of them.
	if n := len(events); n < 2 || events[n-1].Sequence-events[0].Sequence < uint64(64*n) {
		return deliveriesScanned(r, events)
	}
	for _, e := range events {
		deliveries, err := deliveriesScanned(r, []*relay.Event{e})
		if err != nil {
			return nil, err
		}
		out = append(out, deliveries[0])
	}
	return out, nil
}

func deliveriesScanned(r state.Reader, events []*relay.Event) (out [][]Delivery, err error) {
	out = make([][]Delivery, len(events))
	for i, e := range events {
		out[i] = make([]Delivery, len(e.Targets))
		for j, t := range e.Targets {
			out[i][j].Webhook = t.Webhook
		}
	}
	find := func(sequence uint64, webhook uint32) *Delivery {
		i, ok := slices.BinarySearchFunc(events, sequence, func(e *relay.Event, s uint64) int { return cmp.Compare(e.Sequence, s) })
		if !ok {
			return nil
		}
		j, ok := slices.BinarySearchFunc(out[i], webhook, func(d Delivery, w uint32) int { return cmp.Compare(d.Webhook, w) })
		if !ok {
			return nil
		}
		return &out[i][j]
	}
	first, last := events[0].Sequence, events[len(events)-1].Sequence

	// Rows are read first. A delivery that ends between the two reads would otherwise be in neither, and look pending.
	hasRow := map[*Delivery]bool{}
	for k, p := range state.Rows(r, keyDelivery(first, 0), state.KeyByNumber(tableDelivery, last+1), false, decodeDeliveryRow, &err) {
		if at := find(be64(k[1:]), be32(k[9:])); at != nil {
			hasRow[at] = true
			at.State = p.State
			at.Attempts = p.Attempts
			at.Dismissed = p.Dismissed
			at.Job = p.Job
			at.AwaitsResend = p.AwaitsResend()
			if p.State == relay.Retrying {
				at.NextAt = p.Due
			}
		}
	}

	for k, v := range state.Scan(r, keyOutcome(first, 0), state.KeyByNumber(tableOutcome, last+1), false, &err) {
		if err := eachFinalOutcome(v, func(d Delivery) {
			switch at := find(be64(k[1:]), d.Webhook); {
			case at == nil:
			case hasRow[at]:
				at.StatusCode = d.StatusCode
				at.LogIndex = be64(k[9:])
			default:
				*at = d
				at.LogIndex = be64(k[9:])
			}
		}); err != nil {
			return nil, err
		}
	}
	return out, err
}

// eachFinalOutcome calls fn for each delivery in a row of tableOutcome.
func eachFinalOutcome(v []byte, fn func(Delivery)) error {
	d := codec.NewRow(v)
	for len(d.Rest()) > 0 {
		e := Delivery{Webhook: d.Uint32()}
		stateAndCause := d.Byte()
		e.State = relay.State(stateAndCause & (finalHasResponse - 1))
		e.Drop.Cause = DropCause(stateAndCause >> dropCauseShift)
		e.Attempts = d.Int()
		e.StatusCode = d.Int()
		if e.Drop.Cause == DropAfterError {
			e.Drop.At = d.Sint()
		}
		if e.Drop.Cause == DropByUser {
			e.Drop.By = d.String()
		}
		if e.State == relay.Superseded {
			e.SupersededBy = d.String()
		}
		if stateAndCause&finalHasResponse != 0 {
			e.ResponseID = d.String()
		}

		if !d.Malformed() {
			fn(e)
		}
	}
	return d.End()
}

// eventsBetween returns the events with from <= sequence < end, ascending and without their data. It handles errors
// like scan.
func eventsBetween(r state.Reader, from, end uint64, err *error) iter.Seq[*relay.Event] {
	return func(yield func(*relay.Event) bool) {
		for k, v := range state.Scan(r, state.KeyByNumber(tableEvent, from), state.KeyByNumber(tableEvent, end), false, err) {
			e, rowErr := decodeEvent(be64(k[1:]), v)
			if *err = cmp.Or(*err, rowErr); rowErr != nil || !yield(e) {
				return
			}
		}
	}
}

// allEvents is the end of eventsBetween if there is none.
const allEvents = 1<<64 - 1
