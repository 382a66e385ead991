package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// replayed corrects a webhook's plugin chain and replays its dead letter twice: first with the chain from when the event
// was accepted, which fails again, then with the current chain.
func replayed(t *testing.T, n *servertest.Node, rc *servertest.Receiver, w servertest.Created) {
	path := "/api/webhooks/" + w.ID
	var letters []struct{ ID string }
	servertest.Eventually(t, "the dead letter", func() bool {
		n.Must(t, 200, "GET", path+"/replay", "").Into(t, &letters)
		return len(letters) == 1
	})
	n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"set"}],"max_retries":2}`, servertest.Confirmed)
	before := len(rc.Wait(t, 0))
	n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+letters[0].ID+`","as_accepted":true}`)
	servertest.Eventually(t, "its second death", func() bool {
		a := n.Must(t, 200, "GET", path+"/logs?event_id=e", "")
		return strings.Count(a.Raw, `"reason":"no luck"`) == 3 && strings.Contains(n.Must(t, 200, "GET", path+"/replay", "").Raw, `"status":"dead"`)
	})
	n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+letters[0].ID+`"}`)
	if got := rc.Wait(t, before+1)[before]; got.Header.Get("X-Webhook-Id") != w.ID || !strings.Contains(string(got.Body), `"status":"reviewed"`) {
		t.Errorf("replayed %s", got.Body)
	}
}

// A plugin that keeps failing is quarantined for its webhook, visibly, until it is released.
func TestPluginQuarantine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Pushed(t, "probe", "probe")
		w := n.Subscribe(t, rc.URL, `,"plugins":[{"name":"probe","config":{"do":"trap"},"on_error":"deliver_original"}]`)
		path := "/api/webhooks/" + w.ID
		for range 8 {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		servertest.Eventually(t, "the quarantine", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[{"plugin":"probe@1","reason":"`)
		})
		held := n.Must(t, 200, "GET", path, "").Object(t)
		if held["status"] == "active" || !strings.Contains(held["status_reason"].(string), "probe@1") {
			t.Errorf("status %v: %v", held["status"], held["status_reason"])
		}
		if p := n.Must(t, 200, "GET", "/api/plugins/probe@1", "").Raw; !strings.Contains(p, `"quarantined":[{"webhook_id":"`+w.ID+`"`) {
			t.Errorf("the plugin: %s", p)
		}
		if a := n.Must(t, 200, "PUT", path, string(n.Must(t, 200, "GET", path, "").Body.Data)); !strings.Contains(a.Raw, `"quarantined":[{`) {
			t.Errorf("PUT of a GET releases: %s", a.Raw)
		}
		n.Must(t, 404, "POST", path+"/plugins/probe@2/release", "")
		n.Must(t, 404, "POST", path+"/plugins/other/release", "")
		if a := n.Must(t, 200, "POST", path+"/plugins/probe@1/release", ""); !strings.Contains(a.Raw, `"quarantined":[]`) {
			t.Errorf("released: %s", a.Raw)
		}
		servertest.Eventually(t, "it to break again", func() bool {
			return !strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[]`) || len(rc.Wait(t, 0)) == 8
		})
		n.Must(t, 200, "PATCH", path, `{"plugins":[]}`, servertest.Confirmed)
		rc.Wait(t, 8)
	})
}

// Deliveries that wait in quarantine use the corrected version of their plugin.
func TestCorrectedPluginHelpsWaitingDeliveries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		n.Pushed(t, "fix", "probe")
		w := n.Subscribe(t, rc.URL, `,"retry":{"initial_delay_ms":1000},"plugins":[{"name":"fix","config":{"do":"trap"}}]`)
		path := "/api/webhooks/" + w.ID
		for range 8 {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		servertest.Eventually(t, "the quarantine", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[{"plugin":"fix@1"`)
		})
		n.Pushed(t, "fix", "echo")
		rc.Wait(t, 8)
		servertest.Eventually(t, "eight successes with the new version", func() bool {
			return strings.Count(n.Must(t, 200, "GET", path+"/logs?status=succeeded", "").Raw, `"name":"fix","version":2`) == 8
		})
	})
}

// Events that crash a plugin fail alone, although no good event comes between their retries, replays and resends.
func TestBadEventsQuarantineNothing(t *testing.T) {
	const script = `export default function f(event) { if (event.data.bad) f(event); return event }`
	for name, c := range map[string]struct {
		bad      int
		settings string
	}{
		"one":     {1, ""},
		"several": {6, ""},
		"ordered": {6, `,"ordered":true`},
		"batches": {6, `,"batch":{"max_wait_ms":10}`},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				rc := servertest.Receive(t, servertest.OK)
				n.Must(t, 201, "POST", "/api/plugins?name=picky", script, "Content-Type: text/javascript")
				w := n.Subscribe(t, rc.URL, `,"max_retries":6,"plugins":[{"name":"picky"}]`+c.settings)
				path := "/api/webhooks/" + w.ID

				publish := func(id string, bad bool) {
					const event = `{"event":"order.created","id":%q,"ordering_key":%[1]q,"data":{"bad":%t}}`
					n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, id, bad))
				}
				awaitFailures := func() {
					t.Helper()
					servertest.Eventually(t, "the failures", func() bool {
						if got := n.Must(t, 200, "GET", path, "").Raw; !strings.Contains(got, `"quarantined":[]`) {
							t.Fatalf("in quarantine: %s", got)
						}
						return strings.Count(n.Must(t, 200, "GET", path+"/replay", "").Raw, `"status":"dead"`) == c.bad
					})
				}

				for i := range c.bad {
					publish(fmt.Sprint("bad", i), true)
					publish(fmt.Sprint("good", i), false)
					rc.Wait(t, i+1)
				}
				awaitFailures()

				for _, id := range n.Must(t, 200, "GET", path+"/replay", "").IDs(t) {
					n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+id+`"}`)
				}
				awaitFailures()

				for i := range c.bad {
					n.Must(t, 200, "POST", path+"/resend", fmt.Sprintf(`{"event_id":"bad%d"}`, i))
				}
				awaitFailures()

				publish("last", false)
				rc.Wait(t, c.bad+1)

				for i := range 5 {
					publish(fmt.Sprint("worse", i), true)
				}
				servertest.Eventually(t, "the quarantine after five new events", func() bool {
					return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[{`)
				})
			})
		})
	}
}
