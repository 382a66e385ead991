package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// Status has the counters and limits of a partition. It is one row, written by every entry.
type Status struct {
	Sequence       uint64 // of the last event
	LastAttempt    uint64 // log index of the last outcome
	Cursor         uint64 // deliveries of events up to this sequence have ended or have a row
	Stamp          int64  // unix ms: the partition's time, which never goes back except by CorrectTime
	Hour           uint32 // the last hour that has a row
	ExpiredThrough uint64 // events up to this sequence are past their retention
	DetailsFrom    uint64 // details of attempts below this log index were deleted
	// Data was deleted up to this sequence, except for events with a pending or failed delivery.
	BodiesEvictedThrough uint64
	// Events were deleted for space up to this sequence, except for those with a pending or failed delivery.
	EvictedThrough uint64 `since:"9"`
	NewestEvicted  int64  `since:"9"` // when the newest of the deleted events was accepted, unix ms
	// EndedThrough is the last event of which a delivery was skipped or withdrawn, maybe during an attempt.
	EndedThrough uint64 `since:"12"`
}

func (s *Status) encode() []byte {
	b := codec.AppendUints(append(make([]byte, 0, 64), 0), s.Sequence, s.LastAttempt, s.Cursor)
	b = binary.AppendVarint(b, s.Stamp)
	b = codec.AppendUints(b, uint64(s.Hour), s.ExpiredThrough, s.DetailsFrom, s.BodiesEvictedThrough)
	if s.EvictedThrough == 0 && s.NewestEvicted == 0 && s.EndedThrough == 0 {
		return b
	}

	b = binary.AppendVarint(binary.AppendUvarint(b, s.EvictedThrough), s.NewestEvicted)
	if s.EndedThrough == 0 {
		return b
	}
	return binary.AppendUvarint(b, s.EndedThrough)
}

func decodeStatus(v []byte) (Status, error) {
	d := codec.NewRow(v)
	s := Status{
		Sequence:             d.Uint(),
		LastAttempt:          d.Uint(),
		Cursor:               d.Uint(),
		Stamp:                d.Sint(),
		Hour:                 d.Uint32(),
		ExpiredThrough:       d.Uint(),
		DetailsFrom:          d.Uint(),
		BodiesEvictedThrough: d.Uint(),
	}
	if len(d.Rest()) > 0 {
		s.EvictedThrough = d.Uint()
		s.NewestEvicted = d.Sint()
	}
	if len(d.Rest()) > 0 {
		s.EndedThrough = d.Uint()
	}
	return s, d.End()
}

// DeliveryRow is the row of a delivery that waits for a retry, is in the backlog, is being replayed, or is a dead
// letter.
type DeliveryRow struct {
	State         relay.State // Retrying, Backlog, Replaying or Dead
	Attempts      int
	Due           int64      // unix ms: when its timer is due, if Retrying or Replaying, or if it AwaitsResend
	Failure       uint64     // position in the dead-letter queue; 0: none. A pending delivery with a position is a replay
	Accepted      int64      // when the event was accepted, unix ms; selects the statistics bucket
	Revision      uint32     // of the plugin chain, if a replay selected another than the target's; otherwise 0
	OrderingGroup uint64     // relay.OrderingGroup; 0: no ordering key
	Job           uint64     `since:"8"`  // the job that queued it and counts its outcome; 0: none
	Dismissed     bool       `since:"9"`  // see relay.Failure.Dismissed
	Before        ResentFrom `since:"12"` // what Withdraw must restore; only while the delivery of a job waits
}

// ResentFrom says which kind of failure a job has queued. Its numbers are stored.
type ResentFrom byte

// The values of ResentFrom.
const (
	FromOther ResentFrom = iota
	FromDismissed
	FromAwaitingResend
)

// versionBeforeShift puts DeliveryRow.Before into two bits of the row's version.
const versionBeforeShift = 4

// versionWithJob is the bit in the version of a DeliveryRow that ends with a job.
const versionWithJob = 4

// versionDismissed is the bit in the version of a DeliveryRow that stores Dismissed.
const versionDismissed = 8

func (d *DeliveryRow) encode() []byte {
	b := append(make([]byte, 0, 32), tailVersion(d.Revision, d.OrderingGroup), byte(d.State))
	b = binary.AppendUvarint(b, uint64(d.Attempts))
	b = binary.AppendVarint(b, d.Due)
	b = binary.AppendUvarint(b, d.Failure)
	if b = appendTail(binary.AppendVarint(b, d.Accepted), d.Revision, d.OrderingGroup); d.Job != 0 {
		b[0] |= versionWithJob
		b = binary.AppendUvarint(b, d.Job)
	}
	if d.Dismissed {
		b[0] |= versionDismissed
	}
	b[0] |= byte(d.Before) << versionBeforeShift
	return b
}

// tailVersion returns the version byte of a row that may end with a revision (bit 0) and an ordering group (bit 1).
func tailVersion(revision uint32, orderingGroup uint64) byte {
	return codec.Flags(revision != 0, orderingGroup != 0)
}

func appendTail(b []byte, revision uint32, orderingGroup uint64) []byte {
	if revision != 0 {
		b = binary.AppendUvarint(b, uint64(revision))
	}
	if orderingGroup != 0 {
		b = binary.BigEndian.AppendUint64(b, orderingGroup)
	}
	return b
}

// readTail reads the revision and the ordering group at the end of a row.
func readTail(d *codec.Reader, version byte) (revision uint32, orderingGroup uint64) {
	if version&1 != 0 {
		revision = d.Uint32()
	}
	if version&2 != 0 {
		orderingGroup = readFixed64(d)
	}
	if tailVersion(revision, orderingGroup) != version {
		d.Fail()
	}
	return revision, orderingGroup
}

// readFixed64 reads a number of eight bytes.
func readFixed64(d *codec.Reader) uint64 {
	if b := d.Take(8); b != nil {
		return be64(b)
	}
	return 0
}

func decodeDeliveryRow(v []byte) (DeliveryRow, error) {
	d := codec.NewReader(v)
	version := d.Byte()
	p := DeliveryRow{State: relay.State(d.Byte()), Attempts: d.Int(), Due: d.Sint(), Failure: d.Uint(), Accepted: d.Sint()}
	p.Revision, p.OrderingGroup = readTail(&d, version&(versionWithJob-1))
	p.Before = ResentFrom(version >> versionBeforeShift)
	p.Dismissed = version&versionDismissed != 0
	if version&versionWithJob != 0 {
		p.Job = d.Uint()
	}
	if p.State > relay.Replaying || p.Before > FromAwaitingResend {
		d.Fail()
	}
	return p, d.End()
}

// idRow tells which event has an id.
type idRow struct {
	sequence uint64
	digest   [DigestSize]byte
	matched  int
	created  int64
}

func (r *idRow) encode() []byte {
	b := binary.AppendUvarint(append(make([]byte, 0, 40), 0), r.sequence)
	b = binary.AppendUvarint(append(b, r.digest[:]...), uint64(r.matched))
	return binary.AppendVarint(b, r.created)
}

func decodeIDRow(v []byte) (r idRow, err error) {
	d := codec.NewRow(v)
	r.sequence = d.Uint()
	copy(r.digest[:], d.Take(DigestSize))
	r.matched, r.created = d.Int(), d.Sint()
	return r, d.End()
}

const (
	attemptHasDetails = 1 << iota
	attemptTest
	attemptReplay
	attemptJudged
	attemptInBatch
	attemptHasRequestVersion
)

// appendAttempt appends the log row of an attempt. The event's id and type are not included, because they are read from
// the event's row. Only the event of a test has no row.
func appendAttempt(b []byte, o *relay.Outcome, replay bool) []byte {
	flags := codec.Flags(o.Details != nil, o.Test, replay, o.Judged, o.Batch != nil, o.RequestVersion != 0)
	end := o.State
	if o.AwaitsResend {
		end = relay.Dead
	}

	b = append(b, 0, byte(end), flags)
	b = appendRequest(binary.AppendUvarint(b, o.Sequence), o)
	if o.Test {
		b = codec.AppendBytes(b, o.EventID)
		b = codec.AppendBytes(b, o.EventType)
	}
	if o.Batch != nil {
		b = appendBatch(b, o.Batch)
	}
	if o.RequestVersion != 0 {
		b = binary.AppendUvarint(b, uint64(o.RequestVersion))
	}
	return b
}

// readRequestVersion reads a version that a flag has announced. Version 0 is never written.
func readRequestVersion(d *codec.Reader) uint32 {
	version := d.Uint32()
	if version == 0 {
		d.Fail()
	}
	return version
}

func appendBatch(b []byte, batch *relay.SentBatch) []byte {
	return binary.AppendUvarint(codec.AppendBytes(b, batch.ID), uint64(batch.Size))
}

// readBatch reads a batch, and needs no memory for it if it is the likely one, which may be nil.
func readBatch(d *codec.Reader, likely *relay.SentBatch) *relay.SentBatch {
	id, size := d.Bytes(), d.Int()
	if likely != nil && string(id) == likely.ID && size == likely.Size {
		return likely
	}
	return &relay.SentBatch{ID: string(id), Size: size}
}

// appendRequest appends the fields that describe the request of an attempt and its response.
func appendRequest(b []byte, o *relay.Outcome) []byte {
	b = codec.AppendUints(b, uint64(o.Attempt), uint64(o.StatusCode))
	b = binary.AppendVarint(codec.AppendBytes(b, o.Error), o.StartedAt)
	b = binary.AppendVarint(binary.AppendUvarint(b, uint64(o.DurationUS)), o.NextAt)
	return codec.AppendBytes(binary.AppendUvarint(b, uint64(o.ResponseBytes)), o.Node)
}

// encodeAttempt encodes an attempt that was read from its row.
func encodeAttempt(a *relay.Attempt) []byte {
	o := relay.Outcome{Sequence: a.Sequence, State: a.State, Test: a.Test, Attempt: a.Attempt, StatusCode: a.StatusCode, Error: a.Error, StartedAt: a.StartedAt,
		DurationUS: a.DurationUS, NextAt: a.NextAt, ResponseBytes: a.ResponseBytes, Node: a.Node, EventID: a.EventID, EventType: a.EventType, Judged: a.Judged, Batch: a.Batch}
	o.RequestVersion = a.RequestVersion
	if a.HasDetails {
		o.Details = []byte{}
	}
	return appendAttempt(nil, &o, a.Replay)
}

func decodeAttempt(v []byte) (a relay.Attempt, err error) {
	d := codec.NewRow(v)
	a.State = relay.State(d.Byte())
	if a.State > relay.Replaying {
		d.Fail()
	}
	flags := d.Byte()
	a.HasDetails, a.Test, a.Replay = flags&attemptHasDetails != 0, flags&attemptTest != 0, flags&attemptReplay != 0
	a.Judged = flags&attemptJudged != 0
	a.Sequence, a.Attempt, a.StatusCode, a.Error = d.Uint(), d.Int(), d.Int(), d.String()
	a.StartedAt, a.DurationUS, a.NextAt, a.ResponseBytes, a.Node = d.Sint(), int64(d.Int()), d.Sint(), d.Int(), d.String()
	if a.Test {
		a.EventID, a.EventType = d.String(), d.String()
	}
	if flags&attemptInBatch != 0 {
		a.Batch = readBatch(&d, nil)
	}
	if flags&attemptHasRequestVersion != 0 {
		a.RequestVersion = readRequestVersion(&d)
	}
	return a, d.End()
}

func encodeFailure(f *relay.Failure) []byte {
	b := binary.AppendUvarint(append(make([]byte, 0, 128), 0, byte(f.State)), f.Sequence)
	b = codec.AppendBytes(b, f.EventID)
	b = codec.AppendBytes(b, f.EventType)
	b = codec.AppendBytes(b, f.ID)
	b = codec.AppendUints(b, uint64(f.Attempts), uint64(f.StatusCode))
	b = codec.AppendBytes(b, f.Error)
	b = binary.AppendVarint(b, f.CreatedAt)
	if b = binary.AppendVarint(b, f.FailedAt); f.Outage || f.Dismissed {
		b = append(b, codec.Flags(f.Outage, f.Dismissed))
	}
	return b
}

func decodeFailure(v []byte) (f relay.Failure, err error) {
	d := codec.NewRow(v)
	f.State = relay.State(d.Byte())
	if f.State > relay.Replaying {
		d.Fail()
	}
	f.Sequence, f.EventID, f.EventType, f.ID = d.Uint(), d.String(), d.String(), d.String()
	f.Attempts, f.StatusCode, f.Error, f.CreatedAt, f.FailedAt = d.Int(), d.Int(), d.String(), d.Sint(), d.Sint()
	if len(d.Rest()) > 0 {
		d.Flags(&f.Outage, &f.Dismissed)
	}
	return f, d.End()
}
