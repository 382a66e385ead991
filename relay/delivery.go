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
