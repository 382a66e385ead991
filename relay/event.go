package relay

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
)

// TestEventPrefix starts the id of a test event, which is sent to one webhook and is not published.
const TestEventPrefix = "evt_test_"

// Event is an accepted event. It is immutable; Data may be shared.
type Event struct {
	// Sequence is the event's position in its partition's commit order, from 1.
	Sequence    uint64
	Tenant      uint32 `json:"Store"`
	ID          string // [A-Za-z0-9_-]{1,128}
	Type        string // "order.created"
	CreatedAt   int64  // unix seconds, as the publisher says
	AcceptedAt  int64  // unix ms, by the partition's time
	OrderingKey string
	Channels    []string
	Customer    string   `json:",omitempty" since:"7"` // the event also goes to this customer's webhooks
	Targets     []Target // ascending by Webhook
	// FilterErrors has the webhooks whose filter failed on the event, ascending. Since command format 11 they are
	// targets too, and each attempt runs their filter again.
	FilterErrors []uint32 `json:"Faulty"`
	ErasedAt     int64    // unix ms; 0: the data was not erased
	Data         []byte   // canonical JSON object; nil if it was not loaded, or was erased or evicted
	// Trace is the trace that the event belongs to, or nil. Receivers get it. It is not part of the event's digest.
	Trace *TraceContext `json:",omitempty" since:"5,gateway"`
	// IndexedFields is the fingerprint of the references that the type named when the event was accepted, or 0.
	// References has the hashes of their values, until the event is erased. See package reference.
	IndexedFields uint32   `json:",omitempty" since:"9,gateway"`
	References    []uint32 `json:",omitempty" since:"9,gateway"`
	// CreatedMicros is the fraction of CreatedAt that the publisher has given, in µs. Only LatestByCreatedAt uses it.
	CreatedMicros uint32 `json:",omitempty" since:"11,gateway"`
	// Untimed means that the source gave no time, so CreatedAt is from the clock of the node that took the request. It
	// is set only with an OrderingKey.
	Untimed bool `json:",omitempty" since:"12,gateway"`
	// Cause is set if the event is the response to another one. It then has no Customer.
	Cause *Cause `json:",omitempty" since:"12"`
}

// Cause names the event whose delivery had another event as its response: see Webhook.ResponseEvent. Both are in the
// same partition, and have the same ordering key.
type Cause struct {
	EventID string
	Steps   int // 1 for the response to a published event, 2 for the response to that response, and so on
}

// MaxSteps limits Cause.Steps, so that a circle of webhooks ends.
const MaxSteps = 8

// Steps returns how many responses have led to the event, including itself.
func (e *Event) Steps() int {
	if e.Cause == nil {
		return 0
	}
	return e.Cause.Steps
}

// SetCreated sets CreatedAt and CreatedMicros.
func (e *Event) SetCreated(t time.Time) {
	e.CreatedAt = t.Unix()
	e.CreatedMicros = uint32(t.Nanosecond() / 1000)
}

// maxSourceLead is how far a source's clock may be ahead. A later time is wrong, and would make LatestOnly skip all
// states of a key until then.
const maxSourceLead = time.Minute

// StateTime returns the time by which LatestByCreatedAt compares the event with others, in unix µs. Without a time
// from the source, that is the time of acceptance, which never decreases within a partition.
func (e *Event) StateTime() int64 {
	if e.Untimed {
		return e.AcceptedAt * 1000
	}

	created := e.CreatedAt*1e6 + int64(e.CreatedMicros)
	return min(created, LatestStateTime(e.AcceptedAt))
}

// LatestStateTime returns the latest StateTime of an event that was accepted at a time in unix ms.
func LatestStateTime(acceptedAt int64) int64 { return acceptedAt*1000 + maxSourceLead.Microseconds() }

// Target is a webhook that an event goes to. Targets are chosen when the event is accepted.
type Target struct {
	Webhook  uint32 // ordinal
	Revision uint32
}

// HasTarget reports whether the event goes to a webhook.
func (e *Event) HasTarget(webhook uint32) bool {
	_, ok := e.TargetIndex(webhook)
	return ok
}

// FilterFailed reports whether a webhook is among FilterErrors.
func (e *Event) FilterFailed(webhook uint32) bool {
	_, found := slices.BinarySearch(e.FilterErrors, webhook)
	return found
}

// TargetIndex returns a webhook's index in Targets, or the index at which it would be inserted.
func (e *Event) TargetIndex(webhook uint32) (at int, ok bool) {
	return slices.BinarySearchFunc(e.Targets, webhook, func(t Target, w uint32) int { return cmp.Compare(t.Webhook, w) })
}

// TimeFormat is the format of times in bodies and responses, always in UTC.
const TimeFormat = "2006-01-02T15:04:05Z"

// FormatTime writes unix seconds as TimeFormat.
func FormatTime(unix int64) string { return time.Unix(unix, 0).UTC().Format(TimeFormat) }

// AppendBody appends the body that a receiver gets: {"id","event","created_at","data"}, in that order. ValidID and
// ValidTypeName allow no characters in the id and the type that JSON would have to escape.
func (e *Event) AppendBody(dst []byte) []byte {
	dst = append(dst, `{"id":"`...)
	dst = append(dst, e.ID...)
	dst = append(dst, `","event":"`...)
	dst = append(dst, e.Type...)
	dst = append(dst, `","created_at":"`...)
	dst = time.Unix(e.CreatedAt, 0).UTC().AppendFormat(dst, TimeFormat)
	dst = append(dst, `","data":`...)
	dst = append(dst, e.Data...)
	return append(dst, '}')
}

// BodySize returns the length of the result of AppendBody.
func (e *Event) BodySize() int {
	const envelope = `{"id":"","event":"","created_at":"` + TimeFormat + `","data":}`
	return len(envelope) + len(e.ID) + len(e.Type) + len(e.Data)
}

// DataOfBody returns the data in a result of AppendBody.
func DataOfBody(body []byte) []byte {
	_, rest, _ := bytes.Cut(body, []byte(`","data":`))
	return bytes.TrimSuffix(rest, []byte("}"))
}

// Partition returns which of n partitions (0 to n-1) an event belongs to: by its ordering key, or else by its id. The
// hash is part of the disk format. It is XXH64 with seed 0 over the tenant's ordinal (4 bytes, big endian), a tag byte
// and the key.
func Partition(store uint32, orderingKey, id string, n int) int {
	tag, key := byte('i'), id
	if orderingKey != "" {
		tag, key = 'k', orderingKey
	}
	var buf [192]byte
	b := append(buf[:0], byte(store>>24), byte(store>>16), byte(store>>8), byte(store), tag)
	b = append(b, key...)
	return int(xxhash.Sum64(b) % uint64(n))
}

// OrderingGroup returns the number of the group of deliveries that an ordered webhook gets one at a time: those of one
// ordering key. It is 0 without a key. If two keys have the same number, their deliveries wait for each other. The
// number is part of the disk format.
func OrderingGroup(orderingKey string) uint64 {
	if orderingKey == "" {
		return 0
	}
	return xxhash.Sum64String(orderingKey)&^1 | 2
}

// ValidID reports whether s can be an event's id: 1 to 128 of A-Z a-z 0-9 _ -.
func ValidID(s string) bool { return matchesAlphabet(s, 128, "_-") }

// ValidChannel reports whether s can be a channel: 1 to 64 of A-Z a-z 0-9 _ . : -.
func ValidChannel(s string) bool { return matchesAlphabet(s, 64, "_.:-") }

// ValidCustomer reports whether s can be a customer of a tenant: 1 to 128 of A-Z a-z 0-9 _ . : @ -.
func ValidCustomer(s string) bool { return matchesAlphabet(s, 128, "_.:@-") }

// matchesAlphabet reports whether s has 1 to most characters, all of them ASCII letters, digits or in others.
func matchesAlphabet(s string, most int, others string) bool {
	if len(s) < 1 || len(s) > most {
		return false
	}
	for i := range len(s) {
		if c := s[i]; !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte(others, c) >= 0) {
			return false
		}
	}
	return true
}

// PublishResult is the result of publishing one event.
type PublishResult struct {
	ID        string
	Event     string
	CreatedAt int64 // unix seconds
	Matched   int   // number of webhooks that get the event
	Duplicate bool
	Warnings  []Warning
	Err       *Error // of this item of a batch; nil: accepted
}

// Warning points out a likely mistake, or data that is missing from a response.
type Warning struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Field   string `json:"field,omitempty"`
}
