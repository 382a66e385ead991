// Package plugin is for writing edgerelay plugins in Go (ABI v1). A plugin is a main package that registers one
// function in init:
//
//	func init() { plugin.Register(transform) }
//	func main() {}
//
//	func transform(e *plugin.Event) plugin.Result {
//		var order struct{ Total float64 }
//		if err := e.Data(&order); err != nil {
//			return plugin.Fail(err)
//		}
//		if order.Total < 100 {
//			return plugin.Drop("a small order")
//		}
//		return plugin.Unchanged()
//	}
//
// Build it with
//
//	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -trimpath -ldflags="-s -w -buildid=" -o plugin.wasm
//
// Every call starts from the same state: changes of variables are lost after the call. A plugin has no access to files
// and the network. Its clock stands at the time of the attempt, and crypto/rand gives each attempt new numbers.
//
// Prepare regular expressions and templates in init, which runs only once. Decode long lists into structs, because maps
// can exceed the memory limit.
//
// On other platforms the package compiles, for go vet, editors and unit tests. Digests are correct there, and AttemptAt
// is the present. The other functions that need a node do nothing.
package plugin

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Func transforms one event. A panic counts as an error, and so does a zero Result.
type Func func(*Event) Result

var registered Func = func(*Event) Result {
	return Fail(errors.New("no function is registered: call plugin.Register from init"))
}

// Register sets the function that transforms events. Call it from init.
func Register(f Func) { registered = f }

// Event is the event to be delivered.
type Event struct {
	// Body is {"id","event","created_at","data"}. After an earlier plugin in the chain, it is the output of that
	// plugin, which can be any JSON value.
	Body json.RawMessage
}

// ID returns the event's id. Earlier plugins cannot change it.
func (e *Event) ID() string { return Meta("event.id") }

// Type returns the event's type, such as "order.created".
func (e *Event) Type() string { return Meta("event.type") }

// CreatedAt returns when the event happened, such as "2025-01-16T10:30:00Z".
func (e *Event) CreatedAt() string { return Meta("event.created_at") }

// OrderingKey returns the event's ordering key, or "" if it has none.
func (e *Event) OrderingKey() string { return Meta("event.ordering_key") }

// Customer returns the customer that the event was published for, or "".
func (e *Event) Customer() string { return Meta("event.customer") }

// Channels returns the event's channels.
func (e *Event) Channels() []string {
	return strings.FieldsFunc(Meta("event.channels"), func(r rune) bool { return r == ',' })
}

// Data decodes the body's data into v. Decoding into map[string]json.RawMessage keeps all values as written, including
// large numbers, and takes a tenth of the time of other types.
func (e *Event) Data(v any) error {
	if text := fromData(e.Body); text != nil {
		return decode(text, v)
	}
	return errors.New("the body is not an event with data: an earlier plugin reshaped it")
}

// With returns the event with different data, for Deliver.
func (e *Event) With(data any) any { return changed{e, data} }

type changed struct {
	*Event
	data any
}

// Result is the decision about an event.
type Result struct {
	code        int32
	text        string // the output or the reason
	contentType string // of a raw output
}

// Return codes of transform, plus one.
const (
	unchanged int32 = iota + 1
	output
	drop
	fail
	raw // transform returns it as output
)

// Unchanged delivers the body without changes.
func Unchanged() Result { return Result{code: unchanged} }

// Deliver delivers v, encoded as JSON, as the body.
func Deliver(v any) Result {
	b, err := encode(nil, v)
	if err != nil {
		return Fail(fmt.Errorf("encode the output: %w", err))
	}
	return Result{code: output, text: string(b)}
}

// DeliverRaw delivers body as it is, with a Content-Type such as "application/xml". Only the last plugin of a chain may
// return it.
func DeliverRaw(contentType string, body []byte) Result {
	sendRaw = outputRaw
	return Result{code: raw, text: string(body), contentType: contentType}
}

// sendRaw is set by DeliverRaw, so that only modules that call DeliverRaw import output_raw.
var sendRaw func(contentType, body string) int32

// Drop delivers nothing. The reason is shown in the webhook's log.
func Drop(reason string) Result { return Result{code: drop, text: reason} }

// Fail reports an error. The webhook's on_error setting decides what happens next.
func Fail(err error) Result { return Result{code: fail, text: err.Error()} }

// Config decodes the webhook's configuration of this plugin into v. If there is none, v does not change.
func Config(v any) error {
	if b, ok := config(""); ok {
		if err := json.Unmarshal(b, v); err != nil {
			return fmt.Errorf("config: %w", err)
		}
	}
	return nil
}

// Meta returns a property of the delivery. The keys are event.id, event.type, event.created_at, event.ordering_key,
// event.customer, event.channels, webhook.id, webhook.name, store and plugin.version. For other keys it returns "".
func Meta(key string) string {
	b, _ := meta(key)
	return string(b)
}

// Header returns a header of the delivery. ok reports whether it is set.
func Header(name string) (value string, ok bool) {
	b, ok := headerGet(name)
	return string(b), ok
}

// SetHeader sets a header of the delivery. It returns an error for the headers of the signature, timestamp and id, and
// for Host, Content-Length and hop-by-hop headers.
func SetHeader(name, value string) error {
	if headerSet(name, value) != 0 {
		return fmt.Errorf("the header %s may not be set", name)
	}
	return nil
}

// SetMethod sets the method of the request: GET, POST, PUT, PATCH or DELETE.
func SetMethod(method string) error {
	if methodSet(method) != 0 {
		return fmt.Errorf("the method %q is not GET, POST, PUT, PATCH or DELETE", method)
	}
	return nil
}

// SetPath adds a path, a query or both to the webhook's URL, such as "/orders/4711?v=2". It returns an error for a URL,
// and for a path that could leave the webhook's.
func SetPath(path string) error {
	if pathSet(path) != 0 {
		return fmt.Errorf("the path %q is refused: use one such as /orders/4711?v=2, without a host, .., // or an encoded slash", path)
	}
	return nil
}

// SHA256 returns the SHA-256 digest of data. The node computes it, which takes less fuel than crypto/sha256.
func SHA256(data []byte) []byte { return hash(data) }

// HMACSHA256 returns the HMAC-SHA-256 of data.
func HMACSHA256(key, data []byte) []byte { return mac(key, data) }

// AttemptAt returns the time of this attempt, to the millisecond, as time.Now does. Don't call it from init.
func AttemptAt() time.Time { return time.UnixMilli(attemptAt()).UTC() }

// Level is the severity of a log line.
type Level int32

// Severities for Log.
const (
	Debug Level = iota
	Info
	Warn
	Error
)

// Log writes a line that is shown in the webhook's log.
func Log(level Level, format string, args ...any) { log(level, fmt.Sprintf(format, args...)) }

// call runs the registered function. It turns a panic into an error.
func call(body []byte) (r Result) {
	defer func() {
		if p := recover(); p != nil {
			r = Fail(fmt.Errorf("panic: %v", p))
		} else if r.code == 0 {
			r = Fail(errors.New("the plugin gave no result: return Unchanged, Deliver, Drop or Fail"))
		} else if r.code == raw && sendRaw(r.contentType, r.text) != 0 {
			r = Fail(fmt.Errorf("the content type %q is not a media type, such as application/xml", r.contentType))
		}
	}()
	return registered(&Event{Body: body})
}
