package routetest_test

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// cause is a group of failed deliveries as the API returns it.
type cause struct {
	ResponseCode    *int `json:"response_code"`
	Error           string
	ResponseExcerpt *string `json:"response_excerpt"`
	Count           int
	First           time.Time `json:"first_failed_at"`
	Last            time.Time `json:"last_failed_at"`
}

// failInThreeWays starts a receiver that fails differently for each type of event until it is repaired: orders are
// refused as duplicates, updates as unsigned, and cancellations get no answer.
func failInThreeWays(t testing.TB) (url string, repaired *atomic.Bool) {
	repaired = &atomic.Bool{}
	server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // otherwise the sender may notice the abort while it is still sending
		switch event := r.Header.Get("X-Webhook-Event"); {
		case repaired.Load():
		case event == "order.created":
			http.Error(w, "duplicate key "+r.Header.Get("webhook-id"), 500)
		case event == "order.updated":
			http.Error(w, "Invalid signature", http.StatusUnauthorized)
		default:
			panic(http.ErrAbortHandler)
		}
	}))
	return server.URL, repaired
}

// Failed deliveries are grouped by cause. The values of a group select the same deliveries in the list, in a dry run
// and in a replay.
func TestFailuresByCause(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		receiver, repaired := failInThreeWays(t)
		w := n.Subscribe(t, receiver, `,"max_retries":1`)
		path := "/api/webhooks/" + w.ID + "/replay"
		want := map[string]int{"order.created": 5, "order.updated": 3, "order.cancelled": 2}
		for event, count := range want {
			for range count {
				n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":{}}`)
			}
		}
		causes := func(filter string) (all []cause) {
			n.Must(t, 200, "GET", path+"/causes?"+filter, "").Into(t, &all)
			return all
		}
		servertest.Eventually(t, "dead letters", func() bool { return *sendAgain(t, n, w, "replay", `{"all":true,"dry_run":true}`).Count == 10 })

		all := causes("")
		if len(all) != 3 || all[0].Count != 5 || *all[0].ResponseCode != 500 || !strings.HasPrefix(*all[0].ResponseExcerpt, "duplicate key evt_") || all[0].First.After(all[0].Last) ||
			all[1].Count != 3 || *all[1].ResponseCode != 401 || *all[1].ResponseExcerpt != "Invalid signature" ||
			all[2].Count != 2 || all[2].ResponseCode != nil || all[2].ResponseExcerpt != nil || !strings.HasPrefix(all[2].Error, "connection_reset: ") {
			t.Fatalf("causes: %+v", all)
		}
		for _, c := range all {
			query := "error=" + url.QueryEscape(c.Error)
			if got := walk(t, &n, path+"?limit=2&"+query, func() {}); len(got) != c.Count {
				t.Errorf("%d deliveries with %s, want %d", len(got), c.Error, c.Count)
			}
			if got := sendAgain(t, n, w, "replay", `{"since":0,"error":"`+c.Error+`","dry_run":true}`); *got.Count != c.Count {
				t.Errorf("%d would be replayed for %s, want %d", *got.Count, c.Error, c.Count)
			}
		}
		first, last := all[1].First, all[1].Last
		span := func(since, until time.Time) string {
			return "response_code=401&since=" + since.Format(time.RFC3339Nano) + "&until=" + until.Format(time.RFC3339Nano)
		}
		for filter, count := range map[string]int{
			"response_code=401": 3, "response_code=404": 0, "error=connection_reset": 2, "event=order.created": 5, "event=order.*": 10, "status=dead": 10, "status=replayed": 0,
			span(first, last): 3, span(first.Add(-time.Second), first.Add(-time.Millisecond)): 0, span(last.Add(time.Millisecond), last.Add(time.Second)): 0, "until=1000000000": 0, "since=4000000000": 0,
		} {
			if got := walk(t, &n, path+"?limit=3&"+filter, func() {}); len(got) != count {
				t.Errorf("%s: %d deliveries, want %d", filter, len(got), count)
			}
			sum := 0
			for _, c := range causes(filter) {
				sum += c.Count
			}
			if sum != count {
				t.Errorf("%s: the causes count %d deliveries, want %d", filter, sum, count)
			}
		}

		repaired.Store(true)
		if got := sendAgain(t, n, w, "replay", `{"all":true,"response_code":500,"error":"status_500"}`).whole(t, n); got != 5 {
			t.Errorf("replayed %d", got)
		}
		servertest.Eventually(t, "the replay", func() bool { return len(walk(t, &n, path+"?status=replayed", func() {})) == 5 })
		if left := causes(""); len(left) != 2 || left[0].Count != 3 || left[1].Count != 2 {
			t.Errorf("left: %+v", left)
		}
		var jobs []struct {
			ResponseCode int `json:"response_code"`
			Error        string
		}
		if n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/jobs", "").Into(t, &jobs); len(jobs) != 1 || jobs[0].ResponseCode != 500 || jobs[0].Error != "status_500" {
			t.Errorf("jobs: %+v", jobs)
		}
	})
}

// Invalid filters are refused with the name of the parameter.
func TestFailureFilterMistakes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:9/x", "")
		for _, path := range []string{"/replay", "/replay/causes"} {
			for query, field := range map[string]string{"status=lost": "status", "response_code=5": "response_code", "event=order.creatd": "event", "since=soon": "since", "until=soon": "until", "error=" + strings.Repeat("x", 2001): "error"} {
				if a := n.Ask(t, "GET", "/api/webhooks/"+w.ID+path+"?"+query, ""); a.Status != 400 || a.Body.Error.Field != field {
					t.Errorf("%s?%s: %d %s", path, query, a.Status, a.Raw)
				}
			}
		}
		for body, field := range map[string]string{
			`{"response_code":500}`: "failure_id", `{"all":true,"response_code":null}`: "response_code", `{"all":true,"response_code":99}`: "response_code", `{"all":true,"error":""}`: "error",
			`{"failure_id":"fail_1","error":"timeout"}`: "error", `{"failure_ids":["fail_1"],"response_code":500}`: "response_code",
		} {
			if a := n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/replay", body); a.Status != 400 || a.Body.Error.Field != field {
				t.Errorf("%s: %d %s", body, a.Status, a.Raw)
			}
		}
	})
}

// The statistics of a time range keep the failed attempts of an outage after its deliveries were replayed.
func TestStatsOfRange(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := n.Subscribe(t, rc.URL, `,"max_retries":2`)
		makeDeadLetters(t, n, w, 4)
		rc.Repaired.Store(true)
		sendAgain(t, n, w, "replay", `{"all":true}`)
		type numbers struct {
			Window                                  *string
			Since, Until                            time.Time
			Step                                    int `json:"step_seconds"`
			Deliveries, Succeeded, Failed, Attempts int
			FailedAttempts                          int `json:"failed_attempts"`
			Series                                  []struct {
				At             time.Time
				Attempts       int
				FailedAttempts int `json:"failed_attempts"`
			}
		}
		stats := func(query string) (s numbers) {
			n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats?"+query, "").Into(t, &s)
			return s
		}
		servertest.Eventually(t, "the replay", func() bool { return stats("").Succeeded == 4 })
		now := time.Now().UTC()
		ago := func(d time.Duration) string { return now.Add(-d).Format(time.RFC3339) }
		for query, want := range map[string]struct{ step, least, most int }{
			"window=1h":                                        {300, 12, 14},
			"since=" + ago(4*time.Minute):                      {300, 1, 2},
			"since=" + ago(time.Hour):                          {300, 12, 14},
			"since=" + ago(14*time.Hour):                       {600, 84, 86},
			"until=" + now.Add(time.Hour).Format(time.RFC3339): {900, 96, 98},
			"since=0": {2 * 3600, 84, 86}, // the retention is 7 days
		} {
			s := stats(query)
			failed := 0
			for _, point := range s.Series {
				failed += point.FailedAttempts
			}
			if s.Step != want.step || len(s.Series) < want.least || len(s.Series) > want.most || s.Attempts != 12 || s.FailedAttempts != 8 || failed != 8 || s.Succeeded != 4 || s.Failed != 0 {
				t.Errorf("%s: %d points: %+v", query, len(s.Series), s)
			}
			if (s.Window != nil) != strings.HasPrefix(query, "window") || s.Until.Before(s.Since) {
				t.Errorf("%s: %+v", query, s)
			}
		}
		for query, points := range map[string]int{"since=" + ago(3*time.Hour) + "&until=" + ago(time.Hour): 25, "since=1000&until=2000": 0} {
			if s := stats(query); s.Attempts != 0 || s.Deliveries != 0 || len(s.Series) > points || len(s.Series) < points-1 {
				t.Errorf("%s: %d points: %+v", query, len(s.Series), s)
			}
		}
		for query, field := range map[string]string{"window=1h&since=0": "window", "since=20&until=10": "since", "since=4000000000": "since", "until=soon": "until"} {
			if a := n.Ask(t, "GET", "/api/webhooks/"+w.ID+"/stats?"+query, ""); a.Status != 400 || a.Body.Error.Field != field {
				t.Errorf("%s: %d %s", query, a.Status, a.Raw)
			}
		}
	})
}

func nothing(int) string { return "" }

func TestOutagesListAnUnreachableReceiver(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://"+servertest.FreeAddress(), `,"max_retries":1`)
		n.PublishOrder(t)
		servertest.Eventually(t, "the outage", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", "/api/outages", "").Raw, w.ID)
		})
	})
}
