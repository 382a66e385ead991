package routetest_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const nowhere = "http://127.0.0.1:1/"

// publishNumbered publishes orders with the ids e0, e1, … and their numbers in data.n.
func publishNumbered(t *testing.T, a servertest.API, from, to int) {
	var events []string
	for i := from; i < to; i++ {
		events = append(events, fmt.Sprintf(`{"id":"e%d","event":"order.created","data":{"n":%[1]d}}`, i))
	}
	a.Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")
}

func previewOf(t *testing.T, a servertest.API, webhook, change string) (p client.Preview) {
	t.Helper()
	a.Must(t, 200, "POST", "/api/webhooks/"+webhook+"/preview", change).Into(t, &p)
	return p
}

// wantCounts compares the numbers of a preview.
func wantCounts(t *testing.T, what string, got, want client.Preview) {
	t.Helper()
	got.WebhookID, got.WebhookName, got.Differences = "", "", nil
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

func TestPreviewOfFilterAndSubscriptions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		publishNumbered(t, n.API, 0, 10)
		n.Must(t, 202, "POST", "/api/events", `{"event":"ticket.closed","data":{"n":9}}`)
		n.Must(t, 200, "DELETE", "/api/events/e9/data", "")
		w := n.Subscribe(t, nowhere, `,"filter":"data.n >= 4"`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"events":["order.created"]}`)
		stored := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Raw
		for change, want := range map[string]client.Preview{
			`{"timeout_seconds":5}`:            {Events: 10, Skipped: 1, Same: 9},
			`{"filter":null}`:                  {Events: 10, Skipped: 1, Same: 5, NewlyDelivered: 4},
			`{"filter":"data.n < 6"}`:          {Events: 10, Skipped: 1, Same: 2, NewlyDelivered: 4, NewlyDropped: 3},
			`{"filter":"data.none > 1"}`:       {Events: 10, Skipped: 1, NewlyFailing: 9},
			`{"events":["ticket.closed"]}`:     {Events: 11, Skipped: 1, Same: 4, NewlyDelivered: 1, NewlyDropped: 5},
			`{"events":["*"]}`:                 {Events: 11, Skipped: 1, Same: 9, NewlyDelivered: 1},
			`{"channels":["eu"]}`:              {Events: 10, Skipped: 1, Same: 4, NewlyDropped: 5},
			`{"format":"slack"}`:               {Events: 10, Skipped: 1, Same: 4, Changed: 5},
			`{"url":"http://127.0.0.1:1/new"}`: {Events: 10, Skipped: 1, Same: 4, Changed: 5},
			`{"headers":{"X-A":"b"}}`:          {Events: 10, Skipped: 1, Same: 4, Changed: 5},
		} {
			wantCounts(t, change, previewOf(t, n.API, w.ID, change), want)
		}
		if a := n.Must(t, 400, "POST", "/api/webhooks/"+w.ID+"/preview", `{"filter":"("}`); a.Body.Error.Field != "filter" {
			t.Errorf("a bad filter: %s", a.Raw)
		}
		if now := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Raw; now != stored {
			t.Errorf("the webhook was changed:\n%s\n%s", stored, now)
		}
	})
}

func TestPreviewOfPlugins(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		publishNumbered(t, n.API, 0, 5)
		n.Pushed(t, "probe", "probe")
		w := n.Subscribe(t, nowhere, `,"headers":{"X-Key":"open-sesame"},"plugins":[{"name":"probe","config":{"do":"log"}}]`)
		for use, want := range map[string]client.Preview{
			`"config":{"***":"***"}`:                               {Events: 5, Same: 5},
			`"config":{"do":"return","code":2}`:                    {Events: 5, NewlyDropped: 5},
			`"config":{"do":"trap"}`:                               {Events: 5, NewlyFailing: 5},
			`"config":{"do":"trap"},"on_error":"deliver_original"`: {Events: 5, NewlyFailing: 5},
		} {
			p := previewOf(t, n.API, w.ID, `{"plugins":[{"name":"probe",`+use+`}]}`)
			wantCounts(t, use, p, want)
			if p.Same == 0 && (len(p.Differences) != 3 || p.Differences[0].Before.Request.Headers["X-Key"] != "***" ||
				!strings.HasPrefix(p.Differences[0].After.Reason, "probe@1: ")) {
				t.Errorf("%s: %+v", use, p.Differences)
			}
		}
		var p client.Plugin
		n.Must(t, 200, "GET", "/api/plugins/probe", "").Into(t, &p)
		if p.Stats.Calls > 0 || len(p.Quarantined) > 0 || len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/logs", "").IDs(t)) > 0 {
			t.Errorf("the previews have left traces: %+v", p)
		}
	})
}

func TestPreviewHasOnlyEventsOfTheWebhooksCustomer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, customer := range []string{`"ann"`, `"bob"`, `null`} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","customer":`+customer+`,"data":{}}`)
		}
		w := n.Subscribe(t, nowhere, `,"customer":"ann"`)
		wantCounts(t, "all types", previewOf(t, n.API, w.ID, `{"events":["*"]}`), client.Preview{Events: 1, Same: 1})
		n.Must(t, 400, "POST", "/api/webhooks/"+w.ID+"/preview", `{"customer":"bob"}`)
	})
}

func TestEachNodePreviewsTheNewestEventsOfAllPartitions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 4) // each partition is missing on one node
		c.Node(0).Settled(t, 3)
		for from := 0; from < 1500; from += 500 {
			if from == 1000 { // the earlier events stay in the old partitions
				c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":4}`)
				c.Node(0).Settled(t, 3)
			}
			publishNumbered(t, c.Node(0).API, from, from+500)
			time.Sleep(time.Second)
		}
		w := c.Node(0).Subscribe(t, nowhere, "")
		for i := range 4 {
			p := previewOf(t, c.Node(i).API, w.ID, `{"filter":"data.n >= 600"}`)
			wantCounts(t, fmt.Sprint("node ", i), p, client.Preview{Events: 1000, Same: 900, NewlyDropped: 100})
		}
	})
}

// The upload replaces only the plugin that has its name and no version. The rest of the chain runs as it is.
func TestPreviewOfUpload(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		publishNumbered(t, n.API, 0, 4)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, nowhere, `,"plugins":[{"name":"shape@1"}]`)
		n.Subscribe(t, nowhere, `,"plugins":[{"name":"shape@1","config":{"do":"trap"}},{"name":"shape","config":{"do":"log"}}]`)
		n.Subscribe(t, nowhere, `,"plugins":[{"name":"shape","config":{"do":"return","code":3,"reason":"no luck"}}]`)
		var p client.PluginPreview
		n.Must(t, 200, "POST", "/api/plugins/shape/preview", servertest.Module(t, "probe"), "Content-Type: application/wasm").Into(t, &p)
		if len(p.Webhooks) != 2 || p.Trial.Reason != "no luck" {
			t.Fatalf("%+v", p)
		}
		wantCounts(t, "beside a pinned version", p.Webhooks[0], client.Preview{Events: 4, Same: 4})
		wantCounts(t, "alone", p.Webhooks[1], client.Preview{Events: 4, NewlyFailing: 4})
		if got := p.Webhooks[1].Differences[0].After; got.Outcome != "failed" || got.Reason != "shape: no luck" {
			t.Errorf("%+v", got)
		}
		if got := n.Must(t, 200, "GET", "/api/plugins/shape", "").Object(t)["version"]; got != 1.0 {
			t.Errorf("the newest version is %v", got)
		}
	})
}

func TestPreviewFailsWhatAMailCannotHave(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--smtp-url=smtp://127.0.0.1:1", "--smtp-from=relay@example.com")
		publishNumbered(t, n.API, 0, 1)
		n.Pushed(t, "request_probe", "request_probe")
		w := n.Subscribe(t, "mailto:ops@example.com", "")
		p := previewOf(t, n.API, w.ID, "{"+sendingRaw("<a/>")[1:]+"}")
		wantCounts(t, "a method and a path", p, client.Preview{Events: 1, NewlyFailing: 1})
	})
}

// plugins push prints the response, often to the log of a build.
func TestPreviewMasksSecretsInRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		publishNumbered(t, n.API, 0, 1)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, nowhere+"?token=sesame-of-url",
			`,"headers":{"X-Own":"sesame-of-header"},"plugins":[{"name":"shape","config":{"key":"sesame-of-config"}}]`)
		a := n.Must(t, 200, "POST", "/api/plugins/shape/preview", `export default (e, ctx) => {
			ctx.setHeader('X-Key', 'Key ' + ctx.config.key)
			ctx.setHeader('X-Copy', ctx.header('X-Own'))
			ctx.setPath('/' + ctx.config.key + '?v=2')
			return e
		}`, "Content-Type: text/javascript")
		if strings.Contains(a.Raw, "sesame") || !strings.Contains(a.Raw, `"Key ***"`) || !strings.Contains(a.Raw, "v=2") {
			t.Error(a.Raw)
		}
	})
}
