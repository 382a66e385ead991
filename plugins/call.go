package plugins

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/tetratelabs/wazero/api"

	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/wasm"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// fuelChunk is the fuel that a guest receives at a time, enough for about 10 µs. That is how often a call's deadline is
// checked, and how long a call can delay the garbage collector, because compiled code cannot be preempted.
const fuelChunk = 20_000

// A guest that runs for longer than most calls, about 0.2 ms, yields to other threads every 50 µs. Otherwise the kernel
// would let it run for milliseconds, and it could displace the thread that a garbage collection, and so the whole
// process, waits for.
const (
	quickChunks = 40
	yieldChunks = 10
)

// Fuel for the host's work on behalf of a guest, about what it costs.
const (
	fuelPerImport = 100
	bytesPerFuel  = 8 // bytes copied per unit
)

// invocation is one call of a guest, for one event. It is also the context that wazero passes to the imported
// functions. So they find it without a lookup, and a call allocates no memory.
type invocation struct {
	context.Context // Background, because a call never ends by itself
	host            *Host
	owner           string // see compiledModule
	memory          *guestMemory
	fuel            api.MutableGlobal
	isScript        bool
	sources         javascript.Sources

	request       request
	usesAttemptAt bool
	in            *relay.ChainInput // nil during the guest's initialization
	run           *run
	link          *relay.ResolvedPlugin
	body          []byte
	headers       *headers
	usesWebhook   bool // the guest has read data of its webhook: see ChainResult.Reusable

	aborted   *atomic.Bool
	now       func() time.Duration
	deadline  time.Duration
	remaining int64 // fuel of the budget that the guest has not received yet
	chunks    int   // number of fuel chunks received

	maxOutput    int
	output       []byte
	outputLength int // length of the guest's output; -1 if there is none
	reason       string
	crash        string // the guest's description of its own crash
	logs         []relay.PluginLog
	lines        [2][]byte        // incomplete lines of stdout and stderr
	scratch      []byte           // temporary memory of the imported functions
	spans        []canonical.Span // memory for appendOutline
	random       random
}

// guestError ends a call. The cause may be the guest or this node.
type guestError struct {
	message string
	quoted  bool // the message is the guest's own text, not a statement about the guest
	// crashed errors count towards quarantine: the guest has trapped or exceeded its budget.
	crashed bool
	// nodeFailed means that the call may succeed on another node or later.
	nodeFailed bool
	bug        error // an error in the gateway itself
}

func (f *guestError) Error() string { return f.message }

func trap(format string, args ...any) *guestError {
	return &guestError{message: "trapped: " + fmt.Sprintf(format, args...), crashed: true}
}

var (
	errFuel  = &guestError{message: "used up its budget of fuel: make it do less for an event", crashed: true}
	errStack = &guestError{message: "nested its calls too deeply (the limit is " + wasm.Size(wasm.InitialStackBytes) + " of stack)", crashed: true}
	errNest  = &guestError{message: "nested its calls too deeply for the interpreter that this node runs plugins with: set MemoryDenyWriteExecute=no, or allow the process executable memory", nodeFailed: true}
	errTime  = &guestError{message: "ran for too long: it may loop without end, or the node is busy", nodeFailed: true}

	errExtraTime = &guestError{message: errTime.message, nodeFailed: true, crashed: true}
)

// begin starts a call with its budget.
func (c *invocation) begin(fuel int64, deadline time.Duration) {
	c.remaining, c.deadline = fuel, deadline
	c.outputLength, c.reason, c.crash, c.logs = -1, "", "", c.logs[:0]
	c.random.seeded, c.usesWebhook, c.chunks = false, false, 0
	c.request, c.usesAttemptAt = request{}, false
}

// end releases the event's data and returns the fuel that was used.
func (c *invocation) end(fuel int64) int64 {
	c.flushLines()
	c.in, c.link, c.body, c.headers = nil, nil, nil, nil
	c.run = nil
	return c.usedFuel(fuel)
}

// usedFuel returns how much of the budget the call has used.
func (c *invocation) usedFuel(fuel int64) int64 {
	return min(fuel-c.remaining-int64(c.fuel.Get()), fuel)
}

// grant returns the guest's next chunk of fuel. fuel is negative or zero: what the guest has used beyond the last
// chunk.
func (c *invocation) grant(fuel int64) int64 {
	c.remaining += fuel
	if c.remaining <= 0 {
		panic(errFuel)
	}
	if c.aborted.Load() {
		panic(nodeError(errClosed))
	}
	if c.now() > c.deadline {
		panic(errTime)
	}
	if c.chunks++; c.chunks > quickChunks && c.chunks%yieldChunks == 0 {
		yield()
	}
	next := min(c.remaining, fuelChunk)
	c.remaining -= next
	return next
}

// charge deducts fuel for an import that is about to copy bytes for the guest.
func (c *invocation) charge(bytes int) { c.spend(fuelPerImport + int64(bytes/bytesPerFuel)) }

// spend deducts fuel for work that the host does for the guest. It ends the call if the budget is too small.
func (c *invocation) spend(price int64) {
	fuel := int64(c.fuel.Get()) - price
	if fuel < 0 {
		fuel = c.grant(fuel)
	}
	c.fuel.Set(uint64(fuel))
}

// bind finds the global variable with which the guest counts its fuel.
func (c *invocation) bind(guest api.Module) {
	c.fuel = guest.ExportedGlobal(wasm.FuelGlobal).(api.MutableGlobal)
}

// refuel is the imported function with which a rewritten guest requests more fuel. A start function runs before the
// host can set the first amount, so it calls refuel at its first instruction.
func refuel(c *invocation, stack []uint64) {
	if int64(stack[1]) < 0 {
		panic(errStack)
	}
	stack[0] = uint64(c.grant(int64(stack[0])))
}

// memoryAt returns n bytes of the guest's memory at a pointer that it has passed to an import.
func (c *invocation) memoryAt(name string, ptr, n uint64) []byte {
	return c.memoryAt64(name, ptr, uint64(uint32(n)))
}

// memoryAt64 is memoryAt for lengths that do not fit into 32 bits.
func (c *invocation) memoryAt64(name string, ptr, n uint64) []byte {
	memory := c.memory.bytes()
	ptr = uint64(uint32(ptr))
	if ptr+n > uint64(len(memory)) {
		panic(trap("%s was given bytes %d to %d of a memory of %d", name, ptr, ptr+n, len(memory)))
	}
	return memory[ptr : ptr+n : ptr+n]
}

const (
	maxLogs = 16
	maxText = 1 << 10 // length limit of a log line and of a reason
)

var levels = [...]string{"debug", "info", "warn", "error"}

func (c *invocation) log(level uint32, text []byte) {
	name := levels[min(int(level), len(levels)-1)]
	if name == "error" {
		c.noteCrash(text)
	}
	if len(c.logs) < maxLogs {
		c.logs = append(c.logs, relay.PluginLog{Level: name, Message: c.readable(text)})
	}
}

// write adds the guest's output on stdout (0) or stderr (1) to its log, line by line.
func (c *invocation) write(to int, text []byte) {
	for len(text) > 0 {
		if len(c.logs) >= maxLogs {
			if to == 0 || c.hasCrash() {
				return
			}
			c.charge(0) // for the search in noteCrash
		}
		end := bytes.IndexByte(text, '\n')
		line := text[:max(end, 0)]
		if end < 0 {
			line = text
		}
		room := maxText + 1 - len(c.lines[to]) // one byte more than is shown, to detect that the line was cut
		c.lines[to] = append(c.lines[to], line[:min(len(line), room)]...)
		if end < 0 {
			return
		}
		c.flush(to)
		text = text[end+1:]
	}
}

// flushLines logs incomplete lines.
func (c *invocation) flushLines() {
	for i := range c.lines {
		c.flush(i)
	}
}

func (c *invocation) flush(from int) {
	if len(c.lines[from]) > 0 {
		c.log([...]uint32{1, 3}[from], c.lines[from])
	}
	c.lines[from] = c.lines[from][:0]
}

// printable returns a guest's text as valid UTF-8 of at most maxText bytes.
func printable(text []byte) string {
	if len(text) <= maxText {
		return strings.ToValidUTF8(string(text), "\ufffd")
	}
	cut := maxText - len("…")
	for cut > maxText-8 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return strings.ToValidUTF8(string(text[:cut]), "\ufffd") + "…"
}

// guestErrorOf returns the reason why a call has failed, from wazero's error.
func guestErrorOf(err error) *guestError {
	if f, ok := errors.AsType[*guestError](err); ok {
		return f
	}
	if _, ok := errors.AsType[runtime.Error](err); ok {
		return &guestError{message: "ran into a fault of the gateway", nodeFailed: true, bug: err}
	}
	// With compiled code, the guest's own stack limit is reached first.
	if strings.Contains(err.Error(), "stack overflow") {
		return errNest
	}
	// "wasm error: unreachable\nwasm stack trace:\n\tmain.crash(i32)\n\t…"
	what, trace, _ := strings.Cut(err.Error(), "\n")
	what = strings.TrimPrefix(what, "wasm error: ")
	if _, frames, ok := strings.Cut(trace, "\t"); ok {
		frame, _, _ := strings.Cut(frames, "\n")
		name, _, _ := strings.Cut(frame, "(")
		what += ", in " + printable([]byte(strings.TrimPrefix(name, ".")))
	}
	return trap("%s", what)
}

// Value returns the invocation itself, for contexts that wrap it.
func (c *invocation) Value(key any) any {
	if key == (callKey{}) {
		return c
	}
	return nil
}

type callKey struct{}

func callOf(ctx context.Context) *invocation {
	if c, ok := ctx.(*invocation); ok {
		return c
	}
	return ctx.Value(callKey{}).(*invocation)
}
