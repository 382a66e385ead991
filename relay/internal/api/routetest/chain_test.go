package routetest_test

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// A plugin chain's output is determined when the event is accepted. Every attempt and every replay as accepted sends
// the same bytes, even after kill -9, a new plugin version and a new configuration, unless the plugin asks for the
// time or for random numbers.
func TestSameBytesAlways(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		n.Pushed(t, "shape", "probe")
		w := n.Subscribe(t, rc.URL, `,"auto_replay":false,"max_retries":3,"retry":{"initial_delay_ms":200},"plugins":[{"name":"shape","config":{"do":"keep"}}]`)
		path := "/api/webhooks/" + w.ID
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new"},"id":"e"}`)
		rc.Wait(t, 1)
		n.Kill()
		n = n.Restart()
		dead := func() (letters []struct{ ID, Status string }) {
			servertest.Eventually(t, "its death", func() bool {
				n.Must(t, 200, "GET", path+"/replay", "").Into(t, &letters)
				return len(letters) == 1 && letters[0].Status == "dead"
			})
			return letters
		}
		letter := dead()[0].ID
		n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"shape","config":{"do":"output","text":"1"}}]}`)
		n.Pushed(t, "shape", "set_field")
		accepted := len(rc.Wait(t, 3)) + 3 // a kill may have caused a duplicate
		n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+letter+`","as_accepted":true}`)
		rc.Wait(t, accepted)
		dead()
		n.Must(t, 200, "POST", path+"/replay", `{"failure_id":"`+letter+`"}`)
		got := rc.Wait(t, accepted+3)
		secret, err := webhook.ParseSecret(w.Secret)
		if err != nil {
			t.Fatal(err)
		}
		for i, d := range got {
			want := got[0].Body
			if i >= accepted {
				want = []byte(`"status":"reviewed"`)
			}
			if v := (webhook.Verifier{Secrets: []*webhook.Secret{secret}}); v.Verify(d.Header, d.Body) != nil || !bytes.Contains(d.Body, want) {
				t.Errorf("request %d: %s", i+1, d.Body)
			}
		}
		if !bytes.Contains(got[0].Body, []byte(`{"memory":`)) || len(slices.CompactFunc(got, func(a, b servertest.Delivery) bool { return bytes.Equal(a.Body, b.Body) })) != 2 {
			t.Errorf("the first was %s", got[0].Body)
		}
	})
}

// A store's read key sees only the metrics of its own plugins.
func TestPluginMetrics(t *testing.T) {
	servertest.OnOneNode(t, servertest.MetricsPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		var root, blue servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, root.Header())
		n.Must(t, 201, "POST", "/api/keys", `{"name":"k","role":"read","tenant":"blue"}`, root.Header()).Into(t, &blue)
		n.Pushed(t, "ours", "echo", root.Header())
		n.Pushed(t, "theirs", "echo", root.Header(), "Edgerelay-Tenant: blue")
		rc := servertest.Receive(t, servertest.OK)
		for plugin, headers := range map[string][]string{"ours": {root.Header()}, "theirs": {root.Header(), "Edgerelay-Tenant: blue"}} {
			n.Must(t, 200, "POST", "/api/plugins/"+plugin+"/test", "", headers...) // a dry run is not counted
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"w","url":"`+rc.URL+`","events":["*"],"plugins":[{"name":"`+plugin+`"}]}`, headers...)
			n.Must(t, 202, "POST", "/api/events", servertest.Order, headers...)
		}
		rc.Wait(t, 2)
		for key, want := range map[servertest.Key][2]bool{root: {true, true}, blue: {false, true}} {
			req, err := http.NewRequest("GET", n.URL+"/metrics", nil)
			if err != nil {
				t.Fatal(err)
			}
			name, value, _ := strings.Cut(key.Header(), ": ")
			req.Header.Set(name, value)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil {
				t.Fatal(err)
			}
			for i, series := range []string{`edgerelay_plugin_call_seconds_count{plugin="ours",store="default",version="1"} 1`, `edgerelay_plugin_call_seconds_count{plugin="theirs",store="blue",version="1"} 1`} {
				if strings.Contains(string(text), series+"\n") != want[i] {
					t.Errorf("key %s sees %s: %t", key.ID, series, !want[i])
				}
			}
		}
	})
}
