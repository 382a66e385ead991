package routetest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// An object of another store looks like a missing object. On every route with an id, the response is the same except
// for the id.
func TestStoresSeeNothingOfEachOther(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		hook := `{"name":"n","url":"` + rc.URL + `","events":["*"],"max_retries":1}`
		var w, own servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", hook, theirs).Into(t, &w)
		n.Must(t, 201, "POST", "/api/webhooks", hook, mine).Into(t, &own)
		n.Must(t, 200, "PUT", "/api/event-types/secret.thing", `{"sample":{"a":1}}`, theirs)
		for _, id := range []string{"both", "theirs1", "theirs2"} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"theirs":1},"id":"`+id+`"}`, theirs)
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"secret.thing","data":{},"id":"theirs3"}`, theirs)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"mine":1},"id":"both"}`, mine)
		var failures []string
		servertest.Eventually(t, "their dead letters", func() bool {
			failures = n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "", theirs).IDs(t)
			return len(failures) == 4
		})
		var job sentAgain
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true,"per_second":1}`, theirs).Into(t, &job)
		const nobody = "550e8400-e29b-41d4-a716-446655440000"
		hooks, events := "/api/webhooks/{}", "/api/events/{}"
		for _, c := range []struct{ method, path, body, foreign, none string }{
			{"GET", hooks, "", w.ID, nobody}, {"PUT", hooks, `{"name":"x"}`, w.ID, nobody}, {"PATCH", hooks, `{"name":"x"}`, w.ID, nobody}, {"DELETE", hooks, "", w.ID, nobody},
			{"GET", hooks + "/logs", "", w.ID, nobody}, {"GET", hooks + "/stats", "", w.ID, nobody}, {"POST", hooks + "/test", "", w.ID, nobody}, {"POST", hooks + "/secret/rotate", "", w.ID, nobody},
			{"GET", hooks + "/replay", "", w.ID, nobody}, {"POST", hooks + "/replay", `{"all":true}`, w.ID, nobody}, {"POST", hooks + "/resend", `{"since":0,"missing":true}`, w.ID, nobody}, {"GET", hooks + "/jobs", "", w.ID, nobody},
			{"GET", "/api/jobs/{}", "", job.Job, "job_0123456789abcdef0123456789abcdef"}, {"DELETE", "/api/jobs/{}", "", job.Job, "job_0123456789abcdef0123456789abcdef"},
			{"POST", "/api/webhooks/" + own.ID + "/replay", `{"failure_id":"{}"}`, failures[0], "fail_0123456789abcdef0123456789abcdef"},
			{"POST", "/api/webhooks/" + own.ID + "/replay", `{"failure_ids":["{}"]}`, failures[0], "fail_0123456789abcdef0123456789abcdef"},
			{"POST", "/api/webhooks/" + own.ID + "/resend", `{"event_id":"{}"}`, "theirs1", "nobodys"},
			{"GET", events, "", "theirs1", "nobodys"}, {"DELETE", events + "/data", "", "theirs1", "nobodys"},
			{"GET", "/api/events?webhook_id={}", "", w.ID, nobody}, {"GET", "/api/events/stream?webhook_id={}", "", w.ID, nobody},
			{"GET", "/api/events?event={}", "", "secret.thing", "nobodys.thing"}, {"GET", "/api/webhooks/" + own.ID + "/logs?event={}", "", "secret.thing", "nobodys.thing"},
			{"GET", "/api/webhooks/" + own.ID + "/logs?event_id={}", "", "theirs1", "nobodys"},
			{"GET", "/api/event-types/{}", "", "secret.thing", "nobodys.thing"}, {"DELETE", "/api/event-types/{}", "", "secret.thing", "nobodys.thing"},
			{"POST", "/api/events", `{"event":"{}","data":{}}`, "secret.thing", "nobodys.thing"}, {"POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["{}"]}`, "secret.thing", "nobodys.thing"},
			{"POST", "/api/webhooks/" + own.ID + "/test", `{"event":"{}"}`, "secret.thing", "nobodys.thing"}, {"GET", "/api/webhooks?tenant={}", "", "theirs", "nobodys"},
		} {
			got := func(id string) string {
				a := n.Ask(t, c.method, strings.ReplaceAll(c.path, "{}", id), strings.ReplaceAll(c.body, "{}", id), mine)
				if a.Status == 200 && !strings.Contains(a.Raw, `"replayed":0`) && !strings.Contains(a.Raw, `"data":[]`) {
					t.Errorf("%s %s: %s", c.method, c.path, a.Raw)
				}
				return strings.ReplaceAll(a.Raw, id, "{}")
			}
			if foreign, none := got(c.foreign), got(c.none); foreign != none {
				t.Errorf("%s %s %s: another store's is\n%swhat is not there is\n%s", c.method, c.path, c.body, foreign, none)
			}
		}
		n.Must(t, 200, "POST", "/api/webhooks/"+own.ID+"/resend", `{"since":0,"missing":true}`, mine)
		for _, path := range []string{"/api/webhooks", "/api/events", "/api/event-types?limit=200", "/api/webhooks/" + own.ID + "/logs", "/api/webhooks/" + own.ID + "/stats", "/api/events/both"} {
			if a := n.Must(t, 200, "GET", path, "", mine); strings.Contains(a.Raw, w.ID) || strings.Contains(a.Raw, "theirs") || strings.Contains(a.Raw, "secret") {
				t.Errorf("%s: %s", path, a.Raw)
			}
		}
		if got := getEventOf(t, n, "theirs1", theirs); got != `{"theirs":1}` {
			t.Errorf("their event is %s now", got)
		}
	})
}

func getEventOf(t *testing.T, n *servertest.Node, id, key string) string {
	t.Helper()
	var e eventRow
	n.Must(t, 200, "GET", "/api/events/"+id, "", key).Into(t, &e)
	return string(e.Data)
}

// A cursor works only in its own list and store.
func TestCursorsBelong(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		var w servertest.Created
		for range 3 {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"http://127.0.0.1:1/","events":["*"],"paused":true}`, mine).Into(t, &w)
			n.Must(t, 202, "POST", "/api/events", servertest.Order, mine)
		}
		for _, path := range []string{"/api/webhooks", "/api/events"} {
			cursor := *n.Must(t, 200, "GET", path+"?limit=1", "", mine).Body.Next
			for elsewhere, key := range map[string]string{path: theirs, "/api/webhooks/" + w.ID + "/logs": mine, map[string]string{"/api/webhooks": "/api/events", "/api/events": "/api/webhooks"}[path]: mine} {
				if a := n.Must(t, 400, "GET", elsewhere+"?cursor="+cursor, "", key); a.Body.Error.Field != "cursor" {
					t.Errorf("%s: %s", elsewhere, a.Raw)
				}
			}
			if rest := n.Must(t, 200, "GET", path+"?cursor="+cursor, "", mine).IDs(t); len(rest) != 2 {
				t.Errorf("%s: behind the first are %v", path, rest)
			}
		}
	})
}
