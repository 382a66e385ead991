package main

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// replayed corrects a webhook's plugin chain and replays its dead letter twice: first with the chain from when the event
// was accepted, which fails again, then with the current chain.
func replayed(t *testing.T, n *child.Process, rc *testReceiver, w made) {
	path := "/api/webhooks/" + w.ID
	var letters []struct{ ID string }
	eventually(t, "the dead letter", func() bool {
		must(t, n, 200, "GET", path+"/replay", "").into(t, &letters)
		return len(letters) == 1
	})
	must(t, n, 200, "PATCH", path, `{"plugins":[{"name":"set"}],"max_retries":2}`)
	before := len(rc.wait(t, 0))
	must(t, n, 200, "POST", path+"/replay", `{"failure_id":"`+letters[0].ID+`","as_accepted":true}`)
	eventually(t, "its second death", func() bool {
		a := must(t, n, 200, "GET", path+"/logs?event_id=e", "")
		return strings.Count(a.raw, `"reason":"no luck"`) == 3 && strings.Contains(must(t, n, 200, "GET", path+"/replay", "").raw, `"status":"dead"`)
	})
	must(t, n, 200, "POST", path+"/replay", `{"failure_id":"`+letters[0].ID+`"}`)
	if got := rc.wait(t, before+1)[before]; got.header.Get("X-Webhook-Id") != w.ID || !strings.Contains(string(got.body), `"status":"reviewed"`) {
		t.Errorf("replayed %s", got.body)
	}
}

// A plugin that keeps failing is quarantined for its webhook, visibly, until it is released.
func TestPluginQuarantine(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	pushed(t, n, "probe", "probe")
	w := subscribe(t, n, rc.URL, `,"plugins":[{"name":"probe","config":{"do":"trap"},"on_error":"deliver_original"}]`)
	path := "/api/webhooks/" + w.ID
	for range 8 {
		must(t, n, 202, "POST", "/api/events", order)
	}
	eventually(t, "the quarantine", func() bool {
		return strings.Contains(must(t, n, 200, "GET", path, "").raw, `"quarantined":[{"plugin":"probe@1","reason":"`)
	})
	held := must(t, n, 200, "GET", path, "").object(t)
	if held["status"] == "active" || !strings.Contains(held["status_reason"].(string), "probe@1") {
		t.Errorf("status %v: %v", held["status"], held["status_reason"])
	}
	if p := must(t, n, 200, "GET", pluginsPath+"/probe@1", "").raw; !strings.Contains(p, `"quarantined":[{"webhook_id":"`+w.ID+`"`) {
		t.Errorf("the plugin: %s", p)
	}
	if a := must(t, n, 200, "PUT", path, string(must(t, n, 200, "GET", path, "").body.Data)); !strings.Contains(a.raw, `"quarantined":[{`) {
		t.Errorf("PUT of a GET releases: %s", a.raw)
	}
	must(t, n, 404, "POST", path+"/plugins/probe@2/release", "")
	must(t, n, 404, "POST", path+"/plugins/other/release", "")
	if a := must(t, n, 200, "POST", path+"/plugins/probe@1/release", ""); !strings.Contains(a.raw, `"quarantined":[]`) {
		t.Errorf("released: %s", a.raw)
	}
	eventually(t, "it to break again", func() bool {
		return !strings.Contains(must(t, n, 200, "GET", path, "").raw, `"quarantined":[]`) || len(rc.wait(t, 0)) == 8
	})
	must(t, n, 200, "PATCH", path, `{"plugins":[]}`)
	rc.wait(t, 8)
}

// Deliveries that wait in quarantine use the corrected version of their plugin.
func TestCorrectedPluginHelpsWaitingDeliveries(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir())
	rc := receive(t, ok)
	pushed(t, n, "fix", "probe")
	w := subscribe(t, n, rc.URL, `,"retry":{"initial_delay_ms":1000},"plugins":[{"name":"fix","config":{"do":"trap"}}]`)
	path := "/api/webhooks/" + w.ID
	for range 8 {
		must(t, n, 202, "POST", "/api/events", order)
	}
	eventually(t, "the quarantine", func() bool {
		return strings.Contains(must(t, n, 200, "GET", path, "").raw, `"quarantined":[{"plugin":"fix@1"`)
	})
	pushed(t, n, "fix", "echo")
	rc.wait(t, 8)
	eventually(t, "eight successes with the new version", func() bool {
		return strings.Count(must(t, n, 200, "GET", path+"/logs?status=succeeded", "").raw, `"name":"fix","version":2`) == 8
	})
}
