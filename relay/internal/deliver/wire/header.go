package wire

import (
	"bufio"
	"bytes"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"golang.org/x/net/http/httpguts"
)

// A response counts as soon as its status code is read. This file therefore accepts every header. It skips malformed
// parts, and then the connection is not reused.

const (
	versionPrefix = "HTTP/1."
	versionLength = len("HTTP/1.1")
)

// readStatus reads up to the status code of the final response. It skips interim responses.
func (e *exchange) readStatus() *relay.AttemptError {
	budget := maxInterim
	for {
		status, err := e.readStatusCode(&budget)
		switch {
		case err != nil:
			return err
		case status == 101:
			return NewError(relay.AttemptProtocol, "the peer switched protocols unasked")
		case status >= 200:
			e.resp.Status = status
			return nil
		}
		block := min(budget, MaxHeader)
		budget -= block
		if !e.readFields(&block) {
			if e.readErr != nil {
				return ioError(e.readErr, "waiting for the answer")
			}
			return NewError(relay.AttemptProtocol, "too many interim answers")
		}
		budget += block
	}
}

// readStatusCode reads the start of a status line and returns its code. It skips empty lines before it. The rest of the
// line is left for readFields.
func (e *exchange) readStatusCode(budget *int) (int, *relay.AttemptError) {
	for n := 1; ; n = e.in.Buffered() + 1 {
		_, err := e.in.Peek(n)
		line, _ := e.in.Peek(e.in.Buffered())
		for len(line) > 0 && (line[0] == '\r' || line[0] == '\n') && *budget > 0 {
			line = line[1:]
			*budget--
			e.malformed = true
		}
		_, _ = e.in.Discard(e.in.Buffered() - len(line))
		status, length := parseStatus(line, err != nil)
		switch {
		case length > 0:
			e.http11 = line[versionLength-1] == '1'
			e.malformed = e.malformed || length != len("HTTP/1.1 200")
			_, _ = e.in.Discard(length)
			*budget -= length
			return status, nil
		case length < 0, err == bufio.ErrBufferFull:
			return 0, NewError(relay.AttemptProtocol, "the answer is not HTTP/1.1")
		case err != nil && len(line) == 0:
			return 0, ioError(e.readErr, "waiting for the answer")
		case err != nil:
			return 0, ioError(e.readErr, "reading the answer's header")
		}
	}
}

// parseStatus returns the status code at the start of a status line, and the number of bytes up to the code's end. The
// length is 0 if more of the line is needed, and -1 if it is not a status line of HTTP/1. ended means that no more
// bytes will follow.
func parseStatus(line []byte, ended bool) (status, length int) {
	known := min(len(line), len(versionPrefix))
	if string(line[:known]) != versionPrefix[:known] {
		return 0, -1
	}
	if len(line) < versionLength {
		return 0, 0
	}
	at := versionLength
	for at < len(line) && isSpace(line[at]) {
		at++
	}
	digits := at
	for at < len(line) && isDigit(line[at]) {
		status = status*10 + int(line[at]-'0')
		if at++; at-digits > 3 {
			return 0, -1
		}
	}
	switch {
	case !isDigit(line[versionLength-1]), len(line) > versionLength && digits == versionLength:
		return 0, -1
	case at == len(line) && (!ended || at-digits < 3):
		return 0, 0
	case at-digits < 3 || status < 100:
		return 0, -1
	}
	return status, at
}

// readHeader reads the header fields of the final response and reports whether it reached their end. The status code
// has already decided the attempt, so an error here only ends the connection.
func (e *exchange) readHeader() (whole bool) {
	r, budget := e.resp, MaxHeader
	if whole = e.readFields(&budget); whole || !e.restLimited {
		r.Duration = time.Since(e.start)
	}
	if after := r.header("Retry-After"); len(after) > 0 && len(after) <= maxRetryAfter {
		r.RetryAfter = retry.RelativeRetryAfter(string(after), string(r.header("Date")))
	}
	return whole
}

// readFields reads the rest of a status line and the header fields after it,
// at most budget bytes. It reports whether it reached the end of the header.
// It omits an incomplete line, because part of a value would be misleading.
func (e *exchange) readFields(budget *int) (whole bool) {
	e.resp.clearHeader()
	_, ok := e.readLine(budget)
	if reason := e.resp.fields; len(reason) > 0 && reason[0] != ' ' {
		e.malformed = true
	}
	e.resp.clearHeader()
	if !ok {
		return false
	}
	for {
		if e.resp.Status == 0 && e.atStatus() {
			e.malformed = true // an interim response without the empty line at its end
			return true
		}
		start, ok := e.readLine(budget)
		switch {
		case !ok:
			e.resp.fields = e.resp.fields[:start]
			return false
		case start == len(e.resp.fields):
			return true
		}
		e.keepField(start)
	}
}

// atStatus reports whether the next line looks like a status line.
func (e *exchange) atStatus() bool {
	next, _ := e.in.Peek(len(versionPrefix))
	return string(next) == versionPrefix
}

// readLine appends a line to the fields, without its line break, and returns where it starts.
func (e *exchange) readLine(budget *int) (start int, ok bool) {
	r := e.resp
	start = len(r.fields)
	for {
		piece, err := e.in.ReadSlice('\n')
		*budget -= len(piece)
		r.fields = append(r.fields, piece...)
		switch {
		case err != nil && err != bufio.ErrBufferFull, *budget < 0:
			return start, false
		case err == nil:
			line, crlf := bytes.CutSuffix(r.fields[start:len(r.fields)-1], []byte("\r"))
			e.malformed = e.malformed || !crlf
			r.fields = r.fields[:start+len(line)]
			return start, true
		}
	}
}

// keepField converts the last line of the fields into a field, or removes the line if it is not one.
func (e *exchange) keepField(start int) {
	r := e.resp
	line := r.fields[start:]
	if isSpace(line[0]) { // continues the previous line (obs-fold)
		e.malformed = true
		r.fields = r.fields[:start]
		if last := len(r.ends) - 1; last >= 0 {
			if r.ends[last].name < start {
				r.fields = append(r.fields, ' ') // replaces the line's first byte
			}
			r.fields = e.appendValue(r.fields, line[1:])
			r.ends[last].value = len(r.fields)
		}
		return
	}
	colon := bytes.IndexByte(line, ':')
	name := trimSpace(line[:max(colon, 0)])
	if len(name) == 0 {
		e.malformed = true
		r.fields = r.fields[:start]
		return
	}
	if !canonical(name) || len(name) != colon {
		e.malformed = true
	}
	r.fields = e.appendValue(r.fields[:start+len(name)], line[colon+1:])
	r.ends = append(r.ends, field{start + len(name), len(r.fields)})
}

// appendValue appends a field's value to b. The value may overlap the unused
// capacity of b. Control characters become spaces (RFC 9110, 5.5).
func (e *exchange) appendValue(b, value []byte) []byte {
	value = trimSpace(value)
	for i, c := range value {
		if c < ' ' && c != '\t' || c == 0x7f {
			e.malformed = true
			value[i] = ' '
		}
	}
	return append(b, value...)
}

// trimSpace removes spaces and tabs at both ends, and nothing else.
func trimSpace(b []byte) []byte { return bytes.Trim(b, " \t") }

func isSpace(c byte) bool { return c == ' ' || c == '\t' }

// canonical changes a field name to the form "Content-Type". If the name is not a valid token, it only replaces control
// characters with "?" and returns false.
func canonical(name []byte) bool {
	token := true
	for i, c := range name {
		if !httpguts.IsTokenRune(rune(c)) {
			token = false
			if c < ' ' || c == 0x7f {
				name[i] = '?'
			}
		}
	}
	if !token {
		return false
	}
	upper := true
	for i, c := range name {
		switch {
		case upper && 'a' <= c && c <= 'z':
			name[i] = c - 'a' + 'A'
		case !upper && 'A' <= c && c <= 'Z':
			name[i] = c - 'A' + 'a'
		}
		upper = c == '-'
	}
	return true
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// limitRest limits the time for the rest of the exchange after the status code was read. The rest cannot change the
// attempt's result without Request.WaitForBody, but the attempt occupies its slot and ordering key until it ends.
func (e *exchange) limitRest() {
	now := time.Now()
	e.resp.Duration = now.Sub(e.start)
	if until := now.Add(maxRest); until.Before(e.deadline) && !e.req.WaitForBody {
		// If this fails, the attempt's own deadline still applies.
		_ = e.conn.raw.SetDeadline(until)
	}
	e.restLimited = true
}
