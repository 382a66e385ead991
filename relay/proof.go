package relay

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
