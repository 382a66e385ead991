package commandtest_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// cannedAPI is a server with fixed responses in the format of the API. It records the requests.
type cannedAPI struct {
	*httptest.Server
	mu    sync.Mutex
	asked []string
	after []string // Last-Event-ID of each stream
}

const streamed = "id: 1\nevent: event\ndata: {\"id\":\"evt_1\",\"event\":\"order.created\",\"created_at\":\"2025-01-16T10:30:00Z\",\"accepted_at\":\"2025-01-16T10:30:00.5Z\",\"data\":{\"b\":1,\"a\":\"<\u2028\"},\"ordering_key\":null,\"channels\":[],\"matched\":0,\"traceparent\":\"" + traceparent + "\"}\n\n" +
	"id: 2\nevent: attempt\ndata: {\"id\":\"att_1\",\"event_id\":\"evt_1\",\"event\":\"order.created\",\"webhook_id\":\"5a1e0000-0000-4000-8000-000000000001\",\"attempt\":1,\"status\":\"failed\",\"response_code\":500,\"error\":\"status_500\",\"duration_ms\":1.5}\n\n" +
	"id: 3\nevent: event\ndata: {\"id\":\"evt_3\",\"event\":\"customer.created\",\"created_at\":\"2025-01-16T10:30:00Z\",\"data\":{},\"channels\":[]}\n\n"

// startCanned starts a server that streams three messages, disconnects, and continues with a fourth.
func startCanned(t testing.TB) *cannedAPI {
	c := &cannedAPI{}
	c.Server = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c.mu.Lock()
		defer c.mu.Unlock()
		if r.URL.Path == "/api/events/stream" {
			w.Header().Set("Content-Type", "text/event-stream")
			c.after = append(c.after, r.Header.Get("Last-Event-ID"))
			c.asked = append(c.asked, r.URL.RawQuery)
			if r.Header.Get("Last-Event-ID") == "" {
				io.WriteString(w, streamed)
			} else {
				io.WriteString(w, "id: 4\nevent: event\ndata: {\"id\":\"evt_4\",\"event\":\"order.shipped\",\"created_at\":\"2025-01-16T10:30:00Z\",\"data\":{},\"channels\":[\"eu\"]}\n\n")
			}
			return
		}
		if r.URL.Path == "/api/event-types" {
			io.WriteString(w, `{"success":true,"data":[{"name":"order.created"},{"name":"order.shipped"}]}`)
			return
		}
		c.asked = append(c.asked, r.Method+" "+r.URL.RequestURI()+" "+string(body))
		data := `{"id":"x","name":"a.b","replayed":3,"job_id":"job_1","job":{"id":"job_1","status":"running"},"count":7}`
		if strings.HasPrefix(r.URL.Path, "/api/jobs/") {
			data = `{"id":"job_1","status":"finished","count":50,"done":50,"replayed":40}`
		}
		if r.URL.Query().Has("limit") {
			data = `[{"id":"evt_1","event":"order.created","status":"finished","deliveries":[{"status":"dead"},{"status":"succeeded"},{"status":"dead"}]}]`
		}
		fmt.Fprintf(w, `{"success":true,"data":%s}`, data)
	}))
	t.Cleanup(c.Close)
	return c
}

// requests returns the requests so far, and the last id with which each stream was resumed.
func (c *cannedAPI) requests() (asked, after []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.asked), slices.Clone(c.after)
}

// follow runs a command that doesn't end by itself until it has printed the given number of lines, then interrupts it.
func follow(t testing.TB, server string, lines int, args ...string) (out []string, errs string) {
	t.Helper()
	ctx, interrupt := context.WithTimeout(t.Context(), servertest.Timeout)
	defer interrupt()
	var said strings.Builder
	stdout, printed := io.Pipe()
	code := 0
	go func() {
		code = clitest.Execute(ctx, server, &cli.Terminal{Out: printed, Err: &said}, args...)
		printed.Close()
	}()
	for in := bufio.NewScanner(stdout); len(out) < lines && in.Scan(); {
		out = append(out, in.Text())
	}
	interrupt()
	if _, err := io.Copy(io.Discard, stdout); err != nil || code != 0 || len(out) < lines {
		t.Fatalf("%v: exit code %d after %q\n%s", args, code, out, said.String())
	}
	return out, said.String()
}

// A typo in --events is reported before anything is forwarded.
func TestListenKnowsEventTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := startCanned(t)
		listen := []string{"listen", "--forward", "http://127.0.0.1:1", "--events"}
		clitest.Run(t, c.URL, append(listen, "order.*,order.creatd")...).Want(t, 2, `unknown event type "order.creatd" (did you mean "order.created"?)`, "edgerelay event-types list")
		clitest.Run(t, c.URL, append(listen, "ordr.*")...).Want(t, 2, `unknown event type "ordr.*"`)
	})
}

// Requests of listen look like deliveries. No event is lost when the connection breaks.
func TestListen(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c, rc := startCanned(t), servertest.Receive(t, func(*http.Request) int { return 201 })
		secret, err := webhook.NewSecret(strings.NewReader(strings.Repeat("s", 32)))
		if err != nil {
			t.Fatal(err)
		}
		out, errs := follow(t, c.URL, 2, "listen", "--forward", rc.URL+"/hook", "--events", "order.*", "--secret", secret.Reveal())
		if !strings.Contains(out[0], "evt_1") || !strings.Contains(out[0], "201 Created") || !strings.Contains(out[1], "evt_4") || !strings.Contains(errs, "reconnecting") || strings.Contains(errs, "whsec_") {
			t.Errorf("said %q\n%s", out, errs)
		}
		got := rc.Wait(t, 2)
		if want := "{\"id\":\"evt_1\",\"event\":\"order.created\",\"created_at\":\"2025-01-16T10:30:00Z\",\"data\":{\"b\":1,\"a\":\"<\u2028\"}}"; string(got[0].Body) != want {
			t.Errorf("sent %s, want %s", got[0].Body, want)
		}
		for _, d := range got {
			if err := d.Verify(secret); err != nil {
				t.Error(err)
			}
		}
		// The headers are the same as those of a delivery.
		n := servertest.Start(t)
		n.Subscribe(t, rc.URL+"/real", "")
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "traceparent: "+traceparent)
		real := rc.Wait(t, 3)[2].Header
		for name := range real {
			if got[0].Header.Get(name) == "" {
				t.Errorf("listen sends no %s", name)
			}
		}
		got[0].Header.Del("Connection") // the clients of tests keep no connections
		if len(got[0].Header) != len(real) {
			t.Errorf("listen sends %v, a delivery %v", got[0].Header, real)
		}
		if out, _ := follow(t, c.URL, 1, "listen", "--forward", rc.URL, "--channels", "eu"); !strings.Contains(out[0], "evt_4") {
			t.Errorf("of channel eu came %q", out)
		}
		if _, after := c.requests(); after[1] != "3" {
			t.Errorf("taken up behind %v", after)
		}
	})
}

func TestListenMakesASecret(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		paths := make(chan string, 100)
		c, rc := startCanned(t), servertest.Receive(t, func(r *http.Request) int { paths <- r.RequestURI; return 200 })
		out, errs := follow(t, c.URL, 1, "listen", "--forward", rc.URL+"/a%2Fb/{c}", "-o", "json")
		if path := <-paths; path != "/a%2Fb/%7Bc%7D" {
			t.Errorf("sent to %s", path)
		}
		var line struct {
			EventID      string `json:"event_id"`
			ResponseCode int    `json:"response_code"`
		}
		if err := json.Unmarshal([]byte(out[0]), &line); err != nil || line.EventID != "evt_1" || line.ResponseCode != 200 {
			t.Errorf("%s: %v", out[0], err)
		}
		_, after, _ := strings.Cut(errs, "whsec_")
		secret, err := webhook.ParseSecret("whsec_" + strings.Fields(after)[0])
		if err != nil {
			t.Fatal(err)
		}
		d := rc.Wait(t, 1)[0]
		if err := d.Verify(secret); err != nil {
			t.Error(err)
		}
	})
}

func TestTail(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := startCanned(t)
		out, _ := follow(t, c.URL, 4, "events", "tail")
		for i, want := range []string{"event    order.created", "attempt  order.created", "customer.created", "evt_4"} {
			if !strings.Contains(out[i], want) {
				t.Errorf("line %d is %q, want %q", i, out[i], want)
			}
		}
		if !strings.Contains(out[1], "failed 500 in 1.5 ms, status_500") {
			t.Errorf("an attempt is %q", out[1])
		}
		out, _ = follow(t, c.URL, 4, "events", "tail", "--event", "order.*", "--only", "event", "--webhook", "5a1e0000-0000-4000-8000-000000000001", "-o", "json")
		if asked, _ := c.requests(); !slices.Contains(asked, "event=order.%2A&kind=event&webhook_id=5a1e0000-0000-4000-8000-000000000001") {
			t.Errorf("asked for %q", asked)
		}
		var line struct {
			Kind, Cursor string
			Data         struct{ ID string }
		}
		if err := json.Unmarshal([]byte(out[3]), &line); err != nil || line.Kind != "event" || line.Cursor != "4" || line.Data.ID != "evt_4" {
			t.Errorf("%s: %v", out[3], err)
		}
	})
}

// The commands send these requests. Commands that other tests run against a node are left out.
func TestRequestsOfCommands(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := startCanned(t)
		for _, v := range []struct{ asked, out, line string }{
			{"GET /api/events?event=order.created&limit=5&since=2025-01-16T10%3A30%3A00Z&summary=failed&text=ord_7&webhook_id=5a1e0000-0000-4000-8000-000000000001 ", "1 delivered, 2 failed", "events list --event order.created --text ord_7 --status failed --webhook 5a1e0000-0000-4000-8000-000000000001 --since 2025-01-16T10:30:00Z --limit 5"},
			{"DELETE /api/events/evt_1/data ", "erased evt_1", "events erase evt_1"},
			{`PUT /api/event-types/a.b {"description":"d","sample":{"x":1},"schema":{"type":"object"}}`, "a.b", `event-types put a.b --description d --sample {"x":1} --schema {"type":"object"}`},
			{"DELETE /api/event-types/a.b ", "deleted a.b", "event-types delete a.b"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/resend {"event_id":"evt_1"}`, "queued 3\nthe rest continues in the background\nto see the result, run edgerelay jobs get job_1 --wait", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 evt_1"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/resend {"missing":true,"waiting":true,"since":"2025-01-16T10:30:00Z","until":"2025-01-17T10:30:00Z"}`, "queued 3", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 --missing --since 2025-01-16T10:30:00Z --until 2025-01-17T10:30:00Z"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/resend {"event_id":"evt_1","as_accepted":true}`, "queued 3", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 evt_1 --as-accepted"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/replay {"all":true,"as_accepted":true}`, "queued", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 --failed --as-accepted"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/replay {"all":true,"event":"order.*","per_second":50}`, "queued", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 --failed --event order.* --per-second 50"},
			{`POST /api/webhooks/5a1e0000-0000-4000-8000-000000000001/resend {"missing":true,"dry_run":true,"waiting":true,"since":"2025-01-16T10:30:00Z","until":"2025-01-17T10:30:00Z"}`, "7 deliveries would be resent\n", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 --missing --since 2025-01-16T10:30:00Z --until 2025-01-17T10:30:00Z --dry-run"},
			{"GET /api/jobs/job_1 ", "40 of 50", "webhooks resend 5a1e0000-0000-4000-8000-000000000001 --failed --watch"},
			{"GET /api/webhooks/5a1e0000-0000-4000-8000-000000000001/jobs?limit=100 ", "finished", "jobs list 5a1e0000-0000-4000-8000-000000000001"},
			{"GET /api/jobs/job_1 ", "40 of 50", "jobs get job_1"},
			{"DELETE /api/jobs/job_1 ", "finished", "jobs cancel job_1"},
			{`PATCH /api/webhooks/5a1e0000-0000-4000-8000-000000000001 {"headers":{},"filter":"","retry":{"multiplier":3,"jitter":0},"rate_limit":{"per_second":10,"burst":20},"ordered":true,"plugins":[{"name":"p@2"},{"name":"q","config":{"a":1},"on_error":"drop"}]}`, "id",
				`webhooks update 5a1e0000-0000-4000-8000-000000000001 --clear headers,filter --multiplier 3 --jitter 0 --rate-limit 10 --burst 20 --ordered --plugin p@2 --plugin q={"a":1},on_error=drop`},
			{`PATCH /api/webhooks/5a1e0000-0000-4000-8000-000000000001 {"rate_limit":null}`, "id", "webhooks update 5a1e0000-0000-4000-8000-000000000001 --clear rate-limit"},
		} {
			clitest.Run(t, c.URL, strings.Fields(v.line)...).Want(t, 0, v.out)
			if asked, _ := c.requests(); asked[len(asked)-1] != v.asked {
				t.Errorf("%s asks\n%s, want\n%s", v.line, asked[len(asked)-1], v.asked)
			}
		}
	})
}

const (
	publisherTrace = "4bf92f3577b34da6a3ce929d0e0e4736"
	publisherSpan  = "00f067aa0ba902b7"
	traceparent    = "00-" + publisherTrace + "-" + publisherSpan + "-01"
)
