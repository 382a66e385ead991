//go:build slow

package main

import (
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// webhookShows reports whether a node's JSON of a webhook contains all of some texts.
func webhookShows(t *testing.T, n *child.Process, id string, texts ...string) bool {
	shown := apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+id, "").Raw
	for _, text := range texts {
		if !strings.Contains(shown, text) {
			return false
		}
	}
	return true
}

// Stored webhooks get the new defaults when the last node is upgraded, and when an older backup is restored.
func TestUpgrade_StoredWebhooksGetTheNewDefaults(t *testing.T) {
	r := startTrioOf(t, previousRelease(t))
	if formatOf(t, r.at(0)) >= 12 {
		t.Skip("the previous release has these defaults")
	}

	const url = "http://127.0.0.1:1/"
	api := apiOf(r.at(0))
	plain := api.Subscribe(t, url, "").ID
	latest := api.Subscribe(t, url, `,"ordered":true,"retry":{"preset":"1d"},"latest_only":{"events":["order.*"]}`).ID
	wantNewDefaults := func(n *child.Process) {
		servertest.Eventually(t, "the new defaults", func() bool {
			return webhookShows(t, n, plain, `"auto_replay":true`, `"ordered":false`) &&
				webhookShows(t, n, latest, `"auto_replay":false`, `"by":"created_at"`)
		})
	}

	file := filepath.Join(t.TempDir(), "shop.backup")
	command(t, r.at(0).URL, "cluster", "backup", "--out", file).Want(t, 0)

	for i := range 3 {
		if !webhookShows(t, r.at(0), plain, `"auto_replay":false`) {
			t.Fatal("a webhook has changed beside a node of the previous release")
		}
		r.at(i).Stop()
		r.Program = ""
		r.again(i)
	}
	for i := range 3 {
		wantNewDefaults(r.at(i))
	}
	command(t, r.at(0).URL, "cluster", "verify").Want(t, 0)

	dir := t.TempDir()
	key := filepath.Join(r.Dir, child.NodeName(0), "secret.key")
	command(t, r.at(0).URL, "cluster", "restore", file, "--data-dir", dir, "--secret-key", key).Want(t, 0)
	wantNewDefaults(startNode(t, dir, "--cluster-addr", "127.0.0.1:0"))
}

// A webhook that a node of 0.6.0 switches off is inactive for an upgraded node, which can switch it on again.
func TestUpgrade_WebhookThatAnOlderNodeSwitchedOffCanBeSwitchedOn(t *testing.T) {
	r := startTrioOf(t, previousRelease(t))
	if formatOf(t, r.at(0)) >= 12 {
		t.Skip("the previous release switches no webhook off")
	}

	var repaired, arrived atomic.Bool
	rc := servertest.Receive(t, func(*http.Request) int {
		if !repaired.Load() {
			return 410
		}
		arrived.Store(true)
		return 200
	})
	id := apiOf(r.at(1)).Subscribe(t, rc.URL, "").ID
	alerts := apiOf(r.at(1)).Must(t, 201, "POST", "/api/webhooks",
		`{"name":"alerts","url":"http://127.0.0.1:1/","events":["webhook.disabled"],"paused":true}`).Object(t)["id"].(string)
	apiOf(r.at(1)).PublishOrder(t)
	servertest.Eventually(t, "the webhook to be off", func() bool {
		return webhookShows(t, r.at(1), id, `"status":"disabled"`)
	})

	r.at(0).Stop()
	r.Program = ""
	r.again(0)
	if !webhookShows(t, r.at(0), id, `"is_active":false`, `"status":"disabled"`) {
		t.Error("the webhook is not inactive on the upgraded node")
	}
	if !webhookShows(t, r.at(0), alerts, "webhook.disabled") {
		t.Error("the subscriber of webhook.disabled has changed")
	}

	apiOf(r.at(0)).Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"description":"changed"}`)
	if !webhookShows(t, r.at(1), id, `"status":"disabled"`) {
		t.Error("another change has switched the webhook on")
	}

	repaired.Store(true)
	apiOf(r.at(0)).Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"is_active":true}`)
	if !webhookShows(t, r.at(1), id, `"is_active":true`) {
		t.Error("the webhook is still off on a node of the previous release")
	}
	apiOf(r.at(1)).PublishOrder(t)
	servertest.Eventually(t, "a delivery", arrived.Load)
	command(t, r.at(0).URL, "cluster", "verify").Want(t, 0)
}
