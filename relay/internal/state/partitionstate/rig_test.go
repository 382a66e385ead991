package partitionstate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// rigStart is the time at which a rig begins, in milliseconds.
const rigStart = 1_700_000_000_000

// rig applies commands to a partition in memory.
type rig struct {
	t     testing.TB
	rows  *statetest.Memory
	p     FSM
	term  uint64
	stamp int64
	log   [][]byte
	// failed is what Result.Failed adds up to, by webhook.
	failed map[uint32]int
}

func newRig(t testing.TB) *rig {
	return &rig{t: t, rows: newMemory(), term: 1, stamp: rigStart, failed: map[uint32]int{}}
}

func (r *rig) apply(data []byte) *Result {
	r.t.Helper()
	r.log = append(r.log, data)
	result, err := r.p.Apply(r.rows, r.term, data)
	if err != nil {
		r.t.Fatalf("apply %x: %v", data, err)
	}
	for webhook, n := range result.Failed {
		r.failed[webhook] += n
	}
	return result
}

func (r *rig) event(id string, webhooks ...uint32) NewEvent {
	e := &relay.Event{Tenant: 1, ID: id, Type: "order.created", CreatedAt: r.stamp / 1000, Data: []byte(`{"of":"` + id + `"}`)}
	for _, h := range webhooks {
		e.Targets = append(e.Targets, relay.Target{Webhook: h, Revision: 1})
	}
	return NewEvent{Event: e, Digest: [DigestSize]byte{1}}
}

func (r *rig) accept(events ...NewEvent) *Result {
	r.t.Helper()
	return r.apply((&Accept{Stamp: r.stamp, Events: events}).Encode())
}

func (r *rig) outcome(sequence uint64, webhook uint32, s relay.State, attempt int) *relay.Outcome {
	o := &relay.Outcome{Sequence: sequence, Webhook: webhook, EventType: "order.created", AcceptedAt: r.stamp, State: s, OrderingGroup: 2 * (sequence % 3), Attempt: attempt, StartedAt: r.stamp, DurationUS: 1500, Node: "n"}
	if e, _ := LoadHeader(r.rows, sequence); e != nil {
		o.AcceptedAt = e.AcceptedAt
	}
	switch s {
	case relay.Succeeded:
		o.StatusCode = 200
	case relay.Retrying:
		o.StatusCode, o.Error, o.NextAt = 500, "status_500", r.stamp+1000
	case relay.Dead:
		o.StatusCode, o.Error = 500, "status_500"
	}
	return o
}

func (r *rig) record(cursor uint64, outcomes ...*relay.Outcome) *Result {
	r.t.Helper()
	return r.apply((&RecordOutcomes{Stamp: r.stamp, Term: r.term, Cursor: cursor, Outcomes: outcomes, InRuns: true}).Encode())
}

func (r *rig) status() Status {
	s, err := LoadStatus(r.rows)
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

func (r *rig) delivery(sequence uint64, webhook uint32) Delivery {
	r.t.Helper()
	e, err := LoadHeader(r.rows, sequence)
	if err != nil || e == nil {
		r.t.Fatalf("event %d: %v, %v", sequence, e, err)
	}
	ds, err := Deliveries(r.rows, e)
	if err != nil {
		r.t.Fatal(err)
	}
	for _, d := range ds {
		if d.Webhook == webhook {
			return d
		}
	}
	r.t.Fatalf("event %d does not go to %d", sequence, webhook)
	return Delivery{}
}

func (r *rig) failures(webhook uint32) (out []relay.Failure) {
	if err := Failures(r.rows, webhook, 0, func(f *relay.Failure) bool { out = append(out, *f); return true }); err != nil {
		r.t.Fatal(err)
	}
	return out
}

func (r *rig) stats(webhook uint32) Counters {
	sum := Counters{}
	slots, err := Stats(r.rows, webhook, rigStart-dayMS, r.stamp+dayMS)
	if err != nil {
		r.t.Fatal(err)
	}
	for _, s := range slots {
		sum.Add(s.Counters)
	}
	return sum
}

func withRow(o *relay.Outcome) *relay.Outcome { o.HadRow = true; return o }

// encode returns the counters as a statistics row.
func (c Counters) encode() []byte {
	var list counterList
	for counter, n := range c {
		list.add(counter, n)
	}
	return list.appendTo(nil)
}

func newMemory() *statetest.Memory { return statetest.NewMemory(MergeCounters) }
