package nodetest_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The figures of a node with one good, one failing and one paused webhook. A store sees only its own webhooks.
func TestMetricsAnswerWhatIsWrong(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		paused := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		dead := n.Subscribe(t, servertest.Respond(t, 500, ""), `,"max_retries":1`)
		n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		n.AddShop(t) // for the metrics of inbound endpoints
		n.PublishOrder(t)
		n.PublishOrder(t)
		n.Must(t, 400, "POST", "/api/events", `{}`)
		n.Must(t, 202, "POST", "/api/events/batch", `[{},`+servertest.Order+`]`)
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
			servertest.Eventually(t, line, func() bool {
				text = n.Metrics(t)
				return series(line)
			})
		}
		if series("edgerelay_oldest_pending_seconds 0") {
			t.Error("the deliveries of the paused webhook have no age")
		}
		checkNames(t, text)

		var root, own, other servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		n.Must(t, 201, "POST", "/api/keys", `{"name":"a","role":"read","tenant":"default"}`, root.Header()).Into(t, &own)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"b","role":"read","tenant":"blue"}`, root.Header()).Into(t, &other)
		if text := n.Metrics(t, own.Header()); !strings.Contains(text, paused.ID) {
			t.Error("a store does not see its own webhooks")
		}
		if text := n.Metrics(t, other.Header()); strings.Contains(text, "edgerelay_worst_") {
			t.Error("a store sees the webhooks of another one")
		}
	})
}

// checkNames checks that every metric in the dashboard, the alerts and their documentation exists, and that every alert
// has a section in the manual.
func checkNames(t *testing.T, metrics string) {
	t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	rules, manual, dashboard := read("cluster/deploy/monitoring/alerts.yaml"), read("relay/docs/alerts.md"), read("cluster/deploy/monitoring/dashboard.json")
	metrics += "\nedgerelay_follower_lag_entries{\n" // needs a second node: TestClusterTransfer
	readers := read("cmd/edgerelay/internal/source/metrics.go")
	named := regexp.MustCompile(`\b(?:edgerelay|process|go)_[a-z_]+\b`)
	pages := read("relay/docs/operations.md") + read("relay/docs/backups.md")
	for _, name := range named.FindAllString(rules+dashboard+manual+pages, -1) {
		if name == "edgerelay_certificate_expiry_timestamp_seconds" || name == "edgerelay_certificate_renew_timestamp_seconds" {
			continue // needs a certificate
		}
		if name == "edgerelay_credential_expiry_timestamp_seconds" {
			continue // needs a key that expires
		}
		if name == "edgerelay_url" {
			continue // an external label of Prometheus
		}
		if strings.Contains(readers, `"`+name+`"`) || name == "edgerelay_outbox_refused" {
			continue // a reader's metric or table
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
		if want := "}}/docs/alerts#" + strings.ToLower(r.Alert); !strings.HasSuffix(r.Annotations["runbook_url"], want) {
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
