package routetest_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/disktest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// grep returns the files below a directory that contain a text.
func grep(dir, text string) []string { return disktest.FilesWith(vfs.Default, dir, text) }

// echo starts a receiver that returns the request body once let is closed.
func echo(t testing.TB, status int, let <-chan struct{}) string {
	s := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if let != nil {
			select {
			case <-let:
			case <-r.Context().Done():
			}
		}
		w.Header().Set("X-Echo", fmt.Sprintf("%.200s", bytes.ReplaceAll(body, []byte("\n"), nil)))
		w.WriteHeader(status)
		_, _ = w.Write(body)
	}))
	return s.URL
}

// When the DELETE returns, no response and no file contains the erased data, whatever the state of the deliveries. The
// event still shows the state of its deliveries.
func TestErase(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const marker = "b7f1c09e5d3a4286marker"
		dir := t.TempDir()
		n := servertest.StartOnDisk(t, dir)
		let := make(chan struct{})
		hooks := map[string]servertest.Created{
			"succeeded": n.Subscribe(t, echo(t, 200, nil), ""),
			"dead":      n.Subscribe(t, echo(t, 500, nil), `,"max_retries":1`),
			"retrying":  n.Subscribe(t, echo(t, 500, nil), `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`),
			"paused":    n.Subscribe(t, echo(t, 200, nil), `,"paused":true`),
			"in flight": n.Subscribe(t, echo(t, 200, let), `,"max_in_flight":1,"timeout_seconds":120`),
		}
		// The delivery of e1 is in progress; e2 is queued behind it.
		for _, id := range []string{"e1", "e2", "other"} {
			text := marker
			if id == "other" {
				text = "kept-marker"
			}
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"secret":"`+text+`"},"id":"`+id+`"}`)
			servertest.Eventually(t, "deliveries of "+id, func() bool {
				s := statuses(t, n, id)
				return s[hooks["succeeded"].ID] == "succeeded" && s[hooks["dead"].ID] == "dead" && s[hooks["retrying"].ID] == "retrying"
			})
		}
		if len(grep(dir, marker)) == 0 {
			t.Fatal("the data is in no file before it is erased: the test shows nothing")
		}
		for _, id := range []string{"e1", "e2"} {
			if d := n.Must(t, 200, "DELETE", "/api/events/"+id+"/data", "").Object(t); len(d) != 1 || d["id"] != id {
				t.Errorf("DELETE gives %v", d)
			}
		}
		if found := grep(dir, marker); len(found) != 0 {
			t.Errorf("after the answer it stands in %v", found)
		}
		close(let)
		want := func(id, inFlight string) {
			t.Helper()
			servertest.Eventually(t, id+" is settled", func() bool {
				s := statuses(t, n, id)
				return s[hooks["succeeded"].ID] == "succeeded" && s[hooks["dead"].ID] == "cancelled" && s[hooks["retrying"].ID] == "cancelled" && s[hooks["paused"].ID] == "cancelled" && s[hooks["in flight"].ID] == inFlight
			})
		}
		for range 2 {
			want("e1", "succeeded")
			want("e2", "cancelled")
			if e := getEvent(t, n, "e1"); e.Data != "null" || e.ErasedAt == nil {
				t.Errorf("the event says %+v", e)
			}
			if e := getEvent(t, n, "other"); e.Data != `{"secret":"kept-marker"}` || e.ErasedAt != nil {
				t.Errorf("another event says %+v", e)
			}
			all := n.Must(t, 200, "GET", "/api/events", "").Raw
			for _, h := range hooks {
				all += n.Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/logs", "").Raw + n.Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/replay", "").Raw
				s := n.Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
				if s["deliveries"] != 3.0 {
					t.Errorf("stats %v", s)
				}
			}
			if strings.Contains(all, marker) {
				t.Error("an answer tells what was erased")
			}
			if letters := n.Must(t, 200, "GET", "/api/webhooks/"+hooks["dead"].ID+"/replay", "").IDs(t); len(letters) != 1 {
				t.Errorf("dead letters %v, want that of the other event", letters)
			}
			if found := grep(dir, marker); len(found) != 0 {
				t.Errorf("later it stands in %v", found)
			}
			n.Stop()
			if found := grep(dir, marker); len(found) != 0 {
				t.Errorf("after the stop it stands in %v", found)
			}
			n = servertest.StartOnDisk(t, dir)
		}
		if got := n.Must(t, 200, "GET", "/api/events?status=cancelled", "").IDs(t); !slices.Equal(got, []string{"e2", "e1"}) {
			t.Errorf("cancelled: %v", got)
		}
		if d := n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"secret":"`+marker+`"},"id":"e1"}`).Object(t); d["duplicate"] != true {
			t.Errorf("published again: %v", d)
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if found := grep(dir, marker); len(found) != 0 {
			t.Errorf("the duplicate stands in %v", found)
		}
		if a := n.Ask(t, "POST", "/api/webhooks/"+hooks["dead"].ID+"/resend", `{"event_id":"e1"}`); a.Status != 409 || a.Body.Error.Field != "event_id" {
			t.Errorf("sent again: %d %s", a.Status, a.Raw)
		}
		if got := resent(t, n, hooks["dead"], `{"since":0,"missing":true}`); got != 1 {
			t.Errorf("%d missed, want the other event", got)
		}
		if a := n.Ask(t, "DELETE", "/api/events/none/data", ""); a.Status != 404 {
			t.Errorf("%d %s", a.Status, a.Raw)
		}
	})
}
