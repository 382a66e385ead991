package plugins

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/tetratelabs/wazero/api"

	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// hostFunc is a function that a guest may import. stack contains its parameters and receives its result.
type hostFunc struct {
	module, name string
	types        string // parameter types: i for i32, I for i64
	results      string
	call         func(c *invocation, stack []uint64)
}

// notFound is -1 as an i32.
const notFound = uint64(0xffffffff)

// imports lists all functions that a guest may import.
var imports = slices.Concat(firstImports, laterImports, engineImports, wasi())

var firstImports = []hostFunc{
	{"edgerelay", "input", "ii", "i", input},
	{"edgerelay", "output", "ii", "", output},
	{"edgerelay", "config", "iiii", "i", config},
	{"edgerelay", "meta", "iiii", "i", meta},
	{"edgerelay", "header_get", "iiii", "i", headerGet},
	{"edgerelay", "header_set", "iiii", "i", headerSet},
	{"edgerelay", "log", "iii", "", log},
	{"edgerelay", "fail", "ii", "", fail},
	{"env", "abort", "iiii", "", abort},
}

// laterImports can change more of a request than its body and headers: see relay.Plugin.LaterImports.
var laterImports = []hostFunc{
	{"edgerelay", "output_raw", "iiii", "i", outputRaw},
	{"edgerelay", "method_set", "ii", "i", methodSet},
	{"edgerelay", "path_set", "ii", "i", pathSet},
	{"edgerelay", "attempt_at", "", "I", attemptAt},
	{"edgerelay", "hash", "iiiii", "i", digest},
	{"edgerelay", "hmac", "iiiiiii", "i", mac},
}

// engineImports are not part of the ABI. They can't change all the same, because a stored script keeps its engine.
var engineImports = []hostFunc{
	{"edgerelay", "subtle", "iiiiiiiiii", "i", subtle},
}

// hasLaterImports reports whether a module imports one of laterImports.
func hasLaterImports(m *wasm.Module) bool {
	return slices.ContainsFunc(laterImports, func(f hostFunc) bool { return slices.Contains(m.Imports, f.module+"."+f.name) })
}

// These keys of meta are unknown to nodes before command format 11.
const (
	metaOrderingKey = "event.ordering_key"
	metaCustomer    = "event.customer"
	metaChannels    = "event.channels"
)

// rewritten is the import that wasm.Rewrite adds.
var rewritten = hostFunc{wasm.HostModule, wasm.HostRefuel, "II", "I", refuel}

// allowed is imports in the form that wasm.Rewrite expects.
var allowed = func() (list []wasm.Import) {
	for _, f := range imports {
		list = append(list, wasm.Import{Module: f.module, Name: f.name, Params: valueTypes(f.types), Results: valueTypes(f.results)})
	}
	return list
}()

func valueTypes(letters string) []api.ValueType {
	types := make([]api.ValueType, len(letters))
	for i := range letters {
		types[i] = api.ValueTypeI32
		if letters[i] == 'I' {
			types[i] = api.ValueTypeI64
		}
	}
	return types
}

// Call implements api.GoModuleFunction.
func (f *hostFunc) Call(ctx context.Context, guest api.Module, stack []uint64) {
	c := callOf(ctx)
	if c.fuel == nil {
		c.bind(guest)
	}
	f.call(c, stack)
}

// copyOut copies a value into the guest's memory if it fits, and returns its length.
func (c *invocation) copyOut(name string, ptr, capacity uint64, value []byte) uint64 {
	to := c.memoryAt(name, ptr, capacity)
	if len(value) <= len(to) {
		c.charge(len(value))
		copy(to, value)
	} else {
		c.charge(0)
	}
	return uint64(len(value))
}

func input(c *invocation, stack []uint64) { stack[0] = c.copyOut("input", stack[0], stack[1], c.body) }

func output(c *invocation, stack []uint64) { c.setOutput(c.memoryAt("output", stack[0], stack[1]), "") }

// setOutput stores the guest's output. It records the length even if that is over the limit, because the output only
// counts if transform returns 1.
func (c *invocation) setOutput(from []byte, contentType string) {
	c.outputLength, c.output, c.request.contentType = len(from), c.output[:0], contentType
	if len(from) > c.maxOutput {
		c.charge(0)
		return
	}
	c.charge(len(from))
	c.output = append(c.output, from...)
}

func config(c *invocation, stack []uint64) {
	key := c.memoryAt("config", stack[0], stack[1])
	var value []byte
	if c.link != nil {
		value = c.link.Use.Config
	}
	switch {
	case len(key) >= len(value):
		value = nil // there is no config, or no such key
	case len(key) > 0:
		c.charge(len(value) * bytesPerFuel) // the whole config is searched
		c.scratch = canonical.AppendString(c.scratch[:0], string(key))
		value = member(value, c.scratch)
	}
	stack[0] = c.copyIfFound("config", stack[2], stack[3], value, value != nil)
}

// member returns the value of a top-level member in a canonical JSON object, or nil. key is quoted as in the object.
func member(object, key []byte) []byte {
	depth, start := 0, 0
	for i := 0; i < len(object); i++ {
		switch object[i] {
		case '"':
			from := i
			for i++; object[i] != '"'; i++ {
				if object[i] == '\\' {
					i++
				}
			}
			if depth == 1 && object[i+1] == ':' && bytes.Equal(object[from:i+1], key) {
				start = i + 2
			}
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 && start > 0 {
				return object[start:i]
			}
		case ',':
			if depth == 1 && start > 0 {
				return object[start:i]
			}
		}
	}
	return nil
}

func meta(c *invocation, stack []uint64) {
	key := c.memoryAt("meta", stack[0], stack[1])
	ok := c.in != nil
	if c.scratch = c.scratch[:0]; ok {
		switch string(key) {
		case "event.id":
			c.scratch = append(c.scratch, c.in.EventID...)
		case "event.type":
			c.scratch = append(c.scratch, c.in.EventType...)
		case "event.created_at":
			c.scratch = time.Unix(c.in.CreatedAt, 0).UTC().AppendFormat(c.scratch, relay.TimeFormat)
		case metaOrderingKey:
			c.scratch = append(c.scratch, c.in.OrderingKey...)
		case metaCustomer:
			c.scratch = append(c.scratch, c.in.Customer...)
		case metaChannels: // a channel has no commas
			c.scratch = append(c.scratch, strings.Join(c.in.Channels, ",")...)
		case "webhook.id":
			c.usesWebhook, c.scratch = true, append(c.scratch, c.in.WebhookID...)
		case "webhook.name":
			c.usesWebhook, c.scratch = true, append(c.scratch, c.in.WebhookName...)
		case "store":
			c.scratch = append(c.scratch, c.in.StoreName...)
		case "inbound":
			ok = c.in.Inbound
		case "input.outline":
			if ok = c.isScript; ok {
				c.appendOutline()
			}
		case "plugin.version":
			c.scratch = strconv.AppendInt(c.scratch, int64(c.link.Plugin.Version), 10)
		default:
			ok = false
		}
	}
	stack[0] = c.copyIfFound("meta", stack[2], stack[3], c.scratch, ok)
}

// appendOutline appends the outline of the input to c.scratch: the start and the end of each span, as 32 bits in little
// endian. It is not part of the ABI. Only the JavaScript engine reads it.
func (c *invocation) appendOutline() {
	c.spans = canonical.AppendOutline(c.spans[:0], c.body)

	var covered uint32
	for _, s := range c.spans {
		c.scratch = binary.LittleEndian.AppendUint32(c.scratch, s.Start)
		c.scratch = binary.LittleEndian.AppendUint32(c.scratch, s.End)
		covered = max(covered, s.End)
	}

	// The engine saves more than this. It pays nothing for a part that it still has to scan.
	c.charge(int(covered) * bytesPerFuel)
}

// copyIfFound is copyOut for the result of a lookup.
func (c *invocation) copyIfFound(name string, ptr, capacity uint64, value []byte, found bool) uint64 {
	if !found {
		c.memoryAt(name, ptr, capacity)
		c.charge(0)
		return notFound
	}
	return c.copyOut(name, ptr, capacity, value)
}

func headerGet(c *invocation, stack []uint64) {
	key := c.memoryAt("header_get", stack[0], stack[1])
	value, ok := "", false
	if c.in != nil {
		value, ok = c.headers.get(key, c.in.Headers)
		c.usesWebhook = true
	}
	c.scratch = append(c.scratch[:0], value...)
	stack[0] = c.copyIfFound("header_get", stack[2], stack[3], c.scratch, ok)
}

func headerSet(c *invocation, stack []uint64) {
	name, value := c.memoryAt("header_set", stack[0], stack[1]), c.memoryAt("header_set", stack[2], stack[3])
	c.charge(relay.MaxHeaderName + relay.MaxHeaderValue)
	if c.in == nil {
		stack[0] = notFound
		return
	}

	err := c.headers.set(name, value)
	if err != nil {
		c.request.headerRefusal = err
	}
	stack[0] = status(err == nil)
}

func log(c *invocation, stack []uint64) {
	text := c.memoryAt("log", stack[1], stack[2])
	c.charge(maxText)
	c.log(uint32(stack[0]), text)
}

func fail(c *invocation, stack []uint64) {
	text := c.memoryAt("fail", stack[0], stack[1])
	c.charge(maxText)
	c.reason = c.readable(text)

	if c.isScript && strings.HasSuffix(c.reason, "…") {
		c.logStack(text)
	}
}

// abort is called by AssemblyScript's throw. Message and file are strings in UTF-16, preceded by their length in bytes.
func abort(c *invocation, stack []uint64) {
	message, file := c.utf16("abort", stack[0]), c.utf16("abort", stack[1])
	message = cmp.Or(message, "without a message")
	where := file
	if where != "" {
		where = " in " + where + ":" + strconv.Itoa(int(uint32(stack[2]))) + ":" + strconv.Itoa(int(uint32(stack[3])))
	}
	panic(&guestError{message: "aborted: " + strings.TrimSpace(message) + where, crashed: true})
}

func (c *invocation) utf16(name string, ptr uint64) string {
	if uint32(ptr) < 4 {
		return ""
	}
	length := uint64(binary.LittleEndian.Uint32(c.memoryAt(name, ptr-4, 4)))
	text := c.memoryAt(name, ptr, length)
	var units []uint16
	for len(text) >= 2 && len(units) < maxText/4 {
		units = append(units, binary.LittleEndian.Uint16(text))
		text = text[2:]
	}
	return string(utf16.Decode(units))
}
