package routetest_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// overSocket writes bytes to the node, closes its side of the connection, and reads all responses.
func overSocket(t testing.TB, n *servertest.Node, request string) (answers []*servertest.Response) {
	t.Helper()
	conn, err := servertest.Dial(t.Context(), "tcp", strings.TrimPrefix(n.URL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(servertest.Timeout)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(conn, request); err != nil {
		t.Fatal(err)
	}
	if err := conn.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	method, _, _ := strings.Cut(request, " ")
	r := bufio.NewReader(conn)
	for {
		resp, err := http.ReadResponse(r, &http.Request{Method: method})
		if err != nil {
			if err != io.EOF && err != io.ErrUnexpectedEOF {
				t.Fatalf("%.80q: %v", request, err)
			}
			return answers
		}
		raw, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatalf("%.80q: %v", request, err)
		}
		a := &servertest.Response{Status: resp.StatusCode, Header: resp.Header, Raw: string(raw)}
		if len(raw) > 0 {
			if err := json.Unmarshal(raw, &a.Body); err != nil {
				t.Fatalf("%.80q: %s: %v", request, raw, err)
			}
		}
		answers = append(answers, a)
	}
}

func codes(answers []*servertest.Response) (out []int) {
	for _, a := range answers {
		out = append(out, a.Status)
	}
	return out
}

// The node accepts valid HTTP and refuses anything else. Every response belongs to its request.
func TestFraming(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		post := func(headers, body string) string {
			return "POST /api/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n" + headers + "\r\n" + body
		}
		length := fmt.Sprintf("Content-Length: %d\r\n", len(servertest.Order))
		chunked := fmt.Sprintf("5\r\n%s\r\n%x;ext=1\r\n%s\r\n0\r\nX-Trailer: a\r\n\r\n", servertest.Order[:5], len(servertest.Order)-5, servertest.Order[5:])
		get := "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
		for _, c := range []struct {
			name, request string
			want          []int
		}{
			{"length", post(length, servertest.Order), []int{202}},
			{"chunked", post("Transfer-Encoding: chunked\r\n", chunked), []int{202}},
			{"pipelined", post(length, servertest.Order) + post("Transfer-Encoding: chunked\r\n", chunked) + get, []int{202, 202, 200}},
			{"HTTP/1.0", strings.Replace(get, "1.1", "1.0", 1) + get, []int{200}},
			{"HTTP/1.0 keep-alive", strings.Replace(post("Connection: keep-alive\r\n"+length, servertest.Order), "1.1", "1.0", 1) + get, []int{403, 200}},
			{"close", post("Connection: close\r\n"+length, servertest.Order) + get, []int{202}},
			{"continue", post("Expect: 100-continue\r\n"+length, servertest.Order), []int{100, 202}},
			{"continue, but too large", post("Expect: 100-continue\r\nContent-Length: 10000000\r\n", ""), []int{413}},
			{"continue, but the wrong type", strings.Replace(post("Expect: 100-continue\r\n"+length, ""), "json", "xml", 1), []int{415}},
			{"continue, but nowhere", strings.Replace(post("Expect: 100-continue\r\n"+length, ""), "/api/events", "/api/evening", 1), []int{404}},
			{"continue, but not this way", strings.Replace(post("Expect: 100-continue\r\n"+length, ""), "POST", "PATCH", 1), []int{405}},
			{"too large", post("Content-Length: 10000000\r\n", strings.Repeat(" ", 500_000)), []int{413}},
			{"too large in chunks", post("Transfer-Encoding: chunked\r\n", "500000\r\n"+strings.Repeat(" ", 0x500000)+"\r\n0\r\n\r\n"), []int{413}},
			{"too large, the wrong type", strings.Replace(post("Content-Length: 10000000\r\n", ""), "json", "xml", 1), []int{415}},
			{"a whole address", strings.Replace(post(length, servertest.Order), "/api/events", "http://localhost/api/events", 1), []int{202}},
			{"a whole address elsewhere", strings.Replace(post(length, servertest.Order), "/api/events", "http://gateway.example/api/events", 1), []int{403}},
			{"two origins", post("Origin: http://localhost\r\nOrigin: http://evil.example\r\n"+length, servertest.Order), []int{403}},
			{"two sites", post("Sec-Fetch-Site: none\r\nSec-Fetch-Site: cross-site\r\n"+length, servertest.Order), []int{403}},
			{"less than said", post("Content-Length: 100000\r\n", servertest.Order), []int{400}},
			{"more than said", post("Content-Length: 10\r\n", servertest.Order), []int{400, 400}},
			{"length twice", post(length+length, servertest.Order), []int{400}},
			{"two lengths", post(length+"Content-Length: 5\r\n", servertest.Order), []int{400}},
			{"length and chunks", post(length+"Transfer-Encoding: chunked\r\n", chunked) + get, []int{202}},
			{"negative length", post("Content-Length: -5\r\n", servertest.Order), []int{400}},
			{"endless length", post("Content-Length: 99999999999999999999999\r\n", servertest.Order), []int{400}},
			{"broken chunk", post("Transfer-Encoding: chunked\r\n", "zz\r\n"), []int{400}},
			{"other transfer coding", post("Transfer-Encoding: gzip, chunked\r\n", chunked), []int{400}},
			{"no host", "GET /healthz HTTP/1.1\r\n\r\n", []int{400}},
			{"nonsense", "\x16\x03\x01\x02\x00\x01\x00\r\n\r\n", []int{400}},
			{"HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", []int{400}},
			{"space before colon", "GET /healthz HTTP/1.1\r\nHost : localhost\r\n\r\n", []int{400}},
			{"folded header", "GET /healthz HTTP/1.1\r\nHost: localhost\r\nX-A: a\r\n b\r\n\r\n", []int{200}},
			{"large header", "GET /healthz HTTP/1.1\r\nHost: localhost\r\nX-A: " + strings.Repeat("a", 17<<10) + "\r\n\r\n", []int{431}},
			{"many headers", "GET /healthz HTTP/1.1\r\nHost: localhost\r\n" + strings.Repeat("X-A: a\r\n", 3<<10) + "\r\n", []int{431}},
			{"long path", "GET /" + strings.Repeat("a", 17<<10) + " HTTP/1.1\r\nHost: localhost\r\n\r\n", []int{431}},
			{"long trailer", post("Transfer-Encoding: chunked\r\n", "0\r\nX-A: "+strings.Repeat("a", 17<<10)+"\r\n\r\n"), []int{431}},
		} {
			answers := overSocket(t, n, c.request)
			if got := codes(answers); !slices.Equal(got, c.want) {
				t.Errorf("%s: %v, want %v", c.name, got, c.want)
			}
			for _, a := range answers {
				if a.Status >= 200 && (a.Header.Get("X-Request-Id") == "" || a.Header.Get("Content-Type") != "application/json" || a.Status >= 400 && (a.Body.Success || a.Body.Error.Code == "" || a.Body.Error.Message == "")) {
					t.Errorf("%s: %d %v %s", c.name, a.Status, a.Header, a.Raw)
				}
			}
		}
	})
}

// HEAD returns the same as GET without a body. OPTIONS and 405 list the methods of a path.
func TestMethods(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		head := overSocket(t, n, "HEAD /api/event-types HTTP/1.1\r\nHost: localhost\r\n\r\n")[0]
		if get := n.Must(t, 200, "GET", "/api/event-types", "", "Accept-Encoding: identity"); head.Status != 200 || head.Raw != "" || head.Header.Get("Content-Length") != fmt.Sprint(len(get.Raw)) {
			t.Errorf("HEAD: %d %v", head.Status, head.Header)
		}
		for request, want := range map[string]int{"OPTIONS /api/events": 204, "BREW /api/events": 405, "TRACE /api/events": 405, "OPTIONS /api/nothing": 404} {
			a := overSocket(t, n, request+" HTTP/1.1\r\nHost: localhost\r\n\r\n")[0]
			if a.Status != want || want != 404 && !strings.Contains(a.Header.Get("Allow"), "OPTIONS") || a.Header.Get("Access-Control-Allow-Origin") != "" {
				t.Errorf("%s: %d %v", request, a.Status, a.Header)
			}
		}
		if a := n.Ask(t, "GET", "/api/webhooks?limit=1&limit=2", ""); a.Status != 400 || a.Body.Error.Field != "limit" {
			t.Errorf("a parameter twice: %d %s", a.Status, a.Raw)
		}
		if a := n.Ask(t, "GET", "/api/webhooks?limit=", ""); a.Status != 400 || a.Body.Error.Field != "limit" {
			t.Errorf("an empty parameter: %d %s", a.Status, a.Raw)
		}
		if a := n.Ask(t, "GET", "/api/webhooks?cursor=%ff", ""); a.Status != 400 || a.Body.Error.Field != "cursor" {
			t.Errorf("not UTF-8: %d %s", a.Status, a.Raw)
		}
	})
}

func zip(t testing.TB, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// A body may be sent in these encodings, and has to match its headers.
func TestBodyEncodings(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		wide := func(order func([]byte, uint16) []byte) string {
			var b []byte
			for _, u := range utf16.Encode([]rune(`{"event":"order.created","data":{}}`)) {
				b = order(b, u)
			}
			return string(b)
		}
		little := wide(func(b []byte, u uint16) []byte { return append(b, byte(u), byte(u>>8)) })
		big := wide(func(b []byte, u uint16) []byte { return append(b, byte(u>>8), byte(u)) })
		const gz = "Content-Encoding: gzip"
		for _, c := range []struct {
			name, body string
			headers    []string
			status     int
			field, why string
		}{
			{"charset", servertest.Order, []string{"Content-Type: Application/JSON ; charset=\"UTF-8\""}, 202, "", ""},
			{"another name of the charset", servertest.Order, []string{"Content-Type: application/json; charset=utf8"}, 202, "", ""},
			{"another parameter", servertest.Order, []string{"Content-Type: application/json;v=1"}, 202, "", ""},
			{"another charset", servertest.Order, []string{"Content-Type: application/json; charset=iso-8859-1"}, 415, "", "UTF-8"},
			{"a form", servertest.Order, []string{"Content-Type: application/x-www-form-urlencoded"}, 415, "", "application/json"},
			{"nothing said", servertest.Order, []string{"Content-Type: "}, 415, "", "application/json"},
			{"nothing sent", "", nil, 400, "", "empty"},
			{"gzip", zip(t, servertest.Order), []string{gz}, 202, "", ""},
			{"gzip in two members", zip(t, servertest.Order[:9]) + zip(t, servertest.Order[9:]), []string{gz}, 202, "", ""},
			{"a bomb", zip(t, strings.Repeat(" ", 64<<20)), []string{gz}, 413, "", "bytes"},
			{"half a gzip", zip(t, servertest.Order)[:20], []string{gz}, 400, "Content-Encoding", "gzip"},
			{"no gzip", servertest.Order, []string{gz}, 400, "Content-Encoding", "gzip"},
			{"gzip unsaid", zip(t, servertest.Order), nil, 400, "Content-Encoding", "gzip"},
			{"gzip of nothing", zip(t, ""), []string{gz}, 400, "", "empty"},
			{"brotli", servertest.Order, []string{"Content-Encoding: br"}, 415, "", "gzip"},
			{"gzip twice", zip(t, zip(t, servertest.Order)), []string{"Content-Encoding: gzip, gzip"}, 415, "", "gzip"},
			{"identity", servertest.Order, []string{"Content-Encoding: identity"}, 202, "", ""},
			{"UTF-16, little", little, nil, 400, "", "UTF-8"},
			{"UTF-16, big", big, nil, 400, "", "UTF-8"},
			{"UTF-16 with a mark", "\xff\xfe" + little, nil, 400, "", "UTF-8"},
			{"a byte order mark", "\xef\xbb\xbf" + servertest.Order, nil, 400, "", "byte order mark"},
			{"Latin-1", "{\"event\":\"order.created\",\"data\":{\"name\":\"M\xfcller\"}}", nil, 400, "data.name", "UTF-8"},
		} {
			a := n.Ask(t, "POST", "/api/events", c.body, c.headers...)
			if a.Status != c.status || a.Body.Error.Field != c.field || !strings.Contains(a.Body.Error.Message, c.why) {
				t.Errorf("%s: %d %s, want %d of %q with %q", c.name, a.Status, a.Raw, c.status, c.field, c.why)
			}
			if c.status == 415 && strings.HasPrefix(strings.Join(c.headers, ""), "Content-Encoding") != (a.Header.Get("Accept-Encoding") == "gzip") {
				t.Errorf("%s: %v", c.name, a.Header)
			}
		}
	})
}

// Responses are compressed if it saves enough and the client accepts it.
func TestCompressedAnswers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		small := overSocket(t, n, "GET /api/webhooks HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n")[0]
		if small.Header.Get("Content-Encoding") != "" || small.Header.Get("Vary") != "" {
			t.Errorf("a small answer: %v", small.Header)
		}
		plain := n.Must(t, 200, "GET", "/api/event-types", "", "Accept-Encoding: identity")
		packed := n.Must(t, 200, "GET", "/api/event-types", "") // Go requests gzip and decompresses the response
		if plain.Raw != packed.Raw || plain.Header.Get("Vary") != "Accept-Encoding" || packed.Header.Get("Vary") != "Accept-Encoding" {
			t.Errorf("%v, %v", plain.Header, packed.Header)
		}
		head := overSocket(t, n, "HEAD /api/event-types HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n")[0]
		if head.Header.Get("Content-Encoding") != "gzip" {
			t.Errorf("HEAD: %v", head.Header)
		}
	})
}

// The id of a request is in its response and in its log entry. The log entry has no query, header or body.
func TestRequestIDs(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		if id := n.Must(t, 404, "GET", "/api/webhooks/nobody", "", "X-Request-Id: trace-4711", "X-Secret: hidden").Header.Get("X-Request-Id"); id != "trace-4711" {
			t.Errorf("the request's own id became %q", id)
		}
		given := n.Ask(t, "GET", "/api/webhooks?hidden=hidden", "", "X-Request-Id: a b").Header.Get("X-Request-Id")
		if !strings.HasPrefix(given, "req_") {
			t.Errorf("instead of an ill-formed id %q", given)
		}
		a := n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"hidden":1}}`)
		for name, want := range map[string]string{"X-Content-Type-Options": "nosniff", "Cache-Control": "no-store", "Server": "edgerelay"} {
			if got := a.Header.Get(name); got != want {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
		n.Stop()
		lines := map[string]map[string]any{}
		for line := range bytes.Lines([]byte(n.Log())) {
			var fields map[string]any
			if json.Unmarshal(line, &fields) == nil && fields["msg"] == "request" && fields["path"] != "/readyz" { // requested by startNode
				lines[fields["request_id"].(string)] = fields
			}
		}
		if l := lines["trace-4711"]; l["status"] != 404.0 || l["path"] != "/api/webhooks/nobody" || l["code"] != "not_found" || l["level"] != "DEBUG" {
			t.Errorf("logged %v", l)
		}
		if l := lines[a.Header.Get("X-Request-Id")]; l["status"] != 202.0 || l["method"] != "POST" || l["received_bytes"] == 0.0 || l["duration_ms"] == nil {
			t.Errorf("logged %v", l)
		}
		if lines[given]["status"] != 400.0 || strings.Contains(n.Log(), "hidden") {
			t.Errorf("the log:\n%s", n.Log())
		}
	})
}
