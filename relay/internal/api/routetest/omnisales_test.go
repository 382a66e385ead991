package routetest_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// omniSalesPage lists what programs that were written for OmniSales rely on. The tests in this file check it.
const omniSalesPage = "relay/docs/omnisales.md"

// omniSalesWebhook returns the body of the page's request that creates a webhook.
func omniSalesWebhook(t *testing.T) string {
	t.Helper()
	command := servertest.CodeBlock(t, omniSalesPage, "## Creating a webhook", "sh", 0)
	_, body, _ := strings.Cut(command, " -d ")
	return strings.Trim(body, "'\n")
}

// wantMatch fails the test unless the whole printed value matches the pattern.
func wantMatch(t *testing.T, name string, value any, pattern string) {
	t.Helper()
	if !regexp.MustCompile("^" + pattern + "$").MatchString(fmt.Sprint(value)) {
		t.Errorf("%s is %v, want %s", name, value, pattern)
	}
}

func TestNewWebhookHasOmniSalesFieldsAndDefaults(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		response := n.Must(t, 201, "POST", "/api/webhooks", omniSalesWebhook(t))
		if !response.Body.Success {
			t.Fatal(response.Raw)
		}

		created := response.Object(t)
		for field, pattern := range map[string]string{
			"id":              `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`,
			"name":            `Warehouse`,
			"url":             `https://warehouse\.example/hooks`,
			"secret":          `whsec_.+`,
			"events":          `\[order\.created order\.cancelled\]`,
			"is_active":       `true`,
			"created_at":      `\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`,
			"retry":           `map\[initial_delay_ms:1000 jitter:0 max_delay_ms:60000 multiplier:2\]`,
			"max_retries":     `3`,
			"timeout_seconds": `30`,
		} {
			wantMatch(t, field, created[field], pattern)
		}
	})
}

func TestOmniSalesWhitelistTakesAddressesAndRanges(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const body = `{"name":"n","url":"https://a.example/","events":["order.created"],
			"ip_whitelist":["192.168.7.20","198.51.100.0/24"]}`

		created := servertest.Start(t).Must(t, 201, "POST", "/api/webhooks", body).Object(t)
		if got := fmt.Sprint(created["ip_whitelist"]); got != "[192.168.7.20 198.51.100.0/24]" {
			t.Errorf("ip_whitelist is %s", got)
		}
	})
}

func TestOmniSalesRoutesWork(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"max_retries":1`).ID

		attempt := n.Must(t, 200, "POST", path+"/test", "").Object(t)
		if attempt["status"] != "failed" || attempt["response_code"] != 500.0 {
			t.Errorf("the test event's attempt is %v", attempt)
		}

		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		var failures []struct{ ID string }
		servertest.Eventually(t, "the dead letter", func() bool {
			n.Must(t, 200, "GET", path+"/replay", "").Into(t, &failures)
			return len(failures) == 1
		})

		replay := fmt.Sprintf(`{"failure_id":%q}`, failures[0].ID)
		if result := n.Must(t, 200, "POST", path+"/replay", replay).Object(t); result["replayed"] != 1.0 {
			t.Errorf("the replay returned %v", result)
		}
		n.Must(t, 200, "POST", path+"/replay", replay) // repeating it is not an error

		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"n","url":"https://a.example/","events":["*"]}`)
		n.Must(t, 200, "PUT", path, `{"name":"renamed"}`)
		for _, readable := range []string{"/api/webhooks", path, path + "/logs", path + "/stats"} {
			n.Must(t, 200, "GET", readable, "")
		}
		n.Must(t, 200, "DELETE", path, "")
	})
}

// omniSalesTypes returns the names in the page's table of event types.
func omniSalesTypes(t *testing.T) (names []string) {
	t.Helper()
	page := strings.ReplaceAll(servertest.ReadFile(t, omniSalesPage), "`", "")
	rows := regexp.MustCompile(`(?m)^\| ([a-z]+\.) \| (.+) \|$`).FindAllStringSubmatch(page, -1)

	for _, row := range rows {
		for suffix := range strings.SplitSeq(row[2], ", ") {
			names = append(names, row[1]+suffix)
		}
	}
	return names
}

func TestOmniSalesEventTypesAreBuiltIn(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var types []struct{ Name, Description string }
		n.Must(t, 200, "GET", "/api/event-types", "").Into(t, &types)

		var names []string
		for _, listed := range types {
			names = append(names, listed.Name)
			n.Must(t, 200, "GET", "/api/event-types/"+listed.Name, "")

			if builtIn, ok := catalogue.BuiltIn(listed.Name); !ok || listed.Description != builtIn.Description {
				t.Errorf("%s has the description %q", listed.Name, listed.Description)
			}
		}

		if want := omniSalesTypes(t); len(want) != 34 || !slices.Equal(names, want) {
			t.Errorf("the types are\n%v, the manual has\n%v", names, want)
		}
	})
}

func TestEventsArriveUnchangedWithOmniSalesHeaders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["*"]}`)

		const envelope = `{"id":"evt_%d","event":%q,"created_at":"2025-03-04T09:15:00Z","data":%s}`
		headers := map[string]string{
			"Content-Type":        `application/json`,
			"User-Agent":          `OmniSales-Webhook/1\.0`,
			"X-Webhook-ID":        w.ID,
			"X-Webhook-Signature": `[0-9a-f]{64}`,
			"X-Webhook-Timestamp": `\d{10}`,
		}

		for i, builtIn := range catalogue.AllBuiltIn() {
			event := fmt.Sprintf(envelope, i, builtIn.Name, builtIn.Sample)
			n.Must(t, 202, "POST", "/api/events", event)

			got := rc.Wait(t, i+1)[i]
			if string(got.Body) != event {
				t.Errorf("received\n%s, published\n%s", got.Body, event)
			}
			for name, pattern := range headers {
				wantMatch(t, name, got.Header.Get(name), pattern)
			}
		}
	})
}
