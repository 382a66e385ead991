package stream

// Request selects what a client gets from a tenant's live stream.
type Request struct {
	Tenant  uint32
	After   string                      // id of the last message received; "": start now
	Kind    Kind                        // 0: both
	Type    func(eventType string) bool // nil: every type
	Webhook uint32                      // only its attempts and events; 0: of all webhooks
	// Allowed is called before each write, and from time to time. The stream ends when it returns false.
	Allowed func() bool
}

// Kind is the kind of a message in a live stream.
type Kind byte

// An accepted event, and a logged attempt.
const (
	KindEvent Kind = iota + 1
	KindAttempt
)

func (k Kind) String() string { return [...]string{"", "event", "attempt"}[k] }
