package wire

import (
	"bufio"
	"bytes"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// attemptAgainst makes an attempt on a connection whose other end runs a script, in virtual time, and returns how long
// it took.
func attemptAgainst(t *testing.T, x *exchange, timeout time.Duration, script func(peer net.Conn)) (err *relay.AttemptError, took time.Duration) {
	client, server := net.Pipe()
	var peer sync.WaitGroup
	defer peer.Wait()
	defer client.Close()
	peer.Go(func() {
		defer server.Close()
		if _, err := http.ReadRequest(bufio.NewReader(server)); err != nil {
			t.Error(err)
		}
		script(server)
	})
	x.req, x.resp = &Request{Target: &destination.Target{RequestURI: "/"}, HeaderLines: []byte("Host: a.b\r\n")}, new(Response)
	x.start = time.Now()
	x.deadline = x.start.Add(timeout)
	err, _ = x.run(&conn{raw: client, rw: client})
	return err, time.Since(x.start)
}

func run(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// Once the status code is read, the attempt has its result. The rest of the response only determines whether the
// connection is reused.
func TestStatusCodeDecidesTheAttempt(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n"
	const sized = "Content-Length: 2\r\n\r\nok"
	const chunked = "2\r\nok\r\n0\r\n\r\n"
	long := strings.Repeat("x", 100<<10)
	for name, tc := range map[string]struct {
		response string
		body     string
		open     bool // the end of the response is clear even if the receiver does not close the connection
		kept     bool // the connection can be reused
	}{
		"chunked twice":                 {response: ok + "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n" + chunked, body: "ok", open: true},
		"chunked in a list":             {response: ok + "Transfer-Encoding: chunked, chunked\r\n\r\n" + chunked, body: "ok", open: true},
		"gzip, chunked":                 {response: ok + "Transfer-Encoding: gzip, chunked\r\n\r\n" + chunked, body: "ok", open: true},
		"gzip":                          {response: ok + "Transfer-Encoding: gzip\r\nContent-Length: 1\r\n\r\nok", body: "ok"},
		"identity":                      {response: ok + "Transfer-Encoding: identity\r\n\r\nok", body: "ok"},
		"identity and a length":         {response: ok + "Transfer-Encoding: identity\r\n" + sized, body: "ok", open: true},
		"chunked and a length":          {response: ok + "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n" + chunked, body: "ok", open: true},
		"chunked, HTTP/1.0":             {response: "HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + chunked, body: "ok", open: true},
		"the same length twice":         {response: ok + "Content-Length: 2\r\n" + sized, body: "ok", open: true},
		"the same length in a list":     {response: ok + "Content-Length: 2, 2\r\n\r\nok", body: "ok", open: true},
		"different lengths":             {response: ok + "Content-Length: 0\r\n" + sized, body: "ok", open: true},
		"a length that is not a number": {response: ok + "Content-Length: -1\r\n\r\nok", body: "ok"},
		"a length beyond all numbers":   {response: ok + "Content-Length: 99999999999999999999999\r\n\r\nok", body: "ok"},
		"an empty length":               {response: ok + "Content-Length:\r\n\r\nok", body: "ok"},
		"a control character":           {response: ok + "X: a\x01b\x00\r\n" + sized, body: "ok", open: true},
		"a bare CR":                     {response: ok + "X: a\rb\r\n" + sized, body: "ok", open: true},
		"bare LF":                       {response: "HTTP/1.1 200 OK\nContent-Length: 2\n\nok", body: "ok", open: true},
		"bare LF in the header":         {response: ok + "Content-Length: 2\n\nok", body: "ok", open: true},
		"bare LF in the body":           {response: ok + "Transfer-Encoding: chunked\r\n\r\n2\nok\n0\n\n", body: "ok", open: true},
		"no colon":                      {response: ok + "<br />\r\n" + sized, body: "ok", open: true},
		"no name":                       {response: ok + ": x\r\n" + sized, body: "ok", open: true},
		"a name with spaces":            {response: ok + "PHP Warning:  x in y on line 0\r\n" + sized, body: "ok", open: true},
		"a space before the colon":      {response: ok + "Content-Length : 2\r\n\r\nok", body: "ok", open: true},
		"a folded field":                {response: ok + "X-Long: one\r\n two\r\n" + sized, body: "ok", open: true},
		"a folded length":               {response: ok + "Content-Length:\r\n 2\r\n\r\nok", body: "ok", open: true},
		"a fold that continues nothing": {response: ok + " two\r\n" + sized, body: "ok", open: true},
		"Latin-1":                       {response: ok + "X-Ort: M\xfcnchen\r\n" + sized, body: "ok", open: true, kept: true},
		"no reason phrase":              {response: "HTTP/1.1 200\r\n" + sized, body: "ok", open: true, kept: true},
		"no space before the reason":    {response: "HTTP/1.1 200OK\r\n" + sized, body: "ok", open: true},
		"two spaces":                    {response: "HTTP/1.1  200  OK\r\n" + sized, body: "ok", open: true},
		"a long reason phrase":          {response: "HTTP/1.1 200 " + long + "\r\n" + sized},
		"an empty line first":           {response: "\r\n\n" + ok + sized, body: "ok", open: true},
		"many interim answers":          {response: strings.Repeat("HTTP/1.1 102 Processing\r\n\r\n", 1000) + ok + sized, body: "ok", open: true, kept: true},
		"an interim answer without end": {response: "HTTP/1.1 100 Continue\r\n" + ok + sized, body: "ok", open: true},
		"a long field":                  {response: ok + "X: " + long + "\r\n" + sized},
		"many fields":                   {response: ok + strings.Repeat("X: y\r\n", 20<<10) + sized},
		"only a status code":            {response: "HTTP/1.1 200 "},
		"only half a status line":       {response: "HTTP/1.1 200 O"},
		"only a status line":            {response: ok},
		"half a header":                 {response: ok + "Content-Le"},
		"half a body":                   {response: ok + "Content-Length: 100\r\n\r\nhalf", body: "half"},
		"half a chunk":                  {response: ok + "Transfer-Encoding: chunked\r\n\r\n9\r\nhalf", body: "half"},
		"no length":                     {response: ok + "\r\nok", body: "ok"},
		"204 with a body":               {response: "HTTP/1.1 204 No Content\r\n" + sized, open: true},
		"304 with chunks":               {response: "HTTP/1.1 304 Not Modified\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", open: true},
	} {
		for _, open := range []bool{false, true} {
			run(t, name, func(t *testing.T) {
				x := newExchange()
				err, took := attemptAgainst(t, x, time.Minute, func(peer net.Conn) {
					_, _ = io.WriteString(peer, tc.response)
					if open {
						_, _ = io.Copy(io.Discard, peer)
					}
				})
				r := x.resp
				if err != nil || r.Status < 200 || r.Status > 304 || string(r.Body) != tc.body {
					t.Errorf("%v, status %d, %q", err, r.Status, r.Body)
				}
				if x.reusable != tc.kept {
					t.Errorf("kept=%v", x.reusable)
				}
				if took > 0 && (tc.open || !open) || took > maxRest || r.Duration != 0 {
					t.Errorf("took %v, of which the answer %v", took, r.Duration)
				}
			})
		}
	}
}

// An attempt waits for the rest of a response for at most a second after the status code, or until its timeout.
func TestSlowRestOfAResponseIsCutOff(t *testing.T) {
	drip := func(head, more string) func(net.Conn) {
		return func(peer net.Conn) {
			time.Sleep(3 * time.Second)
			for _, err := io.WriteString(peer, head); err == nil; _, err = io.WriteString(peer, more) {
				time.Sleep(300 * time.Millisecond)
			}
		}
	}
	for name, script := range map[string]func(net.Conn){
		"reason phrase": drip("HTTP/1.1 503 Un", "x"),
		"field":         drip("HTTP/1.1 503 No\r\nRetry-After: 7\r\nX: ", "x"),
		"fields":        drip("HTTP/1.1 503 No\r\nRetry-After: 7\r\n", "X: y\r\n"),
		"body":          drip("HTTP/1.1 503 No\r\nRetry-After: 7\r\nContent-Length: 999\r\n\r\n", "x"),
		"chunks":        drip("HTTP/1.1 503 No\r\nRetry-After: 7\r\nTransfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n"),
		"no length":     drip("HTTP/1.1 503 No\r\nRetry-After: 7\r\n\r\n", "x"),
	} {
		for timeout, most := range map[time.Duration]time.Duration{time.Minute: 4 * time.Second, 3500 * time.Millisecond: 3500 * time.Millisecond} {
			run(t, name, func(t *testing.T) {
				x := newExchange()
				err, took := attemptAgainst(t, x, timeout, script)
				if err != nil || x.resp.Status != 503 || !x.resp.Truncated || took != most || x.resp.Duration != 3*time.Second || x.reusable {
					t.Errorf("%v, %d after %v of %v", err, x.resp.Status, x.resp.Duration, took)
				}
				if want := map[bool]string{false: "7"}[name == "reason phrase"]; x.resp.RetryAfter != want {
					t.Errorf("Retry-After %q", x.resp.RetryAfter)
				}
			})
		}
	}
}

// A receiver may respond without reading the request, and leave the connection open.
func TestResponseBeforeTheEndOfTheRequest(t *testing.T) {
	for name, c := range map[string]struct {
		response string
		slow     time.Duration // how long the receiver pauses before it reads on
		status   int
		took     time.Duration
		kept     bool
	}{
		"never read":     {"HTTP/1.1 413 No\r\nContent-Length: 0\r\n\r\n", time.Hour, 413, 2 * maxRest, false},
		"read after all": {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", 1500 * time.Millisecond, 200, 1500 * time.Millisecond, true},
		"only interim":   {"HTTP/1.1 100 Continue\r\n\r\n", 5 * time.Second, 200, 5 * time.Second, true},
		"nothing":        {"", time.Hour, 0, time.Minute, false},
		"not HTTP":       {"SSH-2.0\r\n", 5 * time.Second, 0, 5 * time.Second, false},
		"slow":           {"", 5 * time.Second, 200, 5 * time.Second, true},
	} {
		run(t, name, func(t *testing.T) {
			client, server := net.Pipe()
			began := time.Now()
			var peer sync.WaitGroup
			peer.Go(func() {
				in := bufio.NewReader(server)
				req, err := http.ReadRequest(in)
				if err != nil {
					t.Error(err)
					return
				}
				if _, err := io.WriteString(server, c.response); err != nil {
					t.Error(err)
				}
				time.Sleep(c.slow - time.Since(began))
				if _, err := io.Copy(io.Discard, req.Body); err == nil && c.status == 200 && !strings.Contains(c.response, "200") {
					_, _ = io.WriteString(server, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
				}
			})
			x := newExchange()
			x.req, x.resp = &Request{Target: &destination.Target{RequestURI: "/"}, HeaderLines: []byte("Host: a.b\r\n"), Body: make([]byte, longBody+1)}, new(Response)
			x.start = time.Now()
			x.deadline = x.start.Add(time.Minute)
			err, _ := x.run(&conn{raw: client, rw: client})
			took := time.Since(x.start)
			client.Close()
			server.Close()
			peer.Wait()
			if (err == nil) != (c.status != 0) || x.resp.Status != c.status || took != c.took || x.reusable != c.kept {
				t.Errorf("%v, status %d after %v, kept=%v", err, x.resp.Status, took, x.reusable)
			}
		})
	}
}

// A request whose receiver has sent an interim answer must not be sent again.
func TestNoRetryAfterAnInterimResponse(t *testing.T) {
	for name, response := range map[string]string{"nothing": "", "an interim answer": "HTTP/1.1 102 Processing\r\n\r\n"} {
		run(t, name, func(t *testing.T) {
			client, server := net.Pipe()
			defer client.Close()
			go func() {
				defer server.Close()
				if _, err := http.ReadRequest(bufio.NewReader(server)); err != nil {
					t.Error(err)
				}
				time.Sleep(2 * maxRest) // the body is still being sent
				_, _ = io.WriteString(server, response)
			}()
			x := newExchange()
			x.req, x.resp = &Request{Target: &destination.Target{RequestURI: "/"}, HeaderLines: []byte("Host: a.b\r\n"), Body: make([]byte, longBody+1)}, new(Response)
			x.start = time.Now()
			x.deadline = x.start.Add(time.Minute)
			err, unanswered := x.run(&conn{raw: client, rw: client})
			if err == nil || err.Code != relay.AttemptConnectionReset || unanswered != (response == "") {
				t.Errorf("%v, unanswered=%v", err, unanswered)
			}
		})
	}
}

func TestMalformedHeaderFieldsAreCleaned(t *testing.T) {
	x := newExchange()
	synctest.Test(t, func(t *testing.T) {
		_, _ = attemptAgainst(t, x, time.Minute, func(peer net.Conn) {
			_, _ = io.WriteString(peer, "HTTP/1.1 429 Slow\nretry-AFTER:7 \r\nX-Long: one\r\n\t two\r\nX-Empty:\r\nX-Time: 10:30\r\nPHP Warning:  odd\r\nX-Cache : MISS\r\nX-Bell: a\ab\r\nX-Cut: 12")
		})
	})
	got := maps.Collect(func(yield func(string, string) bool) {
		x.resp.VisitHeader(func(k, v []byte) { yield(string(k), string(v)) })
	})
	want := map[string]string{"Retry-After": "7", "X-Long": "one two", "X-Empty": "", "X-Time": "10:30", "PHP Warning": "odd", "X-Cache": "MISS", "X-Bell": "a b"}
	if !maps.Equal(got, want) || x.resp.RetryAfter != "7" {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// recordedConn is a connection that returns recorded data and then times out.
type recordedConn struct {
	net.Conn
	sent *bytes.Reader
}

func (c recordedConn) Read(p []byte) (int, error) {
	if c.sent.Len() == 0 {
		return 0, os.ErrDeadlineExceeded
	}
	return c.sent.Read(p)
}
func (recordedConn) Write(p []byte) (int, error) { return len(p), nil }
func (recordedConn) SetDeadline(time.Time) error { return nil }

// FuzzAnswer checks that a status code always decides, and that a connection is only reused if net/http sees the end of
// the response at the same byte.
func FuzzAnswer(f *testing.F) {
	for _, seed := range []string{
		"Content-Length: 2\r\n\r\nok", "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\nok\r\n0\r\nX-Sum: 1\r\n\r\n", "\r\n",
		"Content-Length: 2\r\nContent-Length: 3\r\n\r\nok", "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", "X : a\r\n b\r\nConnection: a, close\r\nContent-Length: 0\r\n\r\n",
		"Transfer-Encoding:\r\n chunked\r\nContent-Length: 5\r\n\r\n0\r\n\r\n", "Content-Length: +2\r\n\r\nok", "Content-Length: 0x2\r\n\r\nok",
	} {
		f.Add(" OK\r\n" + seed)
	}
	f.Add("")
	x := newExchange()
	f.Fuzz(func(t *testing.T, rest string) {
		if rest != "" && isDigit(rest[0]) {
			return
		}
		response := "HTTP/1.1 200" + rest
		c := recordedConn{sent: bytes.NewReader([]byte(response))}
		x.req, x.resp = &Request{Target: new(destination.Target)}, new(Response)
		x.start = time.Now()
		x.deadline = x.start.Add(time.Minute)
		if err, _ := x.run(&conn{raw: c, rw: c}); err != nil || x.resp.Status != 200 {
			t.Fatalf("%v, status %d", err, x.resp.Status)
		}
		x.resp.VisitHeader(func(k, v []byte) {
			if len(k) == 0 || bytes.ContainsAny(k, "\r\n:") || bytes.ContainsAny(v, "\r\n\x00") {
				t.Errorf("field %q: %q", k, v)
			}
		})
		if !x.reusable {
			return
		}
		in := bufio.NewReader(strings.NewReader(response))
		other, err := http.ReadResponse(in, nil)
		if err != nil {
			t.Fatalf("kept after an answer that net/http refuses: %v", err)
		}
		body, err := io.ReadAll(other.Body)
		if err != nil || in.Buffered() > 0 || other.Close || !bytes.HasPrefix(body, x.resp.Body) || len(body) > len(x.resp.Body) && !x.resp.Truncated {
			t.Errorf("net/http reads %q, %v, and %d bytes are left; here it is %q", body, err, in.Buffered(), x.resp.Body)
		}
	})
}
