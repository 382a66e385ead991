package relay

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
)

// State is the state of a delivery. doc.go lists what leads from one state to the next.
type State uint8

// A delivery starts as Pending. Retrying, Backlog and Replaying deliveries have a row of their own on disk.
// Succeeded, Dead, Filtered, Cancelled and Superseded are terminal until somebody replays or resends the delivery.
const (
	Pending State = iota
	Succeeded
	Retrying
	Dead
	Filtered
	Cancelled
	Backlog
	Replaying
	Superseded // a newer event is sent in its place: see LatestOnly
)

func (s State) String() string {
	return [...]string{
		"pending", "succeeded", "retrying", "dead", "filtered", "cancelled", "pending", "retrying", "superseded",
	}[s]
}

// Terminal reports whether the delivery has ended: only a replay or a resend changes its state.
func (s State) Terminal() bool {
	return s == Succeeded || s == Dead || s == Filtered || s == Cancelled || s == Superseded
}

// Undelivered reports whether the delivery ended without reaching the webhook, although the webhook wanted it.
func (s State) Undelivered() bool { return s == Dead || s == Cancelled }

// Outcome is a result that the dispatcher records for a delivery: of an attempt, or that the delivery went into the
// backlog or was cancelled. Attempt is 0 if no request was made.
type Outcome struct {
	Sequence   uint64
	Webhook    uint32 // ordinal
	EventType  string
	AcceptedAt int64 // when the event was accepted, unix ms; chooses the statistics bucket
	State      State
	// HadRow reports whether the delivery had a row of its own (timer, backlog or replay). The outcome removes that row.
	HadRow bool `json:"Parked"`
	// SetUncounted sets these two.
	UncountedForDelivery bool `json:"Probe"`
	UncountedForReceiver bool `json:"NodeFault,omitempty" since:"9,gateway"`
	// LaterInBatch is set for all events of a batch but one, so that the request counts once for the receiver.
	LaterInBatch bool `json:",omitempty" since:"8,gateway"`
	// Judged is set if a rule, and not the status code, decided whether the attempt succeeded.
	Judged bool `since:"8,gateway"`
	// AcceptedFault is set if that rule has accepted an HTTPFault. The delivery has succeeded, but the attempt counts
	// as a failure for the receiver's health. It is not stored or sent to other nodes.
	AcceptedFault bool `json:"-" since:"-"`
	// Outage is set with Dead by releases before format 12, if an automatic replay job must send the delivery again.
	Outage bool `since:"7,gateway"`
	// AwaitsResend is set with Retrying if the delivery has used up its attempts. It is listed as a failure, but keeps
	// its place behind its ordering key, and is resent from NextAt on. Before format 12, it is only retried.
	AwaitsResend bool `json:",omitempty" since:"12,gateway"`
	// WasFailed is set by the state machine if the delivery was such a failure, so that it didn't count as pending.
	WasFailed bool `json:"-" since:"-"`
	// NewestState is set with Succeeded if older states than the event's must be skipped from now on: see LatestOnly.
	NewestState bool `json:",omitempty" since:"12,gateway"`
	// RequestVersion is the RequestHistory.Version of the webhook with which the attempt was made.
	RequestVersion uint32 `json:",omitempty" since:"9,gateway"`
	// OrderingGroup is set if the delivery had no row. Otherwise the row has it.
	OrderingGroup uint64 `json:"Line"`
	// SupersededBy is the id of the event that is sent in its place; only if State is Superseded.
	SupersededBy string `json:",omitempty" since:"11"`
	// Batch is the request that the event was part of; nil: it was not sent in a batch.
	Batch      *SentBatch `json:",omitempty" since:"8,gateway"`
	Attempt    int        // from 1; 0: no request was made
	StatusCode int        // of the response; 0: there was none
	Error      string     // the text of an AttemptError; "" on success
	StartedAt  int64      // unix ms
	DurationUS int64
	NextAt     int64 // of the next attempt, unix ms; only if State is Retrying
	// BodyBytes is the size of the event that stays in memory until the outcome is committed. It is not stored or sent
	// to other nodes.
	BodyBytes int `json:"-" since:"-"`
	// ResponseBytes is the number of bytes read of the response body.
	ResponseBytes int
	// Details is the encoded AttemptDetails; nil: no details are kept.
	Details []byte `json:"Evidence"`
	Proof   Proof  `json:",omitzero" since:"12,gateway"`
	Node    string
	// Test marks an attempt of POST .../test, which is only logged. The event of a test isn't stored, so EventID has its
	// id.
	Test    bool
	EventID string
	// SystemEvents are events that the gateway raises because of this outcome, without ids. The raft entry that records
	// the outcome also accepts them, if the outcome takes effect.
	SystemEvents []*Event `json:"Notices"`
}

// Fails reports whether the delivery is a listed failure after this outcome.
func (o *Outcome) Fails() bool { return o.State == Dead || o.AwaitsResend }

// TimedOut reports whether the attempt has timed out here or at a proxy, so that the receiver may still work on it.
func (o *Outcome) TimedOut() bool {
	return o.StatusCode == 504 || ParseAttemptError(o.Error).Code == AttemptTimeout
}

// AttemptDetails are the details of an attempt that is kept in full. The request's path, headers and body are not stored:
// they are rebuilt from the event by running its plugin chain again. Only those of a test are stored.
type AttemptDetails struct {
	ResponseHeaders [][2]string  `json:"h,omitempty"`
	ResponseBody    []byte       `json:"b,omitempty"`
	Truncated       bool         `json:"t,omitempty"`
	Remote          string       `json:"r,omitempty"`
	DNSUS           int64        `json:"d,omitempty"`
	ConnectUS       int64        `json:"c,omitempty"`
	TLSUS           int64        `json:"s,omitempty"`
	FirstByteUS     int64        `json:"f,omitempty"`
	RequestHeaders  [][2]string  `json:"q,omitempty"` // that plugins set in a test, with masked values
	TestBody        []byte       `json:"e,omitempty"`
	Plugins         []PluginStep `json:"p,omitempty"` // one per plugin of the chain
	Revision        uint32       `json:"v,omitempty"` // of the chain; 0: the webhook has none
	// Masked is true if secrets were masked before the details were stored. Older nodes ignore it.
	Masked bool `json:"m,omitempty" since:"8,gateway"`

	Method      string `json:"o,omitempty" since:"8,gateway"` // "" is POST
	ContentType string `json:"y,omitempty" since:"8,gateway"` // if plugins set it
	TestPath    string `json:"u,omitempty" since:"8,gateway"` // that plugins set in a test; stored with its secrets masked
}

// Attempt is a row of a webhook's log.
type Attempt struct {
	Sequence      uint64 // of the event; 0 for a test
	LogIndex      uint64 // position in the partition's log of attempts
	Webhook       uint32
	EventID       string
	EventType     string
	OrderingKey   string
	Attempt       int
	State         State
	StatusCode    int
	Error         string
	StartedAt     int64
	DurationUS    int64
	NextAt        int64
	ResponseBytes int
	HasDetails    bool // AttemptDetails are stored
	Test          bool
	Replay        bool
	Judged        bool `since:"8"` // see Outcome.Judged
	Node          string

	Batch *SentBatch `json:",omitempty" since:"8"` // see Outcome.Batch

	RequestVersion uint32 `json:",omitempty" since:"9"` // see Outcome.RequestVersion

	Proof Proof `json:",omitzero" since:"12"` // not part of the row; zero unless the reader has loaded it
}

// AwaitedResend reports whether the attempt has left its delivery as a failure that is resent automatically.
func (a *Attempt) AwaitedResend() bool { return a.State == Dead && a.NextAt != 0 }

// SentBatch describes a request whose body joins events.
type SentBatch struct {
	ID   string `json:"id"`
	Size int    `json:"size"` // number of events
}

// Shared reports whether the request had several events. b may be nil.
func (b *SentBatch) Shared() bool { return b != nil && b.Size > 1 }

// BatchEventType stands for the event type in the headers of a batch.
const BatchEventType = "batch"

// BatchMember identifies an event of a batch. Its id alone does not, because an id can be used again with another
// ordering key, or after the first event has expired.
type BatchMember struct {
	ID, OrderingKey string
	AcceptedAt      int64 // unix ms
}

// NewSentBatch returns the batch of these events. Two batches have the same id only if they have the same events, so
// that a receiver loses nothing if it ignores or overwrites a batch with an id that it knows.
func NewSentBatch(w *Webhook, events ...BatchMember) *SentBatch {
	var members []byte
	for _, e := range events {
		members = append(members, e.ID...)
		members = append(members, 0) // an id has no NUL
		members = binary.AppendVarint(members, e.AcceptedAt)
		members = binary.AppendUvarint(members, uint64(len(e.OrderingKey)))
		members = append(members, e.OrderingKey...)
	}

	id := derive([]byte("batch_"), 'b', w.Tenant, "", string(members), w.Ordinal, 0)
	return &SentBatch{string(id), len(events)}
}

// Failure is a delivery in the dead-letter queue.
type Failure struct {
	ID         string // fail_ + 32 hex
	Sequence   uint64
	QueueIndex uint64 // position in the webhook's dead-letter queue, in the order of failing
	Webhook    uint32
	EventID    string
	EventType  string
	Attempts   int
	StatusCode int
	Error      string
	State      State // Dead, Replaying, or Succeeded ("replayed")
	CreatedAt  int64 // of the event, unix seconds
	FailedAt   int64 // unix ms
	// Outage is set with Dead if the delivery will be resent automatically, and with Succeeded if that has happened.
	Outage    bool `since:"7"`
	Dismissed bool `since:"9"` // it is Dead, and a user has decided that it needs no attention
}

// Open reports whether the failure was neither replayed nor dismissed.
func (f *Failure) Open() bool { return f.State == Dead && !f.Dismissed }

// AwaitsResend reports whether the failure will be resent automatically, as long as its webhook has AutoReplay.
func (f *Failure) AwaitsResend() bool { return f.State == Dead && f.Outage }

// ResentAutomatically reports whether an automatic resend has ended the failure. A replay by its id still sends it.
func (f *Failure) ResentAutomatically() bool { return f.State == Succeeded && f.Outage }

// GivenUp is the error of a failure that a user has made of a waiting delivery.
const GivenUp = string(AttemptGivenUp) + ": a user gave it up"

// DeletedFailures counts failures that were deleted although nobody had replayed them, so their events never arrive.
// It includes Unsent events. The count starts again after a day without such a deletion.
type DeletedFailures struct {
	Reason string `json:"reason"`
	Count  int    `json:"count"`
	Since  int64  `json:"since"` // unix ms
	Until  int64  `json:"until"`
}

// Reasons for which failures are deleted.
const (
	DeletedForSpace    = "disk_space"
	DeletedByAge       = "retention"
	DeletedWithWebhook = "webhook_deleted"
)

// Recent reports whether the last deletion was at most a day before a time (unix ms).
func (d *DeletedFailures) Recent(now int64) bool { return now-d.Until <= 24*3600*1000 }

// FailureID returns the id of a delivery's failure. A delivery that fails again gets the same id.
func FailureID(tenant uint32, orderingKey, eventID string, webhook uint32) string {
	return string(derive([]byte("fail_"), 'f', tenant, orderingKey, eventID, webhook, 0))
}

// DeliveryID returns the id of an event's delivery to a webhook.
func DeliveryID(tenant uint32, orderingKey, eventID string, webhook uint32) string {
	return string(AppendDeliveryID(nil, tenant, orderingKey, eventID, webhook))
}

// AppendDeliveryID appends the result of DeliveryID to dst.
func AppendDeliveryID(dst []byte, tenant uint32, orderingKey, eventID string, webhook uint32) []byte {
	return derive(append(dst, "dlv_"...), 'd', tenant, orderingKey, eventID, webhook, 0)
}

// AttemptID returns the id of an attempt. number is Attempt.LogIndex.
func AttemptID(tenant uint32, orderingKey, eventID string, webhook uint32, number uint64) string {
	return string(derive([]byte("att_"), 'a', tenant, orderingKey, eventID, webhook, number))
}

// derive appends a hash of everything that identifies a delivery. The ordering key belongs to it because older releases
// accepted one event id under several ordering keys.
func derive(dst []byte, kind byte, tenant uint32, orderingKey, eventID string, webhook uint32, n uint64) []byte {
	var buf [320]byte
	b := append(buf[:0], kind)
	b = binary.BigEndian.AppendUint32(b, tenant)
	b = binary.BigEndian.AppendUint32(b, webhook)
	b = binary.BigEndian.AppendUint64(b, n)
	b = append(append(b, eventID...), 0) // an id has no NUL
	sum := sha256.Sum256(append(b, orderingKey...))
	return hex.AppendEncode(dst, sum[:16])
}
