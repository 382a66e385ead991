package wire

import (
	"net/netip"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Limits of a response.
const (
	// MaxBody is how much of a response's body is kept, in bytes.
	MaxBody = 16 << 10
	// MaxHeader is how much of a response's header is read, in bytes.
	MaxHeader = 64 << 10
	// maxDrain is how much more of a body is read, if its length is known, so that the connection can be reused.
	maxDrain = 16 << 10
	// maxInterim limits the 1xx responses before the final one, in bytes.
	maxInterim = 1 << 20
	// maxRest limits the time for the rest of the response after its status code.
	maxRest = time.Second
	// maxRetryAfter limits the value of Retry-After that is passed on, in bytes.
	maxRetryAfter = 64
)

// Request describes one attempt. The caller must not change it before Do returns.
type Request struct {
	Target *destination.Target
	Method string // "" is POST
	// Path is added to the target's path and query by relay.JoinPath.
	Path string
	// HeaderLines contains the header, including Host, but without Content-Length and the final empty line. Each line
	// ends with CRLF.
	HeaderLines []byte
	Body        []byte
	// Timeout covers everything from the call of Do to the end of the response. After the status code, Do returns
	// within a second, unless WaitForBody is set.
	Timeout     time.Duration
	WaitForBody bool
	// BodyLimit replaces MaxBody if it is not 0.
	BodyLimit int
	// ConnectOnly makes Do open a new connection, including TLS, and close it without a request. For an exception,
	// see checkForwarding.
	ConnectOnly bool
	// Scope selects the private addresses that the policy allows.
	Scope destination.Scope
	// Whitelist restricts the allowed addresses further. Empty means all that the policy allows.
	Whitelist []netip.Prefix
	// Credentials contains the CAs and the client certificate for this request. If it is nil, the client's RootCAs and
	// no certificate are used. An idle connection is only reused for requests with the same pointer.
	Credentials *destination.TLSConfig
	Lease       Lease // may be nil
}

func (r *Request) target() string { return relay.JoinPath(r.Target.RequestURI, r.Path) }

// Response is the result of an attempt. Do resets it, so one value can be used for many attempts, one at a time. After
// an error, the fields show how far the attempt got.
type Response struct {
	Status int // 200-999; 0 without a response
	// Body is valid until the next Do with this Response.
	Body []byte
	// Truncated means that Body is incomplete: it was longer than its limit, or the connection or the deadline ended
	// first.
	Truncated bool
	Remote    string // receiver's address and port; "" if no connection was made
	// An idle connection was reused. Connect and TLS are then 0, and usually DNS, unless the host had to be looked up
	// again.
	Reused bool
	// DialFailed means that no new connection could be made.
	DialFailed bool
	// FirstByte is the time from the end of the request to the first byte of a response.
	DNS, Connect, TLS, FirstByte time.Duration
	// Duration is the time from the call of Do to the end of the response's header, or to the error. If the header is
	// incomplete, it ends at the status code.
	Duration   time.Duration
	RetryAfter string // see retry.RelativeRetryAfter; "" if missing or too long

	fields []byte  // names and values of all header fields, without separators
	ends   []field // where the name and the value of each field end
}

// field is the end of a header field's name and value in Response.fields. The name
// starts where the previous field ends.
type field struct{ name, value int }

// VisitHeader calls fn for each header field of the response, in order. The bytes are only valid during the call.
func (r *Response) VisitHeader(fn func(key, value []byte)) {
	for key, value := range r.headers {
		fn(key, value)
	}
}

// AddHeader appends a header field.
func (r *Response) AddHeader(key, value string) {
	r.fields = append(r.fields, key+value...)
	r.ends = append(r.ends, field{len(r.fields) - len(value), len(r.fields)})
}

func (r *Response) headers(yield func(key, value []byte) bool) {
	start := 0
	for _, end := range r.ends {
		if !yield(r.fields[start:end.name], r.fields[end.name:end.value]) {
			return
		}
		start = end.value
	}
}

// header returns the value of the first field of that name, or nil.
func (r *Response) header(name string) []byte {
	for key, value := range r.headers {
		if string(key) == name {
			return value
		}
	}
	return nil
}

func (r *Response) reset() {
	*r = Response{Body: r.Body[:0], fields: r.fields[:0], ends: r.ends[:0]}
	if cap(r.fields) > 2*readBuffer || cap(r.ends) > 2*readBuffer/16 {
		r.fields, r.ends = nil, nil // do not keep the memory of an unusually long header
	}
}

func (r *Response) clearHeader() { r.fields, r.ends = r.fields[:0], r.ends[:0] }
