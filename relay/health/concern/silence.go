package concern

// SilenceKind says in which way events don't arrive.
type SilenceKind string

// The kinds of silence.
const (
	// SilenceStopped is a flow that has no events at a time when it is usually steady. It needs attention.
	SilenceStopped SilenceKind = "stopped"
	// SilenceYoung is a flow that was steady and has stopped, with too few earlier days to tell that from the end of an
	// import. It is a warning, and ends by itself after about an hour.
	SilenceYoung SilenceKind = "young"
	// SilenceUnwanted is a type of which recent events reached no webhook. It is a notice.
	SilenceUnwanted SilenceKind = "unwanted"
	// SilenceUnconnected is an inbound endpoint with at least 20 recent events, and no webhook for any of its types. It
	// needs attention.
	SilenceUnconnected SilenceKind = "unconnected"
	// SilenceOff is a webhook that somebody has switched off, and that has skipped events since. It is a notice, and has
	// no Type.
	SilenceOff SilenceKind = "off"
	// SilenceRetired is the pattern of a deleted inbound endpoint, whose flows may stop. It is always dismissed.
	SilenceRetired SilenceKind = "retired"
)

// Unmatched reports whether the events of this kind of silence are still published, but match no webhook.
func (k SilenceKind) Unmatched() bool { return k == SilenceUnwanted || k == SilenceUnconnected }

// Silence is a flow of events that don't arrive, although nothing fails.
type Silence struct {
	Kind    SilenceKind `json:"kind" values:"stopped:10,young:10,unwanted:10,unconnected:10,off:11,retired:11"`
	Tenant  uint32      `json:"tenant"`
	Webhook uint32      `json:"webhook,omitempty"` // 0: the tenant's events
	Type    string      `json:"type"`              // with SilenceUnconnected a pattern, such as shopify.*
	Since   int64       `json:"since"`             // unix ms
	// Count is the usual number of events an hour. For an Unmatched kind and SilenceOff, it is a lower bound of the
	// recent events.
	Count int `json:"count"`
	// Last is when the last event in Count was accepted, in unix ms. Only the same kinds have it.
	Last      int64 `json:"last,omitempty"`
	Dismissed bool  `json:"dismissed,omitempty"`
}
