package api_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func order1(id, more string) string {
	return `{"id":"` + id + `","event":"order.created","data":{"n":1}` + more + `}`
}

// Messages of a stream have the same content as the responses of other routes.
func TestStreamShapes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 204 })
		w := n.Subscribe(t, rc.URL, "")
		s := n.OpenStream(t, "")
		n.Must(t, 202, "POST", "/api/events", order1("one", `,"ordering_key":"k","channels":["eu"]`))
		got := s.expect("event one", "attempt one")
		e := n.Must(t, 200, "GET", "/api/events/one", "").Object(t)
		delete(e, "deliveries")
		e["matched"] = 1.0
		if !reflect.DeepEqual(got[0].data, e) {
			t.Errorf("the stream says %v, the event is %v", got[0].data, e)
		}
		var log []map[string]any
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &log)
		if len(log) != 1 || !reflect.DeepEqual(got[1].data, log[0]) {
			t.Errorf("the stream says\n%v, the log\n%v", got[1].data, log)
		}
		// A test delivery is an attempt without an event. The attempts of a deleted webhook keep its id.
		test := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "").Object(t)
		if m := s.expect("attempt " + test["event_id"].(string))[0]; m.data["test"] != true || m.data["id"] != test["id"] || m.data["webhook_id"] != w.ID {
			t.Errorf("of the test it says %v", m.data)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "")
		again := n.OpenStream(t, "", "Last-Event-ID: "+got[0].id).expect("attempt one")[0]
		if again.data["webhook_id"] != w.ID || again.data["id"] != got[1].data["id"] || again.id != got[1].id {
			t.Errorf("after the webhook is gone: %v", again)
		}
	})
}

// Streams support filters, and can be resumed by header or parameter, even after a restart.
func TestStreamResumes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 200 })
		a := n.Subscribe(t, rc.URL, "")
		n.Subscribe(t, rc.URL, `,"channels":["eu"]`)
		s := n.OpenStream(t, "?kind=event")
		for i := range 3 {
			n.Must(t, 202, "POST", "/api/events", order1(fmt.Sprint("o", i), ""))
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"id":"p%d","event":"product.created","data":{},"channels":["eu"]}`, i))
			servertest.Eventually(t, "the attempt", func() bool { return len(attempts(t, n, a.ID)) == i+1 }) // waits, because the next attempt could overtake it
		}
		first := s.expect("event o0", "event p0", "event o1")
		n.OpenStream(t, "?kind=event&last_event_id="+first[0].id).expect("event p0", "event o1", "event p1", "event o2", "event p2")
		// A client that reconnects uses the same URL, so the header with the last id takes precedence.
		n.OpenStream(t, "?kind=event&last_event_id="+first[0].id, "Last-Event-ID: "+first[2].id).expect("event p1", "event o2")
		n.OpenStream(t, "?event=product.*&last_event_id="+first[0].id).expect("event p0", "event p1", "event p2")
		n.OpenStream(t, "?event=order.created&kind=event&webhook_id="+a.ID+"&last_event_id="+first[0].id).expect("event o1", "event o2")
		n.OpenStream(t, "?kind=attempt&webhook_id="+a.ID+"&last_event_id="+first[0].id).expect("attempt o0", "attempt o1", "attempt o2")
		n.Kill()
		n = n.Restart()
		s = n.OpenStream(t, "?kind=event", "Last-Event-ID: "+first[1].id)
		s.expect("event o1", "event p1", "event o2", "event p2")
		n.Must(t, 202, "POST", "/api/events", order1("o3", ""))
		s.expect("event o3")
	})
}

func attempts(t testing.TB, n *servertest.Node, webhook string) (log []map[string]any) {
	n.Must(t, 200, "GET", "/api/webhooks/"+webhook+"/logs", "").Into(t, &log)
	return log
}

// Invalid requests are refused. Stopping the node ends the streams immediately.
func TestStreamEdges(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-streams", "2", "--drain-timeout", "1h")
		for _, c := range []struct{ query, last, field string }{
			{"", "garbage", "Last-Event-ID"},
			{"?last_event_id=MS4zLjQ", "", "last_event_id"},
			{"?last_event_id=garbage", "garbage", "Last-Event-ID"},
			{"?kind=delivery", "", "kind"},
			{"?event=odd.*", "", "event"},
			{"?types=order.*", "", "types"},
		} {
			if a := n.Ask(t, "GET", "/api/events/stream"+c.query, "", "Last-Event-ID: "+c.last); a.status != 400 || a.Body.Error.Field != c.field {
				t.Errorf("%s %s: %s", c.query, c.last, a.Raw)
			}
		}
		n.Must(t, 404, "GET", "/api/events/stream?webhook_id=00000000-0000-4000-8000-000000000000", "")
		n.Must(t, 405, "POST", "/api/events/stream", "")
		resp, err := http.Head(n.URL + "/api/events/stream")
		if err != nil || resp.StatusCode != 200 || resp.Header.Get("Content-Type") != "text/event-stream" {
			t.Errorf("HEAD: %+v %v", resp, err)
		}
		one, two := n.OpenStream(t, ""), n.OpenStream(t, "?last_event_id=")
		if a := n.Must(t, 503, "GET", "/api/events/stream", ""); a.header.Get("Retry-After") == "" || a.Body.Error.Code != "unavailable" {
			t.Errorf("one too many: %s", a.Raw)
		}
		two.body.Close()
		servertest.Eventually(t, "the place of a client that went away", func() bool {
			resp, err := http.Get(n.URL + "/metrics")
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			numbers, err := io.ReadAll(resp.Body)
			return err == nil && strings.Contains(string(numbers), "\nedgerelay_streams_open 1\n")
		})
		if err := n.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if m, ok := one.next(); ok {
			t.Errorf("instead of an end came %v", m)
		}
		select {
		case <-n.Done:
		case <-time.After(servertest.Timeout):
			t.Error("it does not stop")
		}
	})
}

// The stream of a store has only events of that store, whatever the client asks for.
func TestStreamOfAStore(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		admin := filepath.Join(t.TempDir(), "admin.key")
		if err := os.WriteFile(admin, []byte("an-admin-key-of-the-test"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := servertest.Start(t, "--admin-key-file", admin)
		const asAdmin = "Authorization: Bearer an-admin-key-of-the-test"
		n.Must(t, 201, "POST", "/api/stores", `{"name":"other"}`, asAdmin)
		key := func(role string) string {
			var made struct{ Key string }
			n.Must(t, 201, "POST", "/api/keys", `{"name":"test","role":"`+role+`","store":"other"}`, asAdmin).Into(t, &made)
			return "Authorization: Bearer " + made.Key
		}
		reads := key("read")
		n.Must(t, 401, "GET", "/api/events/stream", "")
		n.Must(t, 403, "GET", "/api/events/stream", "", key("publish"))
		n.Must(t, 403, "GET", "/api/events/stream?store=default", "", reads)
		w := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`, asAdmin).Object(t)
		n.Must(t, 404, "GET", "/api/events/stream?webhook_id="+w["id"].(string), "", reads)
		mine, theirs := n.OpenStream(t, "?kind=event", reads), n.OpenStream(t, "?kind=event", asAdmin)
		n.Must(t, 202, "POST", "/api/events", order1("theirs", ""), asAdmin)
		n.Must(t, 202, "POST", "/api/events?store=other", order1("mine", ""), asAdmin)
		n.Must(t, 202, "POST", "/api/events", order1("theirs-2", ""), asAdmin)
		first := theirs.expect("event theirs", "event theirs-2")[0]
		mine.expect("event mine")
		n.Must(t, 400, "GET", "/api/events/stream?last_event_id="+first.id, "", reads) // cursor of another store
	})
}
