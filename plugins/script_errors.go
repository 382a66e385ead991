package plugins

import "strings"

// fullMargin is how close to its limit the memory of an engine is when even a small allocation fails. The allocator
// grows the memory by one or two pages.
const fullMargin = 2 << 16

// scriptError returns the error of a script that has failed. The engine turns a lack of memory or stack into an
// exception. If the script does not catch it, it counts as a crash, like the trap of any other module. A script can
// imitate these reasons, but it can also loop without end, which has the same effect.
func (in *instance) scriptError(reason string) *guestError {
	switch reason {
	case "the script threw null", "the script failed, and its error has no text":
		// The engine reports these if there is no room left for the exception itself.
		if len(in.call.memory.bytes()) >= in.engine.MemoryMax<<16-fullMargin {
			return &guestError{message: "InternalError: out of memory", crashed: true}
		}
	}
	exceeded := strings.HasPrefix(reason, "InternalError: out of memory") ||
		strings.HasPrefix(reason, "InternalError: string too long") ||
		strings.HasPrefix(reason, "RangeError: Maximum call stack size exceeded")
	return &guestError{message: reason, crashed: exceeded}
}
