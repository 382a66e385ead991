package relay

import "encoding/binary"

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
	// Judged is set if a rule or an AttemptResponse, and not the status code, decided whether the attempt succeeded.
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
	// Response is the event that the response has become, with its id; only if State is Succeeded. It is accepted like
	// SystemEvents, unless the delivery's event was erased.
	Response *Event `json:",omitempty" since:"12"`
}

// Fails reports whether the delivery is a listed failure after this outcome.
func (o *Outcome) Fails() bool { return o.State == Dead || o.AwaitsResend }

// TimedOut reports whether the attempt has timed out here or at a proxy, so that the receiver may still work on it.
func (o *Outcome) TimedOut() bool {
	return o.StatusCode == 504 || ParseAttemptError(o.Error).Code == AttemptTimeout
}

// AttemptDetails are the details of an attempt that is kept in full. The request's path, headers and body are not
// stored: they are rebuilt from the event by running its plugin chain again. Only those of a test are stored.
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
	// Masked is true if secrets were masked before the details were stored.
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

// The names of a webhook's rules.
const (
	RuleSuccess     = "success"
	RuleGiveUp      = "give_up"
	RuleBackOff     = "back_off"
	RuleItemSuccess = "item_success"
	RuleItemGiveUp  = "item_give_up"
)

var ruleNames = []string{RuleSuccess, RuleGiveUp, RuleBackOff, RuleItemSuccess, RuleItemGiveUp}

// MayQuoteEvent reports whether the error has a text from a plugin or receiver.
func (o *Outcome) MayQuoteEvent() bool {
	return o.Error != "" && ParseAttemptError(o.Error).Quote != nil
}

// OmitItemResult removes the result of the item from the error.
func (o *Outcome) OmitItemResult() {
	if o.Error != "" {
		o.Error = ParseAttemptError(o.Error).WithoutItemResult().String()
	}
}

// Rule returns the name of the rule that decided the attempt, or "".
func (a *Attempt) Rule() string {
	e := ParseAttemptError(a.Error)
	if e.Rule == "" && a.Judged && e.Code != AttemptResponse {
		return RuleSuccess
	}
	return e.Rule
}

// ReceiverUp reports whether the receiver has accepted the event or blamed it.
func (a *Attempt) ReceiverUp() bool {
	e := ParseAttemptError(a.Error)
	if e.BackedOff() {
		return false
	}

	if HTTPClass(a.StatusCode).Has(ClassUp) && e.Code != AttemptSMTP {
		return true
	}
	if a.Judged && (HTTPFault(a.StatusCode) || a.Error != "") {
		return HTTPClass(a.StatusCode).Has(ClassAccepted)
	}
	return a.State == Succeeded
}

// Uncounted says why a failed attempt doesn't use up one of its delivery's attempts.
type Uncounted uint8

// The values of Uncounted.
const (
	Counted            Uncounted = iota
	UncountedProbe               // the circuit breaker was open
	UncountedBatch               // the event is sent in a smaller batch next
	UncountedNodeFault           // a node has caused the failure
	UncountedLogin               // the webhook waits for a new login, or for the cluster to finish a refresh
	UncountedTooFast             // the receiver accepts events, but has asked to slow down
)

// ForReceiver reports whether the attempt also says nothing about the receiver's health.
func (u Uncounted) ForReceiver() bool { return u == UncountedNodeFault || u == UncountedLogin }

// SetUncounted records the effects of a reason. The reason itself is not stored.
func (o *Outcome) SetUncounted(reason Uncounted) {
	o.UncountedForDelivery = reason != Counted
	o.UncountedForReceiver = reason.ForReceiver()
}

// Proof is what every attempt keeps of its request and its response, however busy the webhook is. It lasts as long as
// AttemptDetails do, and is erased with its event.
type Proof struct {
	// RequestHash identifies a request that plugins or a format have made. It is 0 if the event was sent unchanged.
	RequestHash uint64 `json:",omitempty"`
	// Response is nil if the response had no body, or if the attempt's details have it.
	Response *ResponseStart `json:",omitempty"`
}

// MaxResponseStart is the maximum size of ResponseStart.Body, in bytes.
const MaxResponseStart = 256

// ResponseStart is the start of a response's body, with its secrets masked. Attempts share it, so it never changes.
type ResponseStart struct {
	Body      []byte
	Truncated bool `json:",omitempty"`
	// Batch has the sequences of the request's events if it had several. The response may quote any of them, so the
	// erasure of one removes it from the attempts of all.
	Batch []uint64 `json:",omitempty"`
}
