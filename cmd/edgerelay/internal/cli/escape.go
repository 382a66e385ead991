package cli

import (
	"fmt"
	"io"
	"sync"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// escaper writes control characters as escape sequences such as \u001b, so that no text can control the terminal. In
// JSON, such a sequence stands for the same character. Tabs and line feeds pass.
type escaper struct {
	to io.Writer

	mu   sync.Mutex
	rest []byte // the start of a character that the next write completes
	err  error  // of the last write that failed
}

// Write implements io.Writer.
func (e *escaper) Write(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	text, out := append(e.rest, b...), make([]byte, 0, len(b))
	for utf8.FullRune(text) {
		r, size := utf8.DecodeRune(text)
		if text = text[size:]; r != '\n' && r != '\t' && userinput.IsControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	e.rest = text
	if _, err := e.to.Write(out); err != nil {
		e.err = fmt.Errorf("the output is incomplete: %w", err)
		return 0, e.err
	}
	return len(b), nil
}

// failure returns an error if any write has failed.
func (e *escaper) failure() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.err
}

// FileOutput returns the writer for the content of a file. It escapes control characters only on a terminal.
func FileOutput(w io.Writer) io.Writer {
	if IsTerminal(w) {
		return w
	}
	return unescaped(w)
}

// unescaped returns the writer behind an output of a Terminal.
func unescaped(w io.Writer) io.Writer {
	if e, ok := w.(*escaper); ok {
		return e.to
	}
	return w
}
