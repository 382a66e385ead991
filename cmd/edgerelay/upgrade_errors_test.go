//go:build slow

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestUpgrade_ErrorsOfFiltersAndPluginsBecomeFailures(t *testing.T) {
	previousRelease(t) // stops checking responses against the API description of this release

	const release050 = 4 // its place among the older releases; it is the last one that counts these errors as unsent
	old, err := child.StartCluster(t.Context(), olderReleases(t)[release050], t.TempDir(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(old.Stop)

	var arrived atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { arrived.Add(1) }))
	t.Cleanup(receiver.Close)

	api := apiOf(old.Nodes[0])
	api.WaitReady(t)
	api.Pushed(t, "probe", "probe")
	const dropsOnError = `,"plugins":[{"name":"probe","on_error":"drop","config":{"do":"return","code":3}}]`
	webhooks := []string{
		api.Subscribe(t, receiver.URL, `,"filter":"data.absent > 1"`).ID,
		api.Subscribe(t, receiver.URL, dropsOnError).ID,
	}
	wantAttention := func(figures ...string) {
		servertest.Eventually(t, fmt.Sprint(figures), func() bool {
			stats := string(api.Must(t, 200, "GET", "/api/stats", "").Raw)
			return strings.Contains(stats, strings.Join(figures, ","))
		})
	}

	api.PublishOrder(t)
	wantAttention(`"unsent_events":2`, `"failed_deliveries":0`)
	for _, id := range webhooks {
		api.Must(t, 200, "DELETE", "/api/webhooks/"+id+"/unsent", "")
	}
	api.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(700, func(int) string { return "" }))
	wantAttention(`"unsent_events":1400`, `"failed_deliveries":0`)
	old.Nodes[0].Stop()

	old.Program = ""
	if err := old.Start(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	api = apiOf(old.Nodes[0])
	api.WaitReady(t)
	wantAttention(`"unsent_events":0`, `"failed_deliveries":1400`)

	for _, id := range webhooks {
		api.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"filter":null,"plugins":[]}`, servertest.Confirmed)
		command(t, old.Nodes[0].URL, "webhooks", "resend", id, "--missing", "--since", "1h", "--wait", "--yes")
	}
	wantAttention(`"unsent_events":0`, `"failed_deliveries":0`)
	if arrived.Load() != 1400 {
		t.Errorf("%d events have arrived, want all but the dismissed ones", arrived.Load())
	}
}
