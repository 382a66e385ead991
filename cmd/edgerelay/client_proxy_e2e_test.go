//go:build e2e

package main

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

// fault is something that a network or a proxy does to each request.
type fault struct {
	// damage writes what the client gets instead of the node's answer. The node has carried out the request.
	damage func(c *net.TCPConn, head string, body []byte)
	// answer responds instead of the node, which never sees the request. to is the request's path without faults.
	answer func(w http.ResponseWriter, to string)

	harmless  bool   // the call must succeed
	hangs     bool   // only the client's timeout ends the request
	permanent bool   // the error is not temporary
	redirects bool   // the client may follow
	except    string // the calls to which it doesn't apply
}

const (
	lengthHeader = "%sContent-Length: %d\r\n\r\n%s"
	chunkHeader  = "%sTransfer-Encoding: chunked\r\n\r\n%x\r\n%s"
)

// allButPublish saves time with a fault that differs little from another one.
const allButPublish = "batch collected create delete list download stream"

var faults = map[string]fault{
	"reset":     {damage: func(c *net.TCPConn, _ string, _ []byte) { c.SetLinger(0) }},
	"closed":    {damage: func(*net.TCPConn, string, []byte) {}, except: allButPublish},
	"swallowed": {answer: func(http.ResponseWriter, string) { panic(http.ErrAbortHandler) }},
	"cut": {damage: func(c *net.TCPConn, head string, body []byte) {
		fmt.Fprintf(c, lengthHeader, head, len(body), body[:len(body)-10])
	}},
	"cut-chunk": {damage: func(c *net.TCPConn, head string, body []byte) {
		fmt.Fprintf(c, chunkHeader, head, len(body), body[:len(body)-10])
	}},
	"cut-without-length": {damage: func(c *net.TCPConn, head string, body []byte) {
		fmt.Fprintf(c, "%s\r\n%s", head, body[:len(body)-10])
	}},
	"cut-without-size": {except: "publish batch collected create delete list stream",
		damage: func(c *net.TCPConn, _ string, body []byte) {
			fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nContent-Type: application/wasm\r\n\r\n%s", body[:len(body)-10])
		}},
	"whole-without-length": {harmless: true, except: "batch collected create delete list stream",
		damage: func(c *net.TCPConn, head string, body []byte) { fmt.Fprintf(c, "%s\r\n%s", head, body) }},
	"cut-gzip": {damage: func(c *net.TCPConn, head string, body []byte) {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		w.Write(body[:len(body)-10])
		w.Flush()
		fmt.Fprintf(c, lengthHeader, head+"Content-Encoding: gzip\r\n", packed.Len(), packed.Bytes())
	}},
	"result-missing": {except: "publish collected create delete list download stream",
		damage: func(c *net.TCPConn, head string, body []byte) {
			var a struct{ Data []json.RawMessage }
			json.Unmarshal(body, &a)
			body, _ = json.Marshal(map[string]any{"success": true, "data": a.Data[:max(len(a.Data)-1, 0)]})
			fmt.Fprintf(c, lengthHeader, head, len(body), body)
		}},
	"gateway-timeout": {damage: func(c *net.TCPConn, _ string, _ []byte) {
		fmt.Fprintf(c, lengthHeader, "HTTP/1.1 504 Gateway Timeout\r\nConnection: close\r\n", 0, "")
	}},
	"proxy-error": {except: allButPublish, damage: func(c *net.TCPConn, _ string, _ []byte) {
		fmt.Fprintf(c, lengthHeader, "HTTP/1.1 500 Internal Server Error\r\nConnection: close\r\n", 0, "")
	}},

	// The timeout of a batch is at least a minute, and an open stream may be silent for as long.
	"hang": {hangs: true, except: "batch", damage: func(c *net.TCPConn, _ string, _ []byte) { io.Copy(io.Discard, c) }},
	"hang-in-body": {hangs: true, except: "batch collected create delete stream",
		damage: func(c *net.TCPConn, head string, body []byte) {
			fmt.Fprintf(c, lengthHeader, head, len(body), body[:10])
			io.Copy(io.Discard, c)
		}},
	"drip": {hangs: true, except: allButPublish, damage: func(c *net.TCPConn, head string, _ []byte) {
		_, err := fmt.Fprintf(c, lengthHeader, head, 1<<20, "")
		for ; err == nil; <-time.After(5 * time.Millisecond) {
			_, err = io.WriteString(c, " ")
		}
	}},

	"bad-gateway": {answer: page(502, "text/html", "<h1>Bad Gateway</h1>")},
	"unavailable": {answer: page(503, "text/html", "<h1>Service Unavailable</h1>"), except: allButPublish},
	"login-page":  {answer: page(200, "text/html", "<h1>Sign in</h1>\n\n")},
	"empty":       {answer: page(200, "application/json", "")},
	"no-content":  {answer: page(204, "application/json", ""), except: "batch collected create list"},
	"other-json":  {answer: page(200, "application/json", `{"status":"ok"}`)},
	"no-receipt":  {answer: page(200, "application/json", `{"data":{}}`), except: "create delete"},
	"a-list":      {answer: page(200, "application/json", `{"success":true,"data":[]}`), except: "list delete"},
	"not-found":   {answer: page(404, "application/json", `{"message":"no route"}`), permanent: true},

	"301": redirect(301), "302": redirect(302), "303": redirect(303), "307": redirect(307), "308": redirect(308),
}

func page(status int, mediaType, body string) func(http.ResponseWriter, string) {
	return func(w http.ResponseWriter, _ string) {
		w.Header().Set("Content-Type", mediaType)
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

func redirect(status int) fault {
	return fault{permanent: true, redirects: true, answer: func(w http.ResponseWriter, to string) {
		w.Header().Set("Location", to)
		w.WriteHeader(status)
	}}
}

// faultyProxy serves a node at /FAULT/CASE. The fault "sound" leaves the answer whole.
type faultyProxy struct {
	*httptest.Server
	node string // its URL

	mu       sync.Mutex
	requests map[string]int // by FAULT/CASE
}

func startFaultyProxy(t *testing.T, node string) *faultyProxy {
	p := &faultyProxy{node: node, requests: map[string]int{}}
	p.Server = httptest.NewServer(p)
	t.Cleanup(p.Close)
	return p
}

func (p *faultyProxy) count(server string, add int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests[server] += add
	return p.requests[server]
}

func (p *faultyProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	parts := strings.SplitN(r.RequestURI, "/", 4)
	f, route := faults[parts[1]], "/"+parts[3]
	p.count(parts[1]+"/"+parts[2], 1)
	if query := r.URL.Query(); query.Has("limit") { // a list gets several pages, of which the first is sound
		if !query.Has("cursor") {
			f = fault{}
		}
		query.Set("limit", "10")
		route = route[:strings.Index(route, "?")+1] + query.Encode()
	}
	sent, _ := io.ReadAll(r.Body)
	if f.answer != nil {
		f.answer(w, "/sound/"+parts[2]+"/"+parts[3])
		return
	}
	head, body, err := p.forward(r, route, sent)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	c, _, _ := http.NewResponseController(w).Hijack()
	defer c.Close()
	if f.damage != nil {
		f.damage(c.(*net.TCPConn), head, body)
	} else {
		fmt.Fprintf(c, lengthHeader, head, len(body), body)
	}
}

// forward returns the node's answer. That of a stream ends with the event lastStreamed.
func (p *faultyProxy) forward(r *http.Request, route string, sent []byte) (head string, body []byte, err error) {
	req, _ := http.NewRequestWithContext(r.Context(), r.Method, p.node+route, bytes.NewReader(sent))
	req.Header = r.Header.Clone()
	req.Header.Set("Accept-Encoding", "identity")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", nil, err
	}
	defer resp.Body.Close()
	if resp.Header.Get("Retry-After") != "" { // a node on a busy machine must not add faults of its own
		<-time.After(20 * time.Millisecond)
		return p.forward(r, route, sent)
	}
	mediaType := resp.Header.Get("Content-Type")
	head = fmt.Sprintf("HTTP/1.1 %s\r\nContent-Type: %s\r\nConnection: close\r\n", resp.Status, mediaType)
	if size := resp.Header.Get("Edgerelay-Size"); size != "" {
		head += "Edgerelay-Size: " + size + "\r\n"
	}
	if mediaType != "text/event-stream" {
		body, err = io.ReadAll(resp.Body)
		return head, body, err
	}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() && !bytes.Contains(body, []byte(lastStreamed)) {
		if !strings.HasPrefix(lines.Text(), "retry:") { // it would make each client wait for a second
			body = append(append(body, lines.Bytes()...), '\n')
		}
	}
	return head, append(body, '\n'), lines.Err()
}
