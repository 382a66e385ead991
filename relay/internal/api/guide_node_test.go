package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// words splits a line like a shell. It handles quotes, and backslashes before a line break.
func words(line string) (out []string) {
	part := regexp.MustCompile(`'[^']*'|"[^"]*"|[^\s'"]+`)
	for _, w := range part.FindAllString(strings.ReplaceAll(line, "\\\n", " "), -1) {
		out = append(out, strings.Trim(w, `'"`))
	}
	return out
}

// askAsCurl sends the request of a curl command in the guide.
func askAsCurl(t *testing.T, n *servertest.Node, line string) *servertest.Response {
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
			path = servertest.Swap(t, args[i], "https://your-domain.com", "")
		}
	}
	return n.Ask(t, method, path, body, headers...)
}

// The response to creating a webhook has every field that the guide shows, with the same value unless it differs each
// time.
func TestGuideCreate(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		got := askAsCurl(t, n, servertest.GuideBlock(t, "#### Via API", "bash", 0))
		var want struct {
			Success bool
			Data    map[string]any
		}
		if err := json.Unmarshal([]byte(servertest.GuideBlock(t, "#### Via API", "json", 0)), &want); err != nil {
			t.Fatal(err)
		}
		data := got.Object(t)
		if got.Status != 201 || got.Body.Success != want.Success || len(want.Data) < 7 {
			t.Fatalf("%d %s", got.Status, got.Raw)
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
			if !strings.Contains(servertest.Guide(t), line) {
				t.Errorf("the guide says no more %q", line)
			}
		}
		if retry := fmt.Sprint(data["retry"]); retry != "map[initial_delay_ms:1000 jitter:0 max_delay_ms:60000 multiplier:2]" || data["max_retries"] != 3.0 || data["timeout_seconds"] != 30.0 {
			t.Errorf("the defaults are %v", data)
		}
		listed := n.Must(t, 201, "POST", "/api/webhooks", servertest.GuideBlock(t, "### IP Whitelist", "json", 0)).Object(t)
		if fmt.Sprint(listed["ip_whitelist"]) != "[192.168.1.100 203.0.113.0/24]" {
			t.Errorf("ip_whitelist is %v", listed["ip_whitelist"])
		}
	})
}

// Every request in the reference of the guide works.
func TestGuideReference(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		test := askAsCurl(t, n, strings.ReplaceAll(servertest.GuideBlock(t, "### Using the API", "bash", 0), "{webhook_id}", w.ID)).Object(t)
		if test["status"] != "failed" || test["response_code"] != 500.0 {
			t.Errorf("test: %v", test)
		}
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		// The guide writes "GET …", and "POST …" with a body below.
		text := strings.ReplaceAll(servertest.GuideBlock(t, "### Dead Letter Queue", "bash", 0), "{webhook_id}", w.ID)
		lines := strings.Split(text, "\n")
		get, post, body := strings.TrimPrefix(lines[1], "GET "), strings.TrimPrefix(lines[4], "POST "), strings.Join(lines[5:], "\n")
		var letters []struct{ ID, Status string }
		servertest.Eventually(t, "the dead letter", func() bool {
			n.Must(t, 200, "GET", get, "").Into(t, &letters)
			return len(letters) == 1
		})
		if a := n.Must(t, 200, "POST", post, servertest.Swap(t, body, "fail_abc123", letters[0].ID)).Object(t); a["replayed"] != 1.0 {
			t.Errorf("replayed: %v", a)
		}
		_, reference, _ := strings.Cut(servertest.Guide(t), "\n## API Reference\n")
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
			n.Must(t, want, method, path, body)
		}
		if len(requests) != 10 {
			t.Errorf("%d requests found in the guide", len(requests))
		}
	})
}

// Every event type of the guide exists, with the same description.
func TestGuideTypes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rows := regexp.MustCompile("(?m)^- `([a-z_.]+)` - (.+)$").FindAllStringSubmatch(servertest.Guide(t), -1)
		var types []struct{ Name, Description string }
		n.Must(t, 200, "GET", "/api/event-types", "").Into(t, &types)
		if len(rows) != 34 || len(types) != len(rows) {
			t.Fatalf("%d types, the guide has %d", len(types), len(rows))
		}
		for i, r := range rows {
			if types[i].Name != r[1] || types[i].Description != r[2] {
				t.Errorf("%v, the guide has %v", types[i], r[1:])
			}
			n.Must(t, 200, "GET", "/api/event-types/"+r[1], "")
		}
	})
}

// The payloads and headers that the guide shows arrive exactly.
func TestGuidePayloads(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["*"]}`)
		for i, heading := range []string{"#### Order Created", "#### Payment Received", "#### Customer Created", "#### Product Inventory Low"} {
			shown := compact(t, servertest.GuideBlock(t, heading, "json", 0))
			// The receiver gets every member exactly as published.
			n.Must(t, 202, "POST", "/api/events", shown)
			got := rc.Wait(t, i+1)[i]
			if string(got.Body) != shown {
				t.Errorf("%s: sent\n%s, the guide shows\n%s", heading, got.Body, shown)
			}
			for line := range strings.Lines(servertest.GuideBlock(t, "#### Headers Sent", "", 0)) {
				name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
				want := map[string]string{"X-Webhook-Signature": "^[0-9a-f]{64}$", "X-Webhook-Timestamp": `^\d{10}$`, "X-Webhook-ID": "^" + w.ID + "$"}[name]
				if want == "" {
					want = "^" + regexp.QuoteMeta(value) + "$"
				}
				if !regexp.MustCompile(want).MatchString(got.Header.Get(name)) {
					t.Errorf("%s is %q, the guide shows %q", name, got.Header.Get(name), value)
				}
			}
		}
	})
}
