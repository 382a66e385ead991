package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

type problemRow struct {
	Webhook string `json:"webhook_id"`
	Name    string `json:"webhook_name"`
	URL     string
	Problem string
	Message string
	Since   string
	Next    string `json:"next_attempt_at"`
	Pending int
	Oldest  string `json:"oldest_pending_at"`
	Failed  int    `json:"failed_deliveries"`
}

func problems(t testing.TB, n *child.Process, query string, headers ...string) (rows []problemRow) {
	t.Helper()
	must(t, n, 200, "GET", "/api/problems"+query, "", headers...).into(t, &rows)
	return rows
}

type deliveryRow struct {
	Webhook string `json:"webhook_id"`
	Status  string
	At      string `json:"last_attempt_at"`
	Code    int    `json:"response_code"`
	Error   string
	Excerpt string `json:"response_excerpt"`
	Next    string `json:"next_attempt_at"`
	Waiting *struct{ Reason, Message, Since string }
}

func deliveriesOf(t testing.TB, n *child.Process, event string) map[string]deliveryRow {
	t.Helper()
	var e struct{ Deliveries []deliveryRow }
	must(t, n, 200, "GET", "/api/events/"+event, "").into(t, &e)
	rows := map[string]deliveryRow{}
	for _, d := range e.Deliveries {
		rows[d.Webhook] = d
	}
	return rows
}

// answering starts a receiver that always gives the same response.
func answering(t testing.TB, status int, text string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func publishOrder(t testing.TB, n *child.Process) string {
	t.Helper()
	var m made
	must(t, n, 202, "POST", "/api/events", order).into(t, &m)
	return m.ID
}

// Each delivery of an event says how its last attempt ended, and why it waits.
func TestEventSaysWhyItsDeliveriesWait(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	done := subscribe(t, n, answering(t, 200, "thanks"), "")
	refuses := subscribe(t, n, answering(t, 401, "Invalid signature\n"+strings.Repeat("é", 400)), `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`)
	dead := subscribe(t, n, answering(t, 500, "duplicate key"), `,"max_retries":1`)
	paused := subscribe(t, n, answering(t, 200, ""), `,"paused":true`)
	id := publishOrder(t, n)
	var rows map[string]deliveryRow
	eventually(t, "the first attempts", func() bool {
		rows = deliveriesOf(t, n, id)
		return rows[done.ID].Status == "succeeded" && rows[refuses.ID].Status == "retrying" && rows[dead.ID].Status == "dead"
	})
	if d := rows[done.ID]; d.Code != 200 || d.Excerpt != "thanks" || d.Error != "" || d.At == "" || d.Waiting != nil {
		t.Errorf("succeeded: %+v", d)
	}
	if d := rows[dead.ID]; d.Code != 500 || d.Excerpt != "duplicate key" || d.Error != "status_500" || d.Waiting != nil {
		t.Errorf("dead: %+v", d)
	}
	d := rows[refuses.ID]
	if d.Code != 401 || d.Error != "status_401" || !strings.HasPrefix(d.Excerpt, "Invalid signature\né") || len([]rune(d.Excerpt)) != 300 {
		t.Errorf("retrying: %+v", d)
	}
	if w := d.Waiting; w == nil || w.Reason != "retry" || w.Since != d.At || !strings.HasPrefix(w.Message, "The last attempt failed with HTTP 401. Next attempt at 20") {
		t.Errorf("retrying: %+v", w)
	}
	if w := rows[paused.ID].Waiting; w == nil || w.Reason != "paused" {
		t.Errorf("paused: %+v", w)
	}
	command(t, n.URL, "events", "get", id).want(t, 0, "The last attempt failed with HTTP 401. Next attempt at", "status_500: duplicate key", "The webhook is paused")
	must(t, n, 200, "PATCH", "/api/webhooks/"+refuses.ID, `{"is_active":false}`)
	if w := deliveriesOf(t, n, id)[refuses.ID].Waiting; w == nil || w.Reason != "inactive" {
		t.Errorf("switched off: %+v", w)
	}
	must(t, n, 200, "POST", "/api/cluster/pause", "")
	if w := deliveriesOf(t, n, id)[refuses.ID].Waiting; w == nil || w.Reason != "all_paused" || w.Since == "" {
		t.Errorf("all paused: %+v", w)
	}
	var listed []struct{ Deliveries []deliveryRow }
	must(t, n, 200, "GET", "/api/events", "").into(t, &listed)
	for _, d := range listed[0].Deliveries {
		if want := rows[d.Webhook].Code; d.Code != want {
			t.Errorf("the list shows the response code %d, want %d", d.Code, want)
		}
	}
}

// A key that can only publish learns how an attempt ended, but not what the endpoint answered.
func TestPublishKeySeesNoResponses(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	subscribe(t, n, answering(t, 500, "duplicate key"), `,"max_retries":1`)
	id := publishOrder(t, n)
	eventually(t, "the attempt", func() bool {
		return strings.Contains(must(t, n, 200, "GET", "/api/events/"+id, "").raw, "duplicate key")
	})
	var root, shop madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 201, "POST", "/api/keys", `{"name":"shop","role":"publish","store":"default"}`, bearer(root)).into(t, &shop)
	a := must(t, n, 200, "GET", "/api/events/"+id, "", bearer(shop))
	if strings.Contains(a.raw, "duplicate key") || !strings.Contains(a.raw, `"error":"status_500"`) {
		t.Errorf("the event: %s", a.raw)
	}
}

// A webhook is a problem while it has failed deliveries, or if the gateway has disabled it. One that a person paused is
// not.
func TestProblems(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	subscribe(t, n, answering(t, 200, ""), "")
	subscribe(t, n, answering(t, 500, ""), `,"paused":true`)
	subscribe(t, n, answering(t, 500, ""), `,"is_active":false`)
	if rows := problems(t, n, ""); len(rows) != 0 {
		t.Fatalf("without a problem: %+v", rows)
	}
	var status atomic.Int32
	status.Store(500)
	rc := receive(t, func(*http.Request) int { return int(status.Load()) })
	dead := subscribe(t, n, rc.URL, `,"max_retries":1`)
	gone := subscribe(t, n, answering(t, 410, "moved"), `,"max_retries":9`)
	publishOrder(t, n)
	publishOrder(t, n)
	var rows []problemRow
	eventually(t, "both problems", func() bool {
		rows = problems(t, n, "")
		return len(rows) == 2 && rows[0].Problem == "disabled" && rows[1].Failed == 2
	})
	if p := rows[0]; p.Webhook != gone.ID || p.Message == "" || p.Since == "" {
		t.Errorf("disabled: %+v", p)
	}
	if p := rows[1]; p.Webhook != dead.ID || p.Problem != "failed_deliveries" || p.Message != "HTTP 500" || p.Since == "" || p.Pending != 0 {
		t.Errorf("failed deliveries: %+v", p)
	}
	if got := ids(t, must(t, n, 200, "GET", "/api/webhooks?status=problem&limit=1", "")); len(got) != 1 || got[0] != gone.ID {
		t.Errorf("webhooks with a problem: %v", got)
	}
	first := must(t, n, 200, "GET", "/api/problems?limit=1", "")
	if !strings.Contains(first.raw, `"total":2`) {
		t.Errorf("no total in %s", first.raw)
	}
	if rest := problems(t, n, "?limit=1&cursor="+*first.body.Next); len(rest) != 1 || rest[0].Webhook != dead.ID {
		t.Errorf("second page: %+v", rest)
	}
	status.Store(200)
	must(t, n, 200, "POST", "/api/webhooks/"+dead.ID+"/replay", `{"all":true}`)
	eventually(t, "the replay", func() bool { return len(problems(t, n, "")) == 1 })
	must(t, n, 200, "DELETE", "/api/webhooks/"+gone.ID, "")
	if rows := problems(t, n, ""); len(rows) != 0 {
		t.Errorf("after the webhook was deleted: %+v", rows)
	}
}
