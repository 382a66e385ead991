package main

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// grep returns the files below a directory that contain a text.
func grep(t testing.TB, dir, text string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(name)
		if os.IsNotExist(err) {
			return nil // deleted since the directory was listed
		}
		if bytes.Contains(b, []byte(text)) {
			found = append(found, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// echo starts a receiver that returns the request body once let is closed.
func echo(t testing.TB, status int, let <-chan struct{}) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	t.Cleanup(s.Close)
	return s.URL
}

// Several events can have the same id with different ordering keys, because a node forgets ids when it restarts.
// Without an ordering key, all of them are erased.
func TestEraseEveryEventOfAnID(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var n *child.Process
	keys := []string{"", "a", "b"}
	for _, key := range keys {
		if n != nil {
			n.Stop()
		}
		n = startNode(t, dir)
		body := `{"event":"order.created","id":"e1","data":{"secret":1}}`
		if key != "" {
			body = strings.Replace(body, "{", `{"ordering_key":"`+key+`",`, 1)
		}
		must(t, n, 202, "POST", "/api/events", body)
	}
	erased := func() (all []string) {
		for _, key := range keys {
			if must(t, n, 200, "GET", "/api/events/e1?ordering_key="+key, "").object(t)["data"] == nil {
				all = append(all, key)
			}
		}
		return all
	}
	command(t, n.URL, "events", "erase", "e1", "--ordering-key", "a").want(t, 0, "erased e1")
	if got := erased(); !slices.Equal(got, []string{"a"}) {
		t.Errorf("with an ordering key, the events under %q are erased", got)
	}
	command(t, n.URL, "events", "erase", "e1").want(t, 0, "erased e1")
	if got := erased(); !slices.Equal(got, keys) {
		t.Errorf("without an ordering key, only the events under %q are erased", got)
	}
}

// When the DELETE returns, no response and no file contains the erased data, whatever the state of the deliveries. The
// event still shows the state of its deliveries.
func TestErase(t *testing.T) {
	t.Parallel()
	const marker = "b7f1c09e5d3a4286marker"
	dir := t.TempDir()
	n := startNode(t, dir)
	let := make(chan struct{})
	hooks := map[string]made{
		"succeeded": subscribe(t, n, echo(t, 200, nil), ""),
		"dead":      subscribe(t, n, echo(t, 500, nil), `,"max_retries":1`),
		"retrying":  subscribe(t, n, echo(t, 500, nil), `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`),
		"paused":    subscribe(t, n, echo(t, 200, nil), `,"paused":true`),
		"in flight": subscribe(t, n, echo(t, 200, let), `,"max_in_flight":1,"timeout_seconds":120`),
	}
	// The delivery of e1 is in progress; e2 is queued behind it.
	for _, id := range []string{"e1", "e2", "other"} {
		text := marker
		if id == "other" {
			text = "kept-marker"
		}
		must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"secret":"`+text+`"},"id":"`+id+`"}`)
		eventually(t, "deliveries of "+id, func() bool {
			s := statuses(t, n, id)
			return s[hooks["succeeded"].ID] == "succeeded" && s[hooks["dead"].ID] == "dead" && s[hooks["retrying"].ID] == "retrying"
		})
	}
	if len(grep(t, dir, marker)) == 0 {
		t.Fatal("the data is in no file before it is erased: the test shows nothing")
	}
	for _, id := range []string{"e1", "e2"} {
		if d := must(t, n, 200, "DELETE", "/api/events/"+id+"/data", "").object(t); len(d) != 1 || d["id"] != id {
			t.Errorf("DELETE gives %v", d)
		}
	}
	if found := grep(t, dir, marker); len(found) != 0 {
		t.Errorf("after the answer it stands in %v", found)
	}
	close(let)
	want := func(id, inFlight string) {
		t.Helper()
		eventually(t, id+" is settled", func() bool {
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
		all := must(t, n, 200, "GET", "/api/events", "").raw
		for _, h := range hooks {
			all += must(t, n, 200, "GET", "/api/webhooks/"+h.ID+"/logs", "").raw + must(t, n, 200, "GET", "/api/webhooks/"+h.ID+"/replay", "").raw
			s := must(t, n, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").object(t)
			if s["deliveries"] != 3.0 {
				t.Errorf("stats %v", s)
			}
		}
		if strings.Contains(all, marker) {
			t.Error("an answer tells what was erased")
		}
		if letters := ids(t, must(t, n, 200, "GET", "/api/webhooks/"+hooks["dead"].ID+"/replay", "")); len(letters) != 1 {
			t.Errorf("dead letters %v, want that of the other event", letters)
		}
		if found := grep(t, dir, marker); len(found) != 0 {
			t.Errorf("later it stands in %v", found)
		}
		n.Stop()
		if found := grep(t, dir, marker); len(found) != 0 {
			t.Errorf("after the stop it stands in %v", found)
		}
		n = startNode(t, dir)
	}
	if got := ids(t, must(t, n, 200, "GET", "/api/events?status=cancelled", "")); !slices.Equal(got, []string{"e2", "e1"}) {
		t.Errorf("cancelled: %v", got)
	}
	if d := must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"secret":"`+marker+`"},"id":"e1"}`).object(t); d["duplicate"] != true {
		t.Errorf("published again: %v", d)
	}
	must(t, n, 200, "DELETE", "/api/events/e1/data", "")
	if found := grep(t, dir, marker); len(found) != 0 {
		t.Errorf("the duplicate stands in %v", found)
	}
	if a := ask(t, n, "POST", "/api/webhooks/"+hooks["dead"].ID+"/resend", `{"event_id":"e1"}`); a.status != 409 || a.body.Error.Field != "event_id" {
		t.Errorf("sent again: %d %s", a.status, a.raw)
	}
	if got := resent(t, n, hooks["dead"], `{"since":0,"missing":true}`); got != 1 {
		t.Errorf("%d missed, want the other event", got)
	}
	if a := ask(t, n, "DELETE", "/api/events/none/data", ""); a.status != 404 {
		t.Errorf("%d %s", a.status, a.raw)
	}
}
