package plugins

import (
	"bytes"
	"errors"
	"regexp"
	"strings"

	"github.com/omnisales/edgerelay/plugins/javascript"
)

// fullMargin is how close to its limit the memory of an engine is when even a small allocation fails. The allocator
// grows the memory by one or two pages.
const fullMargin = 2 << 16

// scriptError returns the error of a script that has failed. The engine turns a lack of memory or stack into an
// exception. If the script does not catch it, it counts as a crash, like the trap of any other module. A script can
// imitate these reasons, but it can also loop without end, which has the same effect.
func (in *instance) scriptError(reason string) *guestError {
	switch reason {
	case "the script threw null", "the script failed, and its error has no text",
		"the promise never settles: a script has no timers and no network":
		// The engine reports these if there is no room left for the exception itself, or for passing it on.
		if len(in.call.memory.bytes()) >= in.code.module.MemoryMax<<16-fullMargin {
			return &guestError{message: in.withLimit("InternalError: out of memory"), crashed: true}
		}
	}

	// The engine reports this if there is no room left for the text of the exception.
	if stack, ok := strings.CutPrefix(reason, "InternalError: Invalid error message"); ok {
		reason = "InternalError: out of memory" + stack
	}

	exceeded := strings.HasPrefix(reason, "InternalError: out of memory") ||
		strings.HasPrefix(reason, "InternalError: string too long") ||
		strings.HasPrefix(reason, "RangeError: Maximum call stack size exceeded")
	if exceeded {
		reason = in.withLimit(reason)
	}
	return &guestError{message: reason, crashed: exceeded}
}

// loadError returns why the engine has failed to load a script.
func (in *instance) loadError(err error, script []byte) error {
	f, ok := errors.AsType[*guestError](in.code.host.withInitBudget(err, initPatience))
	if !ok || f.nodeFailed {
		return err
	}

	if f.crashed || in.call.reason == "" {
		explained := *f
		explained.message = javascript.WithLargestImports(f.message, script)
		return &explained
	}

	thrown := in.scriptError(in.call.reason)
	if thrown.crashed {
		return &rejection{javascript.WithLargestImports(thrown.message, script)}
	}

	// Without memory, the parser may report any mistake, such as "invalid assignment left-hand side".
	return &rejection{in.withMemoryHint(withExportHint(thrown.message))}
}

// otherEntryPoint matches the error of a script that declares its function as in CommonJS or at Hookdeck.
var otherEntryPoint = regexp.MustCompile(`^ReferenceError: (module|exports|addHandler) is not defined`)

// withExportHint adds the correct form of the function to the reason why a script did not load, if it uses another.
func withExportHint(reason string) string {
	return otherEntryPoint.ReplaceAllString(reason, "$0: write export default function transform(event, ctx) instead")
}

// errScriptBoolean is for a script that is written like a filter. Its receiver would get the body true or false.
var errScriptBoolean = &guestError{message: "transform returned true or false: return the event, or call ctx.drop(reason)"}

func isBoolean(json []byte) bool { return string(json) == "true" || string(json) == "false" }

// readable is printable for a reason or a log line, in which the places of a bundle become those of its sources.
func (c *invocation) readable(text []byte) string {
	if len(c.sources) == 0 {
		return printable(text)
	}
	return printable([]byte(c.sources.Translate(printable(text))))
}

// stackFrame matches a call in the text that the engine makes of an error.
var stackFrame = regexp.MustCompile(` (at|from) transform\.js:\d+:\d+( \([\w$ ]+\))?,?`)

// maxStackText is enough for the 64 calls that the engine records.
const maxStackText = 4 << 10

// logStack writes the stack at the end of a script's error to the log. It is for a reason that was cut.
// If the log is full, the stack replaces its last lines.
func (c *invocation) logStack(reason []byte) {
	const errorLevel = 3

	var lines [][]byte
	length := 0 // of the last line once it is translated
	for _, frame := range stackFrame.FindAll(reason[max(0, len(reason)-maxStackText):], -1) {
		size := max(len(frame), len(c.readable(frame)))
		if len(lines) == 0 || length+size > maxText {
			lines = append(lines, nil)
			length = 0
		}

		last := len(lines) - 1
		lines[last] = append(lines[last], frame...)
		length += size
	}

	room := max(0, maxLogs-len(lines))
	c.logs = c.logs[:min(len(c.logs), room)]
	for _, line := range lines {
		c.log(errorLevel, bytes.TrimSpace(line))
	}
}
