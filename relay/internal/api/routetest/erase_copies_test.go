package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	personal     = "qxzjvkwyfbmh@example.com"
	personalData = `{"id":"e1","event":"order.created","data":{"email":"` + personal + `"}}`
	quotesData   = "export default e => { if (e.data.email) throw Error('unknown address ' + e.data.email) }"
)

func TestSystemEventsKeepNoErasedData(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		n, alerts := servertest.StartOnDisk(t, dir), servertest.Receive(t, servertest.OK)
		pushScript(t, n, "check", quotesData)
		n.Subscribe(t, alerts.URL, `,"plugins":[{"name":"check"}],"max_retries":1`)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"alerts","url":"`+alerts.URL+`","events":["delivery.dead"]}`)
		n.Must(t, 202, "POST", "/api/events", personalData)
		if body := string(alerts.Wait(t, 1)[0].Body); !strings.Contains(body, `"last_error":"plugin: check@1"`) {
			t.Error(body)
		}
		if len(grep(dir, personal)) == 0 {
			t.Fatal("the data is in no file before it is erased")
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if found := grep(dir, personal); len(found) > 0 {
			t.Errorf("the data is in %v", found)
		}
	})
}

func TestResponsesOfDryRunsAreNotStored(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "same", "export default e => e")
		w := n.Subscribe(t, "https://a.example/", `,"paused":true`)
		n.Must(t, 202, "POST", "/api/events", personalData)
		shows := func(path string) bool {
			return strings.Contains(n.Ask(t, "POST", path, `{"event_id":"e1"}`, "Idempotency-Key: "+path).Raw, personal)
		}
		paths := []string{"/api/plugins/same/test", "/api/webhooks/" + w.ID + "/filter/test"}
		if !shows(paths[0]) || !shows(paths[1]) {
			t.Fatal("a dry run doesn't show the data")
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if shows(paths[0]) || shows(paths[1]) {
			t.Error("a repeated dry run shows the erased data")
		}
	})
}

func TestErasedEventIsNotFoundByItsOrderingKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, id := range []string{"e1", "e2"} {
			n.Must(t, 202, "POST", "/api/events", `{"id":"`+id+`","event":"order.created","data":{},"ordering_key":"john"}`)
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if ids := n.Must(t, 200, "GET", "/api/events?text=john", "").IDs(t); len(ids) != 1 || ids[0] != "e2" {
			t.Errorf("found %v", ids)
		}
	})
}

func TestDataOfADeletedTenantCanBeErased(t *testing.T) {
	for name, reused := range map[string]bool{"name is free": false, "name is in use again": true} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				dir := t.TempDir()
				n := servertest.StartOnDisk(t, dir)
				n.Must(t, 201, "POST", "/api/tenants", `{"name":"shop"}`)
				n.Must(t, 202, "POST", "/api/events?tenant=shop", personalData)
				n.Must(t, 200, "DELETE", "/api/tenants/shop", "")
				var root, manager servertest.Key
				n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
				if reused {
					n.Must(t, 201, "POST", "/api/tenants", `{"name":"shop"}`, root.Header())
					n.Must(t, 201, "POST", "/api/keys?tenant=shop", `{"name":"new","role":"manage"}`, root.Header()).Into(t, &manager)
					n.Must(t, 404, "DELETE", "/api/events/e1/data", "", manager.Header())
				}
				if len(grep(dir, personal)) == 0 {
					t.Fatal("the data is in no file before it is erased")
				}
				n.Must(t, 404, "GET", "/api/events/e1?tenant=shop", "", root.Header())
				n.Must(t, 404, "DELETE", "/api/events/e2/data?tenant=shop", "", root.Header())
				n.Must(t, 200, "DELETE", "/api/events/e1/data?tenant=shop", "", root.Header())
				if found := grep(dir, personal); len(found) > 0 {
					t.Errorf("the data is in %v", found)
				}
			})
		})
	}
}

func TestResumedStreamHasNoErasedData(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		live := n.OpenStream(t, "")
		n.PublishOrder(t)
		first, _ := live.Next()
		n.Must(t, 202, "POST", "/api/events", personalData)
		live.Next()
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		m, _ := n.OpenStream(t, "", "Last-Event-ID: "+first.ID).Next()
		if shown := fmt.Sprintf("%+v", m); strings.Contains(shown, personal) || !strings.Contains(shown, "e1") {
			t.Error(shown)
		}
	})
}

func TestReplayJobsKeepNoErasedData(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		n := servertest.StartOnDisk(t, dir)
		pushScript(t, n, "check", quotesData)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"plugins":[{"name":"check"}],"max_retries":1`).ID
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"email":"another"}}`)
		n.Must(t, 202, "POST", "/api/events", personalData)
		var failures []struct {
			Error string `json:"last_error"`
		}
		servertest.Eventually(t, "both failures", func() bool {
			n.Must(t, 200, "GET", path+"/replay", "").Into(t, &failures)
			return len(failures) == 2
		})
		for _, f := range failures {
			body := fmt.Sprintf(`{"all":true,"error":%q}`, f.Error)
			if job := n.Must(t, 200, "POST", path+"/replay", body); job.Object(t)["replayed"] != 1.0 {
				t.Errorf("%s: %s", body, job.Raw)
			}
		}
		if len(grep(dir, personal)) == 0 {
			t.Fatal("the data is in no file before it is erased")
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if found := grep(dir, personal); len(found) > 0 {
			t.Errorf("the data is in %v", found)
		}
	})
}
