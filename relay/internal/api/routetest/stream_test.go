package routetest_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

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
		got := s.Expect("event one", "attempt one")
		e := n.Must(t, 200, "GET", "/api/events/one", "").Object(t)
		for _, name := range []string{"deliveries", "not_sent", "not_sent_more"} {
			delete(e, name)
		}
		e["matched"] = 1.0
		if !reflect.DeepEqual(got[0].Data, e) {
			t.Errorf("the stream says %v, the event is %v", got[0].Data, e)
		}
		var log []map[string]any
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").Into(t, &log)
		if len(log) != 1 || !reflect.DeepEqual(got[1].Data, log[0]) {
			t.Errorf("the stream says\n%v, the log\n%v", got[1].Data, log)
		}
		// A test delivery is an attempt without an event. The attempts of a deleted webhook keep its id.
		test := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "").Object(t)
		if m := s.Expect("attempt " + test["event_id"].(string))[0]; m.Data["test"] != true || m.Data["id"] != test["id"] || m.Data["webhook_id"] != w.ID {
			t.Errorf("of the test it says %v", m.Data)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "")
		again := n.OpenStream(t, "", "Last-Event-ID: "+got[0].ID).Expect("attempt one")[0]
		if again.Data["webhook_id"] != w.ID || again.Data["id"] != got[1].Data["id"] {
			t.Errorf("after the webhook is gone: %v", again)
		}

		servertest.OnOneNode(t, servertest.OrderPerPartition)
		if again.ID != got[1].ID {
			t.Errorf("the message had the id %s, and now has %s", got[1].ID, again.ID)
		}
	})
}

// Streams support filters, and can be resumed by header or parameter, even after a restart.
func TestStreamResumes(t *testing.T) {
	servertest.OnOneNode(t, servertest.OrderPerPartition)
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
		first := s.Expect("event o0", "event p0", "event o1")
		n.OpenStream(t, "?kind=event&last_event_id="+first[0].ID).Expect("event p0", "event o1", "event p1", "event o2", "event p2")
		// A client that reconnects uses the same URL, so the header with the last id takes precedence.
		n.OpenStream(t, "?kind=event&last_event_id="+first[0].ID, "Last-Event-ID: "+first[2].ID).Expect("event p1", "event o2")
		n.OpenStream(t, "?event=product.*&last_event_id="+first[0].ID).Expect("event p0", "event p1", "event p2")
		n.OpenStream(t, "?event=order.created&kind=event&webhook_id="+a.ID+"&last_event_id="+first[0].ID).Expect("event o1", "event o2")
		n.OpenStream(t, "?kind=attempt&webhook_id="+a.ID+"&last_event_id="+first[0].ID).Expect("attempt o0", "attempt o1", "attempt o2")
		n.Kill()
		n = n.Restart()
		s = n.OpenStream(t, "?kind=event", "Last-Event-ID: "+first[1].ID)
		s.Expect("event o1", "event p1", "event o2", "event p2")
		n.Must(t, 202, "POST", "/api/events", order1("o3", ""))
		s.Expect("event o3")
	})
}

func attempts(t testing.TB, n *servertest.Node, webhook string) (log []map[string]any) {
	n.Must(t, 200, "GET", "/api/webhooks/"+webhook+"/logs", "").Into(t, &log)
	return log
}

// Invalid requests are refused. Stopping the node ends the streams immediately.
func TestStreamEdges(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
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
			if a := n.Ask(t, "GET", "/api/events/stream"+c.query, "", "Last-Event-ID: "+c.last); a.Status != 400 || a.Body.Error.Field != c.field {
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
		if a := n.Must(t, 503, "GET", "/api/events/stream", ""); a.Header.Get("Retry-After") == "" || a.Body.Error.Code != "unavailable" {
			t.Errorf("one too many: %s", a.Raw)
		}
		two.Body.Close()
		servertest.Eventually(t, "the place of a client that went away", func() bool {
			return strings.Contains(n.Metrics(t), "\nedgerelay_streams_open 1\n")
		})
		n.Stop()
		if m, ok := one.Next(); ok {
			t.Errorf("instead of an end came %v", m)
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
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"other"}`, asAdmin)
		key := func(role string) string {
			var made struct{ Key string }
			n.Must(t, 201, "POST", "/api/keys", `{"name":"test","role":"`+role+`","tenant":"other"}`, asAdmin).Into(t, &made)
			return "Authorization: Bearer " + made.Key
		}
		reads := key("read")
		n.Must(t, 401, "GET", "/api/events/stream", "")
		n.Must(t, 403, "GET", "/api/events/stream", "", key("publish"))
		n.Must(t, 403, "GET", "/api/events/stream?tenant=default", "", reads)
		w := n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`, asAdmin).Object(t)
		n.Must(t, 404, "GET", "/api/events/stream?webhook_id="+w["id"].(string), "", reads)
		mine, theirs := n.OpenStream(t, "?kind=event", reads), n.OpenStream(t, "?kind=event", asAdmin)
		n.Must(t, 202, "POST", "/api/events", order1("theirs", ""), asAdmin)
		first := theirs.Expect("event theirs")[0] // events of different partitions have no order
		n.Must(t, 202, "POST", "/api/events?tenant=other", order1("mine", ""), asAdmin)
		n.Must(t, 202, "POST", "/api/events", order1("theirs-2", ""), asAdmin)
		theirs.Expect("event theirs-2")
		mine.Expect("event mine")
		n.Must(t, 400, "GET", "/api/events/stream?last_event_id="+first.ID, "", reads) // cursor of another store
	})
}
