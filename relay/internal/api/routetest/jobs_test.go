package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// jobView is a job as the API returns it.
type jobView struct {
	ID, Kind, Status string
	Webhook          string `json:"webhook_id"`
	Count            *int
	Done, Replayed   int
	Results          *relay.JobResults
	PerSecond        *int    `json:"per_second"`
	EndedAt          *string `json:"ended_at"`
}

func viewJob(t testing.TB, n *servertest.Node, id string) (j jobView) {
	t.Helper()
	n.Must(t, 200, "GET", "/api/jobs/"+id, "").Into(t, &j)
	return j
}

// sentAgain is the response to a replay or a resend.
type sentAgain struct {
	Replayed int
	Job      string `json:"job_id"`
	Count    *int
}

func sendAgain(t testing.TB, n *servertest.Node, w servertest.Created, what, body string) (s sentAgain) {
	t.Helper()
	n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/"+what, body).Into(t, &s)
	return s
}

// whole returns how many events were sent in the end. On a busy machine, even a small job may take longer than the
// request.
func (s sentAgain) whole(t testing.TB, n *servertest.Node) int {
	t.Helper()
	if s.Job == "" {
		return s.Replayed
	}
	servertest.Eventually(t, "the job's end", func() bool { return viewJob(t, n, s.Job).Status == "finished" })
	return viewJob(t, n, s.Job).Replayed
}

// makeDeadLetters publishes n events whose deliveries end as dead letters. After every hundred, a delivery succeeds.
// Otherwise the webhook would be put on hold if the failures took 30 seconds.
func makeDeadLetters(t testing.TB, c *servertest.Node, w servertest.Created, n int) {
	t.Helper()
	for left := n; left > 0; left -= 100 {
		c.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(min(left, 100), nothing))
		if left > 100 {
			c.Must(t, 202, "POST", "/api/events", `{"event":"order.completed","data":{}}`)
		}
	}
	servertest.Eventually(t, "dead letters", func() bool {
		count := sendAgain(t, c, w, "replay", `{"all":true,"dry_run":true}`).Count
		return *count == n
	})
}

// A job counts its deliveries, keeps to its rate, continues after the node was killed, and sends each dead letter once.
func TestJob(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1,"max_in_flight":100`)
		makeDeadLetters(t, n, w, 900)
		rc.Repaired.Store(true)
		began := time.Now()
		s := sendAgain(t, n, w, "replay", `{"all":true,"per_second":200}`)
		if s.Job == "" {
			t.Fatalf("it was not slowed down: %+v", s)
		}
		for round, part := range []int{300, 600} {
			var j jobView
			servertest.Eventually(t, "a part of the job", func() bool { j = viewJob(t, n, s.Job); return j.Done >= part })
			if j.Done < 900 && j.Status != "running" || *j.Count != 900 || j.Done != j.Replayed || *j.PerSecond != 200 || j.Kind != "replay" || j.Webhook != w.ID {
				t.Errorf("under way: %+v", j)
			}
			if most := int(200 * (time.Since(began).Seconds() + 1)); round == 0 && j.Done > most { // a second's worth goes at once
				t.Errorf("%d were sent again when %d might have been", j.Done, most)
			}
			n.Kill()
			n = n.Restart()
		}
		servertest.Eventually(t, "the job's end", func() bool { return viewJob(t, n, s.Job).Status == "finished" })
		if j := viewJob(t, n, s.Job); *j.Count != 900 || j.Done != 900 || j.Replayed != 900 || j.EndedAt == nil {
			t.Errorf("at the end: %+v", j)
		}
		servertest.Eventually(t, "every event", func() bool { events, _ := rc.Counts(); return events == 900 })
		if _, requests := rc.Counts(); requests > 900+2*200 { // deliveries in progress during a kill are repeated
			t.Errorf("%d requests for 900 letters", requests)
		}
		if got := sendAgain(t, n, w, "replay", `{"all":true}`).whole(t, n); got != 0 {
			t.Errorf("once more: %d", got)
		}
		if all := walk(t, &n, "/api/webhooks/"+w.ID+"/jobs?limit=1", func() {}); len(all) != 2 || all[1] != s.Job {
			t.Errorf("jobs: %v", all)
		}
	})
}

// A cancelled job sends nothing more. A job whose deliveries have all ended can't be cancelled.
func TestCancelJob(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		makeDeadLetters(t, n, w, 100)
		rc.Repaired.Store(true)
		s := sendAgain(t, n, w, "replay", `{"since":0,"per_second":4}`)
		servertest.Eventually(t, "the count", func() bool { return viewJob(t, n, s.Job).Count != nil })
		for range 2 { // the second time changes nothing
			var j jobView
			n.Must(t, 200, "DELETE", "/api/jobs/"+s.Job, "").Into(t, &j)
			if j.Status != "cancelled" || j.ID != s.Job || j.EndedAt == nil || *j.Count != 100 {
				t.Errorf("cancelled: %+v", j)
			}
		}
		servertest.Eventually(t, "what it sent", func() bool { events, _ := rc.Counts(); return events == viewJob(t, n, s.Job).Replayed })
		rest := sendAgain(t, n, w, "replay", `{"until":32503680000}`).whole(t, n) // everything that was not sent before
		if rest+viewJob(t, n, s.Job).Replayed != 100 {
			t.Errorf("the rest: %d", rest)
		}
		var jobs []jobView
		n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/jobs", "").Into(t, &jobs)
		finalResults(t, n, jobs[0].ID)
		if a := n.Ask(t, "DELETE", "/api/jobs/"+jobs[0].ID, ""); a.Status != 409 || a.Body.Error.Code != "conflict" {
			t.Errorf("cancelled after its end: %d %s", a.Status, a.Raw)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+w.ID, "")
		for _, method := range []string{"GET", "DELETE"} {
			n.Must(t, 404, method, "/api/jobs/"+s.Job, "")
		}
	})
}

// Requests with the same Idempotency-Key return the same job. The number of jobs at the same time is limited.
func TestJobsAtOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		makeDeadLetters(t, n, w, 50)
		first := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true,"per_second":1}`, "Idempotency-Key: k1")
		again := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true,"per_second":1}`, "Idempotency-Key: k1")
		if first.Raw != again.Raw || !strings.Contains(first.Raw, "job_") {
			t.Errorf("%s, then %s", first.Raw, again.Raw)
		}
		var started sync.WaitGroup
		for range 9 {
			started.Go(func() { sendAgain(t, n, w, "resend", `{"since":0,"missing":true,"per_second":1}`) })
		}
		started.Wait()
		if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true}`); a.Status != 409 || !strings.Contains(a.Body.Error.Message, "DELETE /api/jobs/") {
			t.Errorf("one more: %d %s", a.Status, a.Raw)
		}
		if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/resend", `{"since":0,"missing":true}`); a.Status != 409 {
			t.Errorf("one more: %d %s", a.Status, a.Raw)
		}
	})
}

// A replay of selected dead letters is a job if it has a rate limit, is a dry run, or has many of them.
func TestReplayOfSelectedFailures(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		makeDeadLetters(t, n, w, 600)
		all := walk(t, &n, "/api/webhooks/"+w.ID+"/replay?limit=200", func() {})
		names := func(ids []string) string { return `{"failure_ids":["` + strings.Join(ids, `","`) + `"]` }
		if s := sendAgain(t, n, w, "replay", names(append(slices.Clone(all[:20]), all[0], "fail_none"))+`,"dry_run":true}`); s.Count == nil || *s.Count != 20 || s.Replayed != 0 {
			t.Errorf("counted: %+v", s)
		}
		rc.Repaired.Store(true)
		if s := sendAgain(t, n, w, "replay", names(all[:3])+`,"per_second":1000}`).whole(t, n); s != 3 {
			t.Errorf("three: %d", s)
		}
		if s := sendAgain(t, n, w, "replay", names(all)+"}").whole(t, n); s != 597 {
			t.Errorf("the rest: %d", s)
		}
		servertest.Eventually(t, "all of them", func() bool { events, _ := rc.Counts(); return events == 600 })
	})
}

// A job can be limited to some event types.
func TestJobOfSomeTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		types := []string{"order.created", "order.updated", "order.cancelled"}
		for _, event := range types {
			n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":{}}`)
		}
		servertest.Eventually(t, "dead letters", func() bool {
			return *sendAgain(t, n, w, "replay", `{"all":true,"dry_run":true}`).Count == len(types)
		})
		for event, want := range map[string]int{"order.*": 3, "order.created": 1, "customer.*": 0, "*": 3} {
			for what, body := range map[string]string{"replay": `{"all":true`, "resend": `{"since":0,"missing":true`} {
				if got := sendAgain(t, n, w, what, body+`,"event":"`+event+`","dry_run":true}`); *got.Count != want {
					t.Errorf("%s of %s: %d, want %d", what, event, *got.Count, want)
				}
			}
		}
		rc.Repaired.Store(true)
		if got := sendAgain(t, n, w, "replay", `{"since":0,"event":"order.updated"}`).whole(t, n); got != 1 {
			t.Errorf("replayed: %d", got)
		}
		servertest.Eventually(t, "it", func() bool { events, _ := rc.Counts(); return events == 1 })
	})
}

// An invalid job request is refused with the name of the field.
func TestJobMistakes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:9/x", "")
		for _, c := range []struct{ what, body, field string }{
			{"replay", `{"all":true,"per_second":0}`, "per_second"}, {"replay", `{"all":true,"per_second":10001}`, "per_second"}, {"replay", `{"all":true,"per_second":"many"}`, "per_second"},
			{"replay", `{"all":true,"dry_run":1}`, "dry_run"}, {"replay", `{"dry_run":true}`, "failure_id"}, {"replay", `{"all":true,"since":1}`, "failure_id"},
			{"replay", `{"since":20,"until":10}`, "until"}, {"replay", `{"until":0}`, "until"}, {"replay", `{"since":"soon"}`, "since"},
			{"replay", `{"all":true,"event":""}`, "event"}, {"replay", `{"failure_id":"fail_1","event":"a.b"}`, "event"}, {"replay", `{"failure_ids":["fail_1"],"event":"a.b"}`, "event"}, {"resend", `{"event_id":"e","event":"a.b"}`, "event"},
			{"replay", `{"failure_id":"fail_1","per_second":5}`, "per_second"}, {"replay", `{"failure_id":"fail_1","dry_run":true}`, "dry_run"},
			{"resend", `{"event_id":"e","per_second":5}`, "per_second"}, {"resend", `{"event_id":"e","dry_run":true}`, "dry_run"}, {"resend", `{"since":20,"until":10,"missing":true}`, "until"},
			{"resend", `{"dry_run":true}`, "event_id"}, {"resend", `{"until":10,"missing":true}`, "since"},
		} {
			if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/"+c.what, c.body); a.Status != 400 || a.Body.Error.Field != c.field {
				t.Errorf("%s %s: %d %s", c.what, c.body, a.Status, a.Raw)
			}
		}
		for path, status := range map[string]int{"/api/jobs/job_none": 404, "/api/webhooks/none/jobs": 404, "/api/webhooks/" + w.ID + "/jobs?limit=0": 400, "/api/webhooks/" + w.ID + "/jobs?cursor=x": 400} {
			n.Must(t, status, "GET", path, "")
		}
	})
}

// Dead letters with an ordering key are sent again in the order of their events, whatever the order in which they
// failed and however low the rate.
func TestJobKeepsOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"ordered":true,"auto_replay":false,"max_retries":1`)
		const keys, each = 5, 8
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(keys*each, func(i int) string { return fmt.Sprintf(`,"id":"%03d","ordering_key":"k%d"`, i, i%keys) }))
		servertest.Eventually(t, "dead letters", func() bool {
			return *sendAgain(t, n, w, "replay", `{"all":true,"dry_run":true}`).Count == keys*each
		})
		rc.Repaired.Store(true)
		before := len(rc.Wait(t, keys*each))
		s := sendAgain(t, n, w, "replay", `{"all":true,"per_second":25}`)
		servertest.Eventually(t, "the job's end", func() bool { return viewJob(t, n, s.Job).Status == "finished" })
		last := map[byte]string{}
		for _, d := range rc.Wait(t, before+keys*each)[before:] {
			id := d.Header.Get("webhook-id")
			key := (id[1]-'0')*10 + id[2] - '0'
			if key %= keys; id <= last[key] {
				t.Errorf("%s came behind %s", id, last[key])
			}
			last[key] = id
		}
	})
}
