package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

func guide(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../testdata/guide.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// block returns the n-th fenced block of a language under a heading of the guide.
func block(t *testing.T, heading, language string, n int) string {
	t.Helper()
	_, section, ok := strings.Cut(guide(t), "\n"+heading+"\n")
	for range n + 1 {
		if ok {
			_, section, ok = strings.Cut(section, "```"+language+"\n")
		}
	}
	code, _, end := strings.Cut(section, "\n```")
	if !ok || !end {
		t.Fatalf("the guide has no %s block %d under %s", language, n, heading)
	}
	return code + "\n"
}

func swap(t *testing.T, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("the sample has no %q", pairs[i])
		}
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	return text
}

// words splits a line like a shell. It handles quotes, and backslashes before a line break.
func words(line string) (out []string) {
	part := regexp.MustCompile(`'[^']*'|"[^"]*"|[^\s'"]+`)
	for _, w := range part.FindAllString(strings.ReplaceAll(line, "\\\n", " "), -1) {
		out = append(out, strings.Trim(w, `'"`))
	}
	return out
}

// askAsCurl sends the request of a curl command in the guide.
func askAsCurl(t *testing.T, n *child.Process, line string) *answer {
	t.Helper()
	method, path, body := "GET", "", ""
	var headers []string
	args := words(line)
	for i := 1; i < len(args); i++ {
		switch args[i] {
		case "-X":
			i++
			method = args[i]
		case "-H":
			i++
			headers = append(headers, args[i])
		case "-d":
			i++
			body = args[i]
		default:
			path = swap(t, args[i], "https://your-domain.com", "")
		}
	}
	return ask(t, n, method, path, body, headers...)
}

// The response to creating a webhook has every field that the guide shows, with the same value unless it differs each
// time.
func TestGuideCreate(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	got := askAsCurl(t, n, block(t, "#### Via API", "bash", 0))
	var want struct {
		Success bool
		Data    map[string]any
	}
	if err := json.Unmarshal([]byte(block(t, "#### Via API", "json", 0)), &want); err != nil {
		t.Fatal(err)
	}
	data := got.object(t)
	if got.status != 201 || got.body.Success != want.Success || len(want.Data) < 7 {
		t.Fatalf("%d %s", got.status, got.raw)
	}
	forms := map[string]string{"id": `^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`, "secret": `^whsec_`, "created_at": `^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$`}
	for field, shown := range want.Data {
		form := forms[field]
		if form == "" {
			form = "^" + regexp.QuoteMeta(fmt.Sprint(shown)) + "$"
		}
		for _, v := range []any{data[field], shown} {
			if !regexp.MustCompile(form).MatchString(fmt.Sprint(v)) {
				t.Errorf("%s is %v, the guide shows %v", field, data[field], shown)
			}
		}
	}
	// The default schedule is the one that the guide describes.
	for _, line := range []string{"Initial delay: 1 second", "Maximum delay: 60 seconds", "Maximum attempts: 3", "Backoff multiplier: 2x", "Respond within 30 seconds"} {
		if !strings.Contains(guide(t), line) {
			t.Errorf("the guide says no more %q", line)
		}
	}
	if retry := fmt.Sprint(data["retry"]); retry != "map[initial_delay_ms:1000 jitter:0 max_delay_ms:60000 multiplier:2]" || data["max_retries"] != 3.0 || data["timeout_seconds"] != 30.0 {
		t.Errorf("the defaults are %v", data)
	}
	listed := must(t, n, 201, "POST", "/api/webhooks", block(t, "### IP Whitelist", "json", 0)).object(t)
	if fmt.Sprint(listed["ip_whitelist"]) != "[192.168.1.100 203.0.113.0/24]" {
		t.Errorf("ip_whitelist is %v", listed["ip_whitelist"])
	}
}

// Every request in the reference of the guide works.
func TestGuideReference(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, func(*http.Request) int { return 500 })
	w := subscribe(t, n, rc.URL, `,"max_retries":1`)
	test := askAsCurl(t, n, strings.ReplaceAll(block(t, "### Using the API", "bash", 0), "{webhook_id}", w.ID)).object(t)
	if test["status"] != "failed" || test["response_code"] != 500.0 {
		t.Errorf("test: %v", test)
	}
	must(t, n, 202, "POST", "/api/events", order)
	// The guide writes "GET …", and "POST …" with a body below.
	text := strings.ReplaceAll(block(t, "### Dead Letter Queue", "bash", 0), "{webhook_id}", w.ID)
	lines := strings.Split(text, "\n")
	get, post, body := strings.TrimPrefix(lines[1], "GET "), strings.TrimPrefix(lines[4], "POST "), strings.Join(lines[5:], "\n")
	var letters []struct{ ID, Status string }
	eventually(t, "the dead letter", func() bool {
		must(t, n, 200, "GET", get, "").into(t, &letters)
		return len(letters) == 1
	})
	if a := must(t, n, 200, "POST", post, swap(t, body, "fail_abc123", letters[0].ID)).object(t); a["replayed"] != 1.0 {
		t.Errorf("replayed: %v", a)
	}
	_, reference, _ := strings.Cut(guide(t), "\n## API Reference\n")
	reference, _, _ = strings.Cut(reference, "\n## ")
	requests := regexp.MustCompile(`(?m)^(GET|POST|PUT|DELETE) (/api/\S+)$`).FindAllStringSubmatch(reference, -1)
	slices.SortStableFunc(requests, func(a, b []string) int { return strings.Compare(b[1], a[1]) }) // PUT first, DELETE last
	for _, r := range requests {
		method, path, body, want := r[1], strings.ReplaceAll(r[2], ":id", w.ID), "", 200
		switch {
		case method == "POST" && path == "/api/webhooks":
			body, want = `{"name":"n","url":"https://your-app.com/","events":["*"]}`, 201
		case method == "PUT":
			body = `{"name":"renamed"}`
		case strings.HasSuffix(path, "/replay") && method == "POST":
			body = `{"failure_id":"` + letters[0].ID + `"}`
		}
		must(t, n, want, method, path, body)
	}
	if len(requests) != 10 {
		t.Errorf("%d requests found in the guide", len(requests))
	}
}

// Every event type of the guide exists, with the same description.
func TestGuideTypes(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rows := regexp.MustCompile("(?m)^- `([a-z_.]+)` - (.+)$").FindAllStringSubmatch(guide(t), -1)
	var types []struct{ Name, Description string }
	must(t, n, 200, "GET", "/api/event-types", "").into(t, &types)
	if len(rows) != 34 || len(types) != len(rows) {
		t.Fatalf("%d types, the guide has %d", len(types), len(rows))
	}
	for i, r := range rows {
		if types[i].Name != r[1] || types[i].Description != r[2] {
			t.Errorf("%v, the guide has %v", types[i], r[1:])
		}
		must(t, n, 200, "GET", "/api/event-types/"+r[1], "")
	}
}

// The payloads and headers that the guide shows arrive exactly.
func TestGuidePayloads(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	w := subscribe(t, n, rc.URL, "")
	must(t, n, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["*"]}`)
	for i, heading := range []string{"#### Order Created", "#### Payment Received", "#### Customer Created", "#### Product Inventory Low"} {
		shown := compact(t, block(t, heading, "json", 0))
		// The receiver gets every member exactly as published.
		must(t, n, 202, "POST", "/api/events", shown)
		got := rc.wait(t, i+1)[i]
		if string(got.body) != shown {
			t.Errorf("%s: sent\n%s, the guide shows\n%s", heading, got.body, shown)
		}
		for line := range strings.Lines(block(t, "#### Headers Sent", "", 0)) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
			want := map[string]string{"X-Webhook-Signature": "^[0-9a-f]{64}$", "X-Webhook-Timestamp": `^\d{10}$`, "X-Webhook-ID": "^" + w.ID + "$"}[name]
			if want == "" {
				want = "^" + regexp.QuoteMeta(value) + "$"
			}
			if !regexp.MustCompile(want).MatchString(got.header.Get(name)) {
				t.Errorf("%s is %q, the guide shows %q", name, got.header.Get(name), value)
			}
		}
	}
}
