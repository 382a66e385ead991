package relay

// StreamRequest selects what a client gets from a tenant's live stream.
type StreamRequest struct {
	Tenant  uint32
	After   string                      // id of the last message received; "": start now
	Kind    StreamKind                  // 0: both
	Type    func(eventType string) bool // nil: every type
	Webhook uint32                      // only its attempts and events; 0: of all webhooks
	// Allowed is called before each write, and from time to time. The stream ends when it returns false.
	Allowed func() bool
}

// StreamKind is the kind of a message in a live stream.
type StreamKind byte

// An accepted event, and a logged attempt.
const (
	StreamEvent StreamKind = iota + 1
	StreamAttempt
)

func (k StreamKind) String() string { return [...]string{"", "event", "attempt"}[k] }
