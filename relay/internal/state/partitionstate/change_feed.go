package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// The change feed of a partition has its events and its attempts in commit order. The order is the same on every
// replica and after every restart, so a reader can stop anywhere and continue from there. An event is identified by its
// sequence, an attempt by its log index. For each raft entry that logged attempts, a feed row stores the last event
// before them and their webhooks.

// FeedPosition is a position in the change feed: after an event and after an attempt.
type FeedPosition struct{ Sequence, Number uint64 }

// FeedEnd returns the end of the change feed.
func (s *Status) FeedEnd() FeedPosition { return FeedPosition{s.Sequence, s.LastAttempt} }

// feedRow lists the attempts that one raft entry logged. Its key is the log index of the first.
type feedRow struct {
	day      uint32
	sequence uint64   // of the last event before these attempts
	webhooks []uint32 // one per log index; 0: no attempt was logged under it
}

func (r *feedRow) encode() []byte {
	b := codec.AppendUints(append(make([]byte, 0, 16+3*len(r.webhooks)), 0), uint64(r.day), r.sequence)
	for _, w := range r.webhooks {
		b = binary.AppendUvarint(b, uint64(w))
	}
	return b
}

func decodeFeedRow(v []byte) (r feedRow, err error) {
	d := codec.NewRow(v)
	r.day, r.sequence = d.Uint32(), d.Uint()
	r.webhooks = make([]uint32, 0, len(d.Rest()))
	for len(d.Rest()) > 0 {
		r.webhooks = append(r.webhooks, d.Uint32())
	}
	return r, d.End()
}

// noteAttempt records that the newest log index belongs to an attempt of webhook.
func (a *applier) noteAttempt(webhook uint32) {
	n := a.fsm.status.LastAttempt - a.firstAttempt
	for uint64(len(a.loggedWebhooks)) < n {
		a.loggedWebhooks = append(a.loggedWebhooks, 0)
	}
	a.loggedWebhooks = append(a.loggedWebhooks, webhook)
}

// attemptKey returns the key of a logged attempt and its webhook.
func (a *applier) attemptKey(logIndex uint64) (key []byte, webhook uint32, ok bool) {
	row, err := feedRowOf(a, logIndex)
	if a.setErr(err); !row.covers(logIndex) {
		return nil, 0, false
	}
	webhook = row.webhooks[logIndex-row.first]
	return keyAttempt(row.day, webhook, logIndex), webhook, true
}

// writeFeedRow writes the feed row of the raft entry. System events that the entry accepts come after its attempts in
// the feed.
func (a *applier) writeFeedRow(stamp int64) {
	if len(a.loggedWebhooks) > 0 {
		row := feedRow{day: dayOf(stamp), sequence: a.lastEvent, webhooks: a.loggedWebhooks}
		a.set(state.KeyByNumber(tableFeed, a.firstAttempt), row.encode())
	}
}

// FeedRecord is an event or an attempt, with the position after it.
type FeedRecord struct {
	FeedPosition
	// Event includes its data. For an attempt, it is the attempt's event. It is nil if the attempt was a test, or if
	// the event has expired.
	Event   *relay.Event
	Attempt *relay.Attempt // nil: the record is about the event itself
}

// FeedFilter selects records by tenant and webhook. Webhook must also return true if the tenant of the webhook is
// unknown.
type FeedFilter struct {
	Tenant  func(tenant uint32) bool
	Webhook func(webhook uint32) bool
	// Parts is the number of calls that share the limit of bytes; 0 means 1.
	Parts int
}

// maxFeedBytes bounds the data that one call of ReadFeed returns.
const maxFeedBytes = 256 << 10

// ReadFeed reads the change feed after one position, up to another, and returns the position that it reached. It reads
// at most limit records, including those that the filter excludes.
func ReadFeed(r state.Reader, after, to FeedPosition, limit int, want FeedFilter) (steps []FeedRecord, reached FeedPosition, err error) {
	f := &feedReader{r: r, at: after, to: to, left: limit, want: want, events: map[uint64]*relay.Event{}}
	rows, all, err := f.rows()
	if err != nil {
		return nil, after, err
	}
	// If more feed rows follow, events after the last row that was read must wait for their attempts.
	last := to.Sequence
	if !all {
		last = min(last, max(after.Sequence, rows[len(rows)-1].sequence))
	}
	if err := f.headers(last); err != nil {
		return nil, after, err
	}
	for i := range rows {
		if err := f.eventsUpTo(min(rows[i].sequence, to.Sequence)); err != nil {
			return nil, after, err
		}
		if err := f.attempts(&rows[i]); err != nil {
			return nil, after, err
		}
	}
	if err := f.eventsUpTo(last); err != nil {
		return nil, after, err
	}
	if all && !f.full() {
		f.at = to // log indexes without an attempt have no feed row
	}
	return f.steps, f.at, nil
}

type feedReader struct {
	r       state.Reader
	at, to  FeedPosition
	left    int // records that may still be read
	bytes   int
	want    FeedFilter
	pending []*relay.Event // events after at, without data, ascending; excluded ones have Sequence and Tenant only
	events  map[uint64]*relay.Event
	steps   []FeedRecord
}

// full reports whether a limit of the call is reached.
func (f *feedReader) full() bool { return f.left <= 0 || f.bytes >= maxFeedBytes/max(1, f.want.Parts) }

type numberedFeedRow struct {
	first uint64
	feedRow
}

// rows returns enough feed rows for the records that may still be read. all reports whether no row follows them.
func (f *feedReader) rows() (found []numberedFeedRow, all bool, err error) {
	if f.at.Number >= f.to.Number {
		return nil, true, nil
	}
	// Begin with the row of the next log index, or the one before it.
	lower, _, err := state.FirstRow(f.r, []byte{tableFeed}, state.KeyByNumber(tableFeed, f.at.Number+2), true)
	if err != nil {
		return nil, false, err
	}
	if lower == nil {
		lower = state.KeyByNumber(tableFeed, f.at.Number+1)
	}
	attempts := uint64(0)
	for k, row := range state.Rows(f.r, lower, state.KeyByNumber(tableFeed, f.to.Number+1), false, decodeFeedRow, &err) {
		if attempts >= uint64(f.left) {
			return found, false, nil
		}
		first := be64(k[1:])
		if end := first + uint64(len(row.webhooks)); end > f.at.Number+1 {
			attempts += end - max(first, f.at.Number+1)
			found = append(found, numberedFeedRow{first, row})
		}
	}
	return found, true, err
}

// headers reads the events up to sequence last, as many as may still be read, without their data.
func (f *feedReader) headers(last uint64) (err error) {
	if f.at.Sequence >= last {
		return nil
	}
	for k, v := range state.Scan(f.r, state.KeyByNumber(tableEvent, f.at.Sequence+1), state.KeyByNumber(tableEvent, last+1), false, &err) {
		d := codec.NewReader(v)
		_, tenant := readHeaderStart(&d)
		e := &relay.Event{Sequence: be64(k[1:]), Tenant: tenant}
		if d.Malformed() || f.want.Tenant(tenant) {
			if e, err = decodeEvent(e.Sequence, v); err != nil {
				return err
			}
		}
		if f.pending = append(f.pending, e); len(f.pending) >= f.left {
			break
		}
	}
	return err
}

// eventsUpTo returns the events up to a sequence and moves the position past them.
func (f *feedReader) eventsUpTo(sequence uint64) error {
	for len(f.pending) > 0 && f.pending[0].Sequence <= sequence && !f.full() {
		e := f.pending[0]
		f.pending = f.pending[1:]
		f.at.Sequence, f.left = e.Sequence, f.left-1
		if !f.want.Tenant(e.Tenant) {
			continue
		}
		if err := f.load(e); err != nil {
			return err
		}
		f.steps = append(f.steps, FeedRecord{FeedPosition: f.at, Event: e})
	}
	if !f.full() {
		f.at.Sequence = max(f.at.Sequence, sequence) // skip expired events
	}
	return nil
}

// load reads the data of an event and caches the event for its attempts.
func (f *feedReader) load(e *relay.Event) (err error) {
	e.Data, err = LoadData(f.r, e.Sequence)
	f.events[e.Sequence] = e
	f.bytes += 256 + len(e.Data)
	return err
}

// attempts returns the attempts of a feed row and moves the position past them.
func (f *feedReader) attempts(row *numberedFeedRow) error {
	runs := attemptCache{}
	for i, webhook := range row.webhooks {
		logIndex := row.first + uint64(i)
		if logIndex <= f.at.Number {
			continue
		}
		if logIndex > f.to.Number || f.full() {
			return nil
		}
		f.at.Number, f.left = logIndex, f.left-1
		if webhook == 0 || !f.want.Webhook(webhook) {
			continue
		}
		v, err := runs.read(f.r, row, webhook, logIndex)
		if v != nil {
			err = f.attempt(webhook, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// attempt returns the attempt at the current position.
func (f *feedReader) attempt(webhook uint32, v []byte) error {
	a, err := decodeAttempt(v)
	if err != nil {
		return err
	}
	a.LogIndex, a.Webhook = f.at.Number, webhook
	f.bytes += 512
	step := FeedRecord{FeedPosition: f.at, Attempt: &a}
	if !a.Test {
		if step.Event, err = f.event(a.Sequence); err != nil {
			return err
		}
		if e := step.Event; e != nil {
			a.EventID, a.EventType, a.OrderingKey = e.ID, e.Type, e.OrderingKey
		}
	}
	f.steps = append(f.steps, step)
	return nil
}

// event returns an attempt's event, with its data.
func (f *feedReader) event(sequence uint64) (*relay.Event, error) {
	if e, ok := f.events[sequence]; ok {
		return e, nil
	}
	e, err := LoadHeader(f.r, sequence)
	if err != nil || e == nil {
		return nil, err
	}
	return e, f.load(e)
}
