package partitionstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

type place struct {
	sequence uint64
	webhook  uint32
}

// model tracks the state and the attempts of each delivery during a random run.
type model struct {
	*rig
	rng   *rand.Rand
	state map[place]relay.State
	ids   int

	erased map[uint64]bool

	packs bool // publish makes packs
}

func newModel(t *testing.T, seed uint64) *model {
	return &model{rig: newRig(t), rng: rand.New(rand.NewPCG(seed, 0)), state: map[place]relay.State{}, erased: map[uint64]bool{}}
}

var (
	lifeRuns = flag.Int("life.runs", 4, "seeds of TestRandomLife")
)

// TestRandomLife applies random commands to a partition. After each it compares the partition and all its rows with a
// model.
func TestRandomLife(t *testing.T) {
	for _, seed := range testseed.Several(t, *lifeRuns) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newModel(t, seed)
			steps := 150
			if testing.Short() {
				steps = 60
			}
			for i := range steps {
				if i == 20 { // as after an upgrade
					m.startTotals()
				}
				m.step()
				m.compare()
				m.compareTotals()
				m.check()
			}
			// A second replica and a restarted one must have the same bytes.
			replay := newMemory()
			p := &FSM{}
			for i, data := range m.log {
				if i%17 == 0 {
					p = &FSM{}
				}
				if _, err := p.Apply(replay, m.term, data); err != nil {
					t.Fatal(err)
				}
			}
			if !maps.EqualFunc(replay.Rows, m.rows.Rows, bytes.Equal) {
				t.Fatal("two replicas differ")
			}
		})
	}
}

func (m *model) step() {
	m.stamp += m.rng.Int64N(20 * 60_000)
	switch n := m.rng.IntN(25); {
	case n < 6:
		m.publish()
	case n < 15:
		m.deliver()
	case n < 17:
		m.replaySome()
	case n == 17:
		m.expireSome()
	case n == 18:
		m.apply((&Evict{Stamp: m.stamp, Details: m.rng.Uint64N(m.status().LastAttempt + 1), Bodies: m.rng.Uint64N(m.status().Sequence + 1)}).Encode())
	case n < 21:
		m.resendSome()
	case n == 21:
		m.eraseOne()
	case n == 22:
		m.evictSome()
	case n == 23:
		m.clockWasAhead()
	default:
		m.apply((&RecordOutcomes{Stamp: m.stamp, Term: m.term - 1, Cursor: 1 << 40}).Encode())
	}
}

func (m *model) publish() {
	var events []NewEvent
	for range 1 + m.rng.IntN(4) {
		m.ids++
		var webhooks []uint32
		for h := uint32(1); h <= 4; h++ {
			if m.rng.IntN(2) == 0 {
				webhooks = append(webhooks, h)
			}
		}
		events = append(events, m.event(fmt.Sprint("evt-", m.ids), webhooks...))
	}

	command := (&Accept{Stamp: m.stamp, Events: events}).Encode()
	if m.packs {
		command = m.packed(events...).Encode()
	}
	for _, e := range m.apply(command).Events {
		for _, target := range e.Targets {
			m.state[place{e.Sequence, target.Webhook}] = relay.Pending
		}
	}
}

// open returns the deliveries for which a dispatcher could record an outcome, in order.
func (m *model) open() []place {
	var open []place
	for p, s := range m.state {
		if !s.Terminal() {
			open = append(open, p)
		}
	}
	slices.SortFunc(open, func(a, b place) int {
		if a.sequence != b.sequence {
			return int(a.sequence) - int(b.sequence)
		}
		return int(a.webhook) - int(b.webhook)
	})
	return open
}

func (m *model) deliver() {
	var outcomes []*relay.Outcome
	results := []relay.State{relay.Succeeded, relay.Succeeded, relay.Retrying, relay.Dead, relay.Cancelled, relay.Filtered, relay.Backlog}
	for _, p := range m.open() {
		if m.rng.IntN(3) != 0 {
			continue
		}
		o := m.outcome(p.sequence, p.webhook, results[m.rng.IntN(len(results))], 1+m.rng.IntN(3))
		if o.State == relay.Backlog {
			o.Attempt = 0
		}
		if m.rng.IntN(4) == 0 || o.State == relay.Retrying { // as the dispatcher does
			o.Details = []byte(`{"b":"eA=="}`)
		}
		o.HadRow = m.state[p] != relay.Pending
		m.state[p] = o.State
		if m.erased[p.sequence] && (!o.State.Terminal() || o.State == relay.Dead) {
			m.state[p] = relay.Cancelled
		}
		outcomes = append(outcomes, o)
	}
	cursor := m.status().Sequence
	for p, s := range m.state {
		if s == relay.Pending {
			cursor = min(cursor, p.sequence-1)
		}
	}
	c := &RecordOutcomes{Stamp: m.stamp, Term: m.term, Cursor: cursor, Outcomes: outcomes, InRuns: m.rng.IntN(3) > 0}
	for i, o := range outcomes {
		if o.State == relay.Dead && m.rng.IntN(2) == 0 { // a dead letter may raise a system event
			m.ids++
			c.SystemEvents = append(c.SystemEvents, SystemEvent{i, m.event(fmt.Sprint("system-", m.ids), uint32(1+m.rng.IntN(4)))})
		}
	}
	result := m.apply(c.Encode())
	if len(result.Events) != len(c.SystemEvents) {
		m.t.Fatalf("%d system events became %d events", len(c.SystemEvents), len(result.Events))
	}
	for _, e := range result.Events {
		m.state[place{e.Sequence, e.Targets[0].Webhook}] = relay.Pending
	}
}

func (m *model) replaySome() {
	webhook := uint32(1 + m.rng.IntN(4))
	c := &Replay{Stamp: m.stamp, Webhook: webhook, Revision: uint32(m.rng.IntN(3))}
	for _, f := range m.failures(webhook) {
		if m.rng.IntN(2) == 0 {
			c.Failures = append(c.Failures, f.ID)
			if f.State == relay.Dead {
				m.state[place{f.Sequence, webhook}] = relay.Replaying
			}
		}
	}
	m.apply(c.Encode())
}

// resendSome resends some events to a webhook, whether it was a target or not. Pending deliveries must not change.
func (m *model) resendSome() {
	s := m.status()
	c := &Resend{Stamp: m.stamp, Webhook: uint32(1 + m.rng.IntN(4)), Revision: uint32(1 + m.rng.IntN(2)), Missing: m.rng.IntN(2) == 0, AsAccepted: m.rng.IntN(2) == 0}
	sent := 0
	for sequence := uint64(1); sequence <= s.Sequence+1; sequence++ {
		if m.rng.IntN(4) != 0 {
			continue
		}
		c.Sequences = append(c.Sequences, sequence)
		e, err := LoadEvent(m.rows, sequence)
		if err != nil {
			m.t.Fatal(err)
		}
		p := place{sequence, c.Webhook}
		was, targeted := m.state[p]
		missed := !targeted || was == relay.Dead || was == relay.Cancelled
		if e == nil || e.Data == nil || sequence <= s.ExpiredThrough || targeted && !was.Terminal() || c.Missing && !missed {
			continue
		}
		m.state[p] = relay.Replaying
		sent++
	}
	if got := len(m.apply(c.Encode()).Resent); got != sent {
		m.t.Fatalf("%d sent again, want %d", got, sent)
	}
}

// eraseOne erases an event. Its failures are cancelled; its pending deliveries wait for the dispatcher to cancel them.
func (m *model) eraseOne() {
	s := m.status()
	sequence := 1 + m.rng.Uint64N(s.Sequence+1)
	e, err := LoadHeader(m.rows, sequence)
	if err != nil {
		m.t.Fatal(err)
	}
	for webhook := uint32(1); webhook <= 4; webhook++ {
		p := place{sequence, webhook}
		switch was, ok := m.state[p]; {
		case !ok || e == nil || m.erased[sequence]:
		case was == relay.Dead && m.deadLetter(p):
			m.state[p] = relay.Cancelled
		case was != relay.Pending && !was.Terminal():
			m.state[p] = relay.Retrying
		}
	}
	if got := m.apply((&Erase{Stamp: m.stamp, Sequence: sequence}).Encode()).Erased; (got != nil) != (e != nil) {
		m.t.Fatalf("erased %+v, of event %+v", got, e)
	}
	m.erased[sequence] = e != nil
}

// expireSome expires old events. Pending deliveries become dead letters. Only ended deliveries, old failures and erased
// events may disappear.
func (m *model) expireSome() {
	s := m.status()
	c := &Expire{Stamp: m.stamp, From: 1, Floor: m.rng.Uint64N(s.Sequence + 1), FailedBefore: m.stamp - 2*3600_000, Details: m.rng.Uint64N(s.LastAttempt + 1)}
	m.apply(c.Encode())
	floor := min(c.Floor, s.Cursor)
	for p, was := range m.state {
		e, err := LoadHeader(m.rows, p.sequence)
		if err != nil {
			m.t.Fatal(err)
		}
		switch {
		case e == nil && (p.sequence > floor || !was.Terminal() && !m.erased[p.sequence]):
			// Only pending deliveries of an erased event are cancelled.
			m.t.Fatalf("delivery %v was %v and is gone", p, was)
		case e == nil:
			delete(m.state, p)
		case p.sequence <= floor && !was.Terminal():
			m.state[p] = relay.Dead
			if m.erased[p.sequence] {
				m.state[p] = relay.Cancelled
			}
		}
	}
}

// evictSome deletes failures. Expired events that were kept for them are deleted too, as are those kept for a failure
// that has since been replayed.
func (m *model) evictSome() {
	s := m.status()
	from := m.rng.Uint64N(s.Sequence + 1)
	to := from + m.rng.Uint64N(10)
	m.apply((&EvictFailures{Stamp: m.stamp, From: from, To: to}).Encode())
	outlived, _, err := FindReplayed(m.rows, 0, m.rng.Uint64N(2*s.LastAttempt+1), 10)
	if err != nil {
		m.t.Fatal(err)
	}
	m.apply((&DeleteReplayed{Stamp: m.stamp, Sequences: append(outlived, s.ExpiredThrough+1)}).Encode())
	for p, was := range m.state {
		e, err := LoadHeader(m.rows, p.sequence)
		if err != nil {
			m.t.Fatal(err)
		}
		if p.sequence >= from && p.sequence <= min(to, s.Cursor) && m.deadLetter(p) {
			m.t.Fatalf("delivery %v keeps its failure", p)
		}
		if e == nil {
			if !was.Terminal() || p.sequence > s.ExpiredThrough {
				m.t.Fatalf("delivery %v was %v and is gone", p, was)
			}
			delete(m.state, p)
		}
	}
}

// compare checks every delivery against the model, and the sums of the statistics against the states.
func (m *model) compare() {
	m.t.Helper()
	for p, want := range m.state {
		if got := m.delivery(p.sequence, p.webhook).State; got != want && (got != relay.Dead || m.deadLetter(p)) {
			m.t.Fatalf("delivery %v is %v, want %v", p, got, want)
		}
	}
	for webhook := uint32(1); webhook <= 4; webhook++ {
		c := m.stats(webhook)
		ended := c.Count(relay.Succeeded) + c.Count(relay.Dead) + c.Count(relay.Filtered) + c.Count(relay.Cancelled)
		pending := int64(0)
		for p, s := range m.state {
			if p.webhook == webhook && !s.Terminal() {
				pending++
			}
		}
		if created := c[Counter{Kind: CountCreated}]; created != ended+pending {
			m.t.Fatalf("webhook %d: %d created, %d ended, %d pending", webhook, created, ended, pending)
		}
	}
}

// deadLetter reports whether a dead delivery still has its failure. Old failures are deleted, and the event then keeps
// only the outcome.
func (m *model) deadLetter(p place) bool {
	row, ok, err := LoadDeliveryRow(m.rows, p.sequence, p.webhook)
	return err == nil && ok && row.State == relay.Dead
}

// check compares the tables with each other: every row must have its counterpart.
func (r *rig) check() {
	r.t.Helper()
	index, rows := map[string]bool{}, 0
	has := func(key []byte) bool { _, ok := r.rows.Rows[string(key)]; return ok }
	for k, v := range r.rows.Rows {
		key := []byte(k)
		switch key[0] {
		case tableDelivery:
			p, err := decodeDeliveryRow(v)
			sequence, webhook := be64(key[1:]), be32(key[9:])
			e, fault := LoadHeader(r.rows, sequence)
			hasData, dataErr := HasData(r.rows, sequence)
			ok := cmp.Or(err, fault, dataErr) == nil && e != nil && hasData == (e.ErasedAt == 0)
			ok = ok && has(keyOrderingGroup(webhook, p.OrderingGroup, sequence)) == (p.OrderingGroup != 0)
			switch p.State {
			case relay.Retrying, relay.Replaying:
				ok = ok && has(keyTimer(p.Due, sequence, webhook))
			case relay.Backlog:
				ok = ok && has(state.KeyByWebhook(tableBacklog, webhook, sequence))
			case relay.Dead:
				ok = ok && p.Failure != 0 && e.ErasedAt == 0
			}
			if p.Failure != 0 {
				ok = ok && has(state.KeyByWebhook(tableDead, webhook, p.Failure))
			}
			if !ok {
				r.t.Fatalf("delivery row %x %+v stands alone", key, p)
			}
		case tableFeed:
			row, err := decodeFeedRow(v)
			for i, webhook := range row.webhooks {
				entry := &numberedFeedRow{be64(key[1:]), row}
				n := entry.first + uint64(i)
				attempt, readErr := attemptCache{}.read(r.rows, entry, webhook, n)
				if err := cmp.Or(err, readErr); err != nil || webhook != 0 && attempt == nil {
					r.t.Fatalf("attempt %d of %d is in the order and nowhere else: %v", n, webhook, err)
				}
			}
		case tableTimer:
			v, ok := r.rows.Rows[string(keyDelivery(be64(key[9:]), be32(key[17:])))]
			if p, err := decodeDeliveryRow(v); !ok || err != nil || uint64(p.Due) != be64(key[1:]) || p.State == relay.Backlog || p.State == relay.Dead {
				r.t.Fatalf("timer %x without its delivery row", key)
			}
		case tableOrderingGroup:
			v, ok := r.rows.Rows[string(keyDelivery(be64(key[13:]), be32(key[1:])))]
			if p, err := decodeDeliveryRow(v); !ok || err != nil || p.OrderingGroup != be64(key[5:]) {
				r.t.Fatalf("ordering group row %x without its delivery row", key)
			}
		case tableBacklog:
			v, ok := r.rows.Rows[string(keyDelivery(be64(key[5:]), be32(key[1:])))]
			if p, err := decodeDeliveryRow(v); !ok || err != nil || p.State != relay.Backlog {
				r.t.Fatalf("backlog row %x without its delivery row", key)
			}
		case tableDead:
			f, err := decodeFailure(v)
			want := binary.BigEndian.AppendUint64(bytes.Clone(key[1:5]), be64(key[5:]))
			if err != nil || !bytes.Equal(r.rows.Rows[string(keyFailure(f.ID))], want) {
				r.t.Fatalf("dead letter %x cannot be found by its id %s", key, f.ID)
			}
			if !has(state.KeyByNumber(tableEvent, f.Sequence)) || f.State != relay.Succeeded && !has(keyDelivery(f.Sequence, be32(key[1:]))) {
				r.t.Fatalf("dead letter %+v without its event or delivery", f)
			}
		case tableFailure:
			if !has(state.KeyByWebhook(tableDead, be32(v), be64(v[4:]))) {
				r.t.Fatalf("failure %s points nowhere", key[1:])
			}
		case tableID:
			if row, err := decodeIDRow(v); err != nil || !has(state.KeyByNumber(tableEvent, row.sequence)) {
				r.t.Fatalf("id %s of an event that is gone", key[5:])
			}
		case tableEvent:
			e, err := decodeEvent(be64(key[1:]), v)
			if err != nil || !has(keyID(e.Tenant, e.OrderingKey, e.ID)) {
				r.t.Fatalf("event %x without its id", key)
			}
			eachIndexTerm(e, func(x indexTerm) { index[string(x.key(BlockOf(e.Sequence)))] = true })
		case tableIndex:
			rows++
		case tableDetailsIndex:
			e, err := LoadHeader(r.rows, be64(key[1:]))
			if err != nil || e == nil || e.ErasedAt != 0 && has(state.KeyByNumber(tableDetails, be64(key[9:]))) {
				r.t.Fatalf("evidence %x of an event that is gone or erased", key)
			}
		}
	}
	_, failed, err := CountByWebhook(r.rows)
	if err != nil {
		r.t.Fatal(err)
	}
	for webhook, n := range r.failed {
		if n != int(failed[webhook]) {
			r.t.Fatalf("the results count %d failed deliveries of webhook %d, there are %d", n, webhook, failed[webhook])
		}
	}
	for k := range index {
		if !has([]byte(k)) {
			r.t.Fatalf("an event is not found by %x", k)
		}
	}
	if rows != len(index) {
		r.t.Fatalf("%d rows of the index, %d find an event", rows, len(index))
	}
}
