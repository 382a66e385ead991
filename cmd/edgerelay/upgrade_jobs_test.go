//go:build slow

package main

import (
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Jobs of the previous release stop at a paused webhook, half done, and send the rest after the upgrade.
func TestUpgrade_StoredJobsFinish(t *testing.T) {
	const events = 60
	r := startTrioOf(t, previousRelease(t))
	api := apiOf(r.at(0))

	var repaired atomic.Bool
	var arrived sync.Map
	rc := servertest.Receive(t, func(request *http.Request) int {
		if !repaired.Load() {
			return 422
		}
		arrived.Store(request.URL.Path+request.Header.Get("webhook-id"), true)
		return 200
	})
	count := func() (n int) {
		for range arrived.Range {
			n++
		}
		return n
	}

	requests := map[string]string{
		"resend": `{"since":1,"missing":true,"per_second":6}`,
		"replay": `{"all":true,"per_second":6}`,
	}
	paths := map[string]string{}
	for route := range requests {
		paths[route] = "/api/webhooks/" + api.Subscribe(t, rc.URL+"/"+route, `,"ordered":true,"max_retries":1`).ID
	}

	keys := func(i int) string { return fmt.Sprintf(`,"ordering_key":"order-%d"`, i%20) }
	api.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(events, keys))
	servertest.Eventually(t, "the failures", func() bool {
		return len(api.Must(t, 200, "GET", "/api/failures?limit=200", "").IDs(t)) == 2*events
	})

	repaired.Store(true)
	var jobs []string
	for route, request := range requests {
		jobs = append(jobs, api.Must(t, 200, "POST", paths[route]+"/"+route, request).Object(t)["job_id"].(string))
		api.Must(t, 200, "PATCH", paths[route], `{"paused":true}`)
	}

	for i := range 3 {
		r.at(i).Stop()
		r.Program = ""
		r.again(i)
	}
	if n := count(); n == 0 || n >= events {
		t.Fatalf("%d events have arrived before the end of the upgrade", n)
	}

	api = apiOf(r.at(0))
	for _, path := range paths {
		api.Must(t, 200, "PATCH", path, `{"paused":false}`)
	}
	for _, id := range jobs {
		servertest.Eventually(t, "the end of the job", func() bool {
			job := api.Must(t, 200, "GET", "/api/jobs/"+id, "").Object(t)
			return job["status"] == "finished" && job["done"] == float64(events)
		})
	}
	servertest.Eventually(t, "all events", func() bool { return count() == 2*events })
	command(t, r.at(0).URL, "cluster", "verify").Want(t, 0)
}
