package plugins

import (
	"bytes"
	"cmp"
	"strings"
)

// crashMarks are in the message that a guest logs right before it traps or exits: a panic of Go or Rust, a failure of
// Go's runtime, an assertion in C, or an exception in C++ that nothing catches.
var crashMarks = []string{"panic", "fatal error", "ssertion failed", "terminating"}

// noteCrash keeps a line of the guest's log if it describes a crash. It is also called for lines that the log has no
// room for. So it must be cheap, and what it keeps must stay short, whatever the guest logs.
func (c *invocation) noteCrash(line []byte) {
	switch {
	case c.hasCrash():
	case c.crash != "":
		c.crash += " " + printable(line)
	default:
		start := line[:min(len(line), maxText)]
		for _, mark := range crashMarks {
			if bytes.Contains(start, []byte(mark)) {
				c.crash = printable(line)
				return
			}
		}
	}
}

// hasCrash reports whether noteCrash needs no more lines. Rust writes the place of a panic and a colon, and the message
// on the next line.
func (c *invocation) hasCrash() bool {
	return c.crash != "" && (!strings.HasSuffix(c.crash, ":") || len(c.crash) >= maxText)
}

// withOwnReason makes the guest's own reason the message of a crash: a panic that it logged, or what it gave to fail,
// such as "out of memory".
func (f *guestError) withOwnReason(c *invocation) *guestError {
	own := cmp.Or(c.crash, c.reason)
	own = printable([]byte(strings.Join(strings.Fields(own), " ")))
	switch {
	case own == "":
		return f
	case strings.HasPrefix(f.message, "exited with code "):
		return &guestError{message: f.message + ": " + own, crashed: true}
	case strings.HasPrefix(f.message, "trapped: unreachable"):
		return &guestError{message: own, quoted: true, crashed: true}
	}
	return f
}

// crashOf returns why a call of the guest has failed.
func (in *instance) crashOf(err error) *guestError {
	c := &in.call
	c.flushLines()

	f := guestErrorOf(err).withOwnReason(c)
	if f == errFuel || f == errStack || f.nodeFailed {
		return f // the host has ended the call
	}

	explained := *f
	explained.message = c.withRefusals(in.withLimit(f.message))
	return &explained
}
