package main

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// The figures of a node with one good, one failing and one paused webhook. A store sees only its own webhooks.
func TestMetricsAnswerWhatIsWrong(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	paused := subscribe(t, n, answering(t, 200, ""), `,"paused":true`)
	dead := subscribe(t, n, answering(t, 500, ""), `,"max_retries":1`)
	subscribe(t, n, answering(t, 200, ""), "")
	publishOrder(t, n)
	publishOrder(t, n)
	must(t, n, 400, "POST", "/api/events", `{}`)
	must(t, n, 202, "POST", "/api/events/batch", `[{},`+order+`]`)
	var text string
	series := func(line string) bool { return strings.Contains(text, "\n"+line+"\n") }
	for _, line := range []string{
		"edgerelay_delivery_seconds_count 3",
		`edgerelay_worst_stores_pending{store="default"} 3`,
		`edgerelay_worst_webhooks_failed{store="default",webhook="` + dead.ID + `"} 3`,
		"edgerelay_events_published_total 3",
		"edgerelay_publish_seconds_count 3",
		`edgerelay_publish_errors_total{reason="invalid"} 2`,
		`edgerelay_attempt_errors_total{reason="status_5xx"} 3`,
		`edgerelay_worst_webhooks_pending{store="default",webhook="` + paused.ID + `"} 3`,
		`edgerelay_webhooks{state="held"} 1`,
		`edgerelay_webhooks{state="delivering"} 2`,
	} {
		eventually(t, line, func() bool {
			text = readMetrics(t, n)
			return series(line)
		})
	}
	if series("edgerelay_oldest_pending_seconds 0") {
		t.Error("the deliveries of the paused webhook have no age")
	}
	checkNames(t, text)

	var root, own, other madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	must(t, n, 201, "POST", "/api/keys", `{"name":"a","role":"read","store":"default"}`, bearer(root)).into(t, &own)
	must(t, n, 201, "POST", "/api/keys", `{"name":"b","role":"read","store":"blue"}`, bearer(root)).into(t, &other)
	if text := readMetrics(t, n, bearer(own)); !strings.Contains(text, paused.ID) {
		t.Error("a store does not see its own webhooks")
	}
	if text := readMetrics(t, n, bearer(other)); strings.Contains(text, "edgerelay_worst_") {
		t.Error("a store sees the webhooks of another one")
	}
}

// The metrics of a published and delivered event must cost next to nothing, compared with the 20 µs or more that the rest
// takes.
func BenchmarkEventMetrics(b *testing.B) {
	m := newEventMetrics()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			m.Published(1, 3*time.Millisecond)
			m.Committed(2 * time.Millisecond)
			m.Delivered(9 * time.Millisecond)
		}
	})
}

func readMetrics(t testing.TB, n *child.Process, headers ...string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), "GET", n.URL+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != 200 {
		t.Fatalf("%d %s: %v", resp.StatusCode, text, err)
	}
	return string(text)
}

// checkNames checks that every metric in the dashboard, the alerts and their documentation exists, and that every alert
// has a section in the manual.
func checkNames(t *testing.T, metrics string) {
	t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile("../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	rules, manual, dashboard := read("cluster/deploy/monitoring/alerts.yaml"), read("relay/docs/alerts.md"), read("cluster/deploy/monitoring/dashboard.json")
	metrics += "\nedgerelay_follower_lag_entries{\n" // needs a second node: TestClusterTransfer
	named := regexp.MustCompile(`\b(?:edgerelay|process|go)_[a-z_]+\b`)
	for _, name := range named.FindAllString(rules+dashboard+manual+read("relay/docs/operations.md"), -1) {
		if strings.Contains(descExpiry.String()+descRenewBy.String(), `"`+name+`"`) {
			continue // needs a certificate
		}
		if !strings.Contains(metrics, "\n"+name+" ") && !strings.Contains(metrics, "\n"+name+"{") && !strings.Contains(metrics, "\n# TYPE "+name+" histogram\n") {
			t.Errorf("there is no metric %s", name)
		}
	}
	if !json.Valid([]byte(dashboard)) {
		t.Error("the dashboard is not JSON")
	}
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(rules), &file); err != nil || len(file.Groups) != 1 || len(file.Groups[0].Rules) == 0 {
		t.Fatalf("%d groups of rules: %v", len(file.Groups), err)
	}
	for _, r := range file.Groups[0].Rules {
		if want := "/relay/docs/alerts.md#" + strings.ToLower(r.Alert); !strings.HasSuffix(r.Annotations["runbook_url"], want) {
			t.Errorf("the runbook_url of %s does not end with %s", r.Alert, want)
		}
		if !strings.Contains(manual, "\n## "+r.Alert+"\n") {
			t.Errorf("relay/docs/alerts.md has no section %s", r.Alert)
		}
	}
	if sections := strings.Count(manual, "\n## "); sections != len(file.Groups[0].Rules) {
		t.Errorf("relay/docs/alerts.md has %d sections for %d alerts", sections, len(file.Groups[0].Rules))
	}
}
