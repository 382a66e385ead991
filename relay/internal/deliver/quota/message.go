package quota

import (
	"encoding/binary"
	"time"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// Nodes exchange two kinds of messages: a request, in which a borrower reports usage and demand, and a
// response with grants. Both start with a version, followed by numbers as varints. A report or a grant starts with
// a bit mask of the fields that follow; the others are zero. Times are nanoseconds before or after the message was
// made, so that clocks need not agree.
const messageVersion = 1

// allFields are flags of every message. Without them, release 0.6.0 doesn't read or send the later fields.
const allFields = 2 | 4

// Limits of reports in a request and grants in a response. Further ones follow in the next message, which is sent at
// once.
const (
	maxReports = 1024
	maxGrants  = 2 * maxReports
)

type request struct {
	incarnation, seq, acked uint64
	requestContact          bool // the receiver of this request should send one too
	shards                  []shardRequest
}

// shardRequest is a borrower's report on one shard. A full sync contains everything that the borrower holds there, and
// voids what it was granted before. It may take several requests: begin is set in the first, more in all but the last.
type shardRequest struct {
	partition, term       uint64 // term 0: not known
	fullSync, begin, more bool
	reports               []usageReport
}

type usageReport struct {
	webhook                  uint32
	inFlight, wants, permits int
	claim                    claim
	outcomes                 health.Outcomes
	receiver                 health.Receiver // in a full sync
}

type response struct {
	seq, number uint64
	more        bool // more grants wait; send another request
	shards      []shardResponse
}

type shardResponse struct {
	partition, term uint64 // term 0: this node is not the owner
	synced          bool   // the owner has the borrower's full state in this term
	grants          []grant
}

type grant struct {
	webhook                     uint32
	slots                       int
	needsPermits, raisesFailing bool
	again                       time.Duration
	permits                     permitRun
	clear                       bool // older permits are void
	receiver                    health.Receiver
}

// fields has the values of a report or a grant, in the order of the message. It either collects them or, if reading is
// set, assigns them.
type fields struct {
	now     time.Time
	values  []int64
	reading bool
}

// numberOfFields is how many fields a report and a grant have at most.
const numberOfFields = 53

func (r *usageReport) visit(f *fields) {
	o := &r.outcomes
	f.int(&r.inFlight)
	f.int(&r.wants)
	f.int(&r.permits)
	f.int(&o.Succeeded)
	f.int(&o.Failed)
	f.past(&o.First)
	f.past(&o.Last)
	f.bool(&o.Sent)
	f.past(&o.Signs.Started)
	f.future(&o.Pause)
	f.int((*int)(&o.Probed))
	f.bool(&o.FailingRaised)
	f.receiver(&r.receiver)
	f.groups(&r.claim.rank)
	f.past(&r.claim.rank.Since)
	f.int(&r.claim.permits)
	f.duration(&r.claim.delay)
	f.int((*int)(&r.claim.rank.Category))
	f.int(&o.Rejected)
	f.int((*int)(&o.Hold))
	f.bool(&o.Tested)
	f.signs(&o.Signs)
	f.pace(&r.receiver)

	if !r.claim.rank.Category.Known() {
		r.claim.rank.Category = turn.First
	}
}

func (g *grant) visit(f *fields) {
	p := &g.permits
	f.int(&g.slots)
	f.bool(&g.needsPermits)
	f.bool(&g.raisesFailing)
	f.duration(&g.again)
	f.offset(&p.first)
	f.int(&p.left)
	f.duration(&p.spacing)
	f.duration(&p.early)
	f.duration(&p.late)
	f.bool(&g.clear)
	f.receiver(&g.receiver)
	f.unused()
	f.pace(&g.receiver)
}

func (f *fields) receiver(r *health.Receiver) {
	b := &r.Breaker
	s := &r.Streak
	f.future(&r.PausedUntil)
	f.past(&b.Opened)
	f.offset(&b.Probe)
	f.duration(&b.Wait)
	if b.Opened.IsZero() {
		*b = health.Breaker{}
	}
	f.int(&s.Failures)
	f.past(&s.First)
	f.past(&s.Last)
	f.bool(&s.Raised)
	f.thousandths(&r.Pace.Slots)
}

// groups uses two fields that release 0.6.0 ignores. It sends 0 or 1 in the second one.
func (f *fields) groups(r *turn.Rank) {
	f.past(&r.GroupServed)
	r.Groups = turn.GroupID(f.next(int64(r.Groups)))
	if r.Groups < turn.SeveralGroups {
		r.Groups = 0
		r.GroupServed = time.Time{}
	}
}

func (f *fields) pace(r *health.Receiver) {
	p := &r.Pace
	f.int((*int)(&r.Breaker.Hold))
	if !r.Breaker.Opened.IsZero() && !r.Breaker.Open() { // after a lost request, release 0.6.0 leaves these fields out
		r.Breaker.Hold = health.HoldAll
	}
	f.int(&r.Streak.Uncounted)
	f.past(&r.Streak.DownSince)
	f.thousandths(&p.Rate.PerSecond)
	f.int((*int)(&p.Cause))
	f.latest(&p.Latest)
	f.bool(&p.Mixed)
	f.past(&p.SlowedAt)
	f.duration(&p.Patience)
}

func (f *fields) signs(s *health.Signs) {
	f.int(&s.Overloads)
	f.int((*int)(&s.Cause))
	f.duration(&s.TimedOutAfter)
	f.int(&s.OtherFailures)
	f.bool(&s.Hung)
	f.unused()
	f.int(&s.Refused)
	f.int(&s.RefusedAgain)
	f.int(&s.Recovered)
	f.latest(&s.Latest)
}

func (f *fields) latest(l *health.Latest) {
	f.past(&l.Accepted)
	f.past(&l.Answered)
	f.duration(&l.Took)
}

func (f *fields) next(v int64) int64 {
	if !f.reading {
		f.values = append(f.values, v)
		return v
	}
	v, f.values = f.values[0], f.values[1:]
	return v
}

// unused keeps the place of a field that no node reads any more.
func (f *fields) unused() { f.next(0) }

func (f *fields) int(v *int)                { *v = int(f.next(int64(*v))) }
func (f *fields) bool(v *bool)              { *v = f.next(int64(codec.Flags(*v))) != 0 }
func (f *fields) duration(v *time.Duration) { *v = time.Duration(f.next(int64(*v))) }
func (f *fields) thousandths(v *float64) {
	if n := f.next(int64(*v * 1000)); f.reading {
		*v = float64(n) / 1000
	}
}

// past is a time that has passed. The zero time stays zero.
func (f *fields) past(v *time.Time) {
	ago := time.Duration(0)
	if !v.IsZero() {
		ago = max(1, f.now.Sub(*v))
	}
	if f.duration(&ago); f.reading && ago != 0 {
		*v = f.now.Add(-ago)
	}
}

// future is a time that matters only if it has not passed. Otherwise it becomes zero.
func (f *fields) future(v *time.Time) {
	in := max(0, v.Sub(f.now))
	if f.duration(&in); f.reading && in != 0 {
		*v = f.now.Add(in)
	}
}

// offset is any time. The zero time becomes now.
func (f *fields) offset(v *time.Time) {
	in := time.Duration(0)
	if !v.IsZero() {
		in = v.Sub(f.now)
	}
	if f.duration(&in); f.reading {
		*v = f.now.Add(in)
	}
}

func appendFields(b []byte, webhook uint32, visit func(*fields), now time.Time) []byte {
	var room [numberOfFields]int64
	f := fields{now: now, values: room[:0]}
	visit(&f)
	mask := uint64(0)
	for i, v := range f.values {
		if v != 0 {
			mask |= 1 << i
		}
	}
	b = codec.AppendUints(b, uint64(webhook), mask)
	for _, v := range f.values {
		if v != 0 {
			b = binary.AppendVarint(b, v)
		}
	}
	return b
}

var errMessage = &relay.Error{
	Code:    relay.CodeUnavailable,
	Message: "cannot read a message from another node: run the same version on all nodes",
}

// readFields reads what appendFields has written after the webhook.
func readFields(r *codec.Reader, visit func(*fields), now time.Time) {
	var values [numberOfFields]int64
	mask := r.Uint()
	for i := range values {
		if mask&1 != 0 {
			values[i] = r.Sint()
		}
		mask >>= 1
	}
	if mask != 0 {
		r.Fail()
	}
	visit(&fields{now: now, values: values[:], reading: true})
}

// readCount reads the number of items that follow, which must not exceed most.
func readCount(r *codec.Reader, most int) int {
	n := r.Count()
	if n > most {
		r.Fail()
		return 0
	}
	return n
}

// readVersion returns a reader of what follows a message's version.
func readVersion(b []byte) codec.Reader {
	r := codec.NewReader(b)
	if r.Uint() != messageVersion {
		r.Fail()
	}
	return r
}

func endMessage(r *codec.Reader) error {
	if r.End() != nil {
		return errMessage
	}
	return nil
}

// maxShards limits the shards in one message.
const maxShards = 4096

func (r *request) encode(now time.Time) []byte {
	b := codec.AppendUints(
		nil,
		messageVersion,
		r.incarnation,
		r.seq,
		r.acked,
		uint64(codec.Flags(r.requestContact))|allFields,
		uint64(len(r.shards)),
	)
	for _, s := range r.shards {
		b = codec.AppendUints(b, s.partition, s.term, uint64(codec.Flags(s.fullSync, s.begin, s.more)), uint64(len(s.reports)))
		for i := range s.reports {
			b = appendFields(b, s.reports[i].webhook, s.reports[i].visit, now)
		}
	}
	return b
}

func decodeRequest(b []byte, now time.Time) (v request, err error) {
	n := readVersion(b)
	v.incarnation, v.seq, v.acked = n.Uint(), n.Uint(), n.Uint()
	v.requestContact = n.Uint()&1 != 0
	for range readCount(&n, maxShards) {
		s := shardRequest{partition: n.Uint(), term: n.Uint()}
		set := n.Uint()
		s.fullSync, s.begin, s.more = set&1 != 0, set&2 != 0, set&4 != 0
		s.reports = make([]usageReport, readCount(&n, maxReports))
		for i := range s.reports {
			s.reports[i].webhook = uint32(n.Uint())
			readFields(&n, s.reports[i].visit, now)
		}
		v.shards = append(v.shards, s)
	}
	return v, endMessage(&n)
}

func (r *response) encode(now time.Time) []byte {
	flags := uint64(codec.Flags(r.more)) | allFields
	b := codec.AppendUints(nil, messageVersion, r.seq, r.number, flags, uint64(len(r.shards)))
	for _, s := range r.shards {
		b = codec.AppendUints(b, s.partition, s.term, uint64(codec.Flags(s.synced)), uint64(len(s.grants)))
		for i := range s.grants {
			b = appendFields(b, s.grants[i].webhook, s.grants[i].visit, now)
		}
	}
	return b
}

func decodeResponse(b []byte, now time.Time) (r response, err error) {
	n := readVersion(b)
	r.seq, r.number = n.Uint(), n.Uint()
	r.more = n.Uint()&1 != 0
	for range readCount(&n, maxShards) {
		s := shardResponse{partition: n.Uint(), term: n.Uint(), synced: n.Uint()&1 != 0}
		s.grants = make([]grant, readCount(&n, maxGrants))
		for i := range s.grants {
			s.grants[i].webhook = uint32(n.Uint())
			readFields(&n, s.grants[i].visit, now)
		}
		r.shards = append(r.shards, s)
	}
	return r, endMessage(&n)
}
