package plugins

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/plugins/wasm"
)

// A guest doesn't know the host's limits, so the host adds them to the guest's errors. It never adds to the end of a
// guest's own text, because a secret that was cut there would no longer be masked.

// withBudget adds the limit to the error of a call that has used up its fuel or time. It returns others unchanged.
func (f *guestError) withBudget(fuel int64, wall time.Duration) *guestError {
	explained := *f
	switch f {
	case errFuel:
		explained.message += fmt.Sprintf(" (the limit is %d, see --plugin-fuel)", fuel)
	case errTime, errExtraTime:
		explained.message += fmt.Sprintf(" (the limit is %v, see --plugin-fuel)", wall.Round(time.Millisecond))
	}
	return &explained
}

// withInitBudget is withBudget for the error of an initialization. patience is that of instantiate.
func (h *Host) withInitBudget(err error, patience time.Duration) error {
	f, ok := errors.AsType[*guestError](err)
	if !ok || f != errFuel && f != errTime {
		return err
	}

	explained := f.withBudget(h.limits.Fuel, patience*initBudgetFactor*h.wallClock())
	if f == errFuel {
		explained.message = fmt.Sprintf("used up its budget of fuel while loading; make it smaller, or make it do "+
			"less at its start (the limit is %d times %d, see --plugin-fuel)", initBudgetFactor, h.limits.Fuel)
	}
	return explained
}

func (c *invocation) outputTooLarge(size int) *guestError {
	const format = "its output of %d bytes is over the limit of %d (see --max-event-bytes)"
	return &guestError{message: fmt.Sprintf(format, size, c.maxOutput)}
}

// withLimit adds the limit to a guest's report of a lack of memory or stack. It returns other messages unchanged.
func (in *instance) withLimit(message string) string {
	for _, known := range []struct{ report, limit string }{
		{"out of memory", in.memoryLimit()},
		{"InternalError: string too long", "about a billion characters"},
		{"Maximum call stack size exceeded", "about 900 nested calls"},
	} {
		if before, after, found := strings.Cut(message, known.report); found {
			return before + known.report + " (the limit is " + known.limit + ")" + after
		}
	}

	// Rust and AssemblyScript trap without a message if an allocation fails.
	if strings.HasPrefix(message, "trapped: unreachable") {
		return in.withMemoryHint(message)
	}
	return message
}

// withMemoryHint adds the limit to a message if a failed allocation may be its cause.
func (in *instance) withMemoryHint(message string) string {
	used := len(in.call.memory.bytes())
	if int64(used) < in.code.host.limits.Memory/2 { // a list that doubles fails at half the limit
		return message
	}
	return fmt.Sprintf("%s; it had %s of memory and may have needed more (the limit is %s)",
		message, wasm.Size(used), in.memoryLimit())
}

func (in *instance) memoryLimit() string {
	pages := in.code.module.MemoryMax
	if pages < in.code.host.wasmLimits().MemoryPages {
		return wasm.Size(pages<<16) + ", set by the module itself"
	}
	return wasm.Size(pages<<16) + ", see --plugin-memory-bytes"
}

// withRefusals adds to the message of a failed call why the host has refused a part of the request.
func (c *invocation) withRefusals(message string) string {
	switch why := c.request.headerRefusal; {
	case why == nil:
	case c.isScript: // the engine blames the value for every refusal
		message = strings.Replace(message, "can't be set to this value", "can't be set, because "+why.Error(), 1)
	default:
		message = "a header was refused, because " + why.Error() + ": " + message
	}

	if c.request.refusal != "" {
		return c.request.refusal + ": " + message
	}
	return message
}
