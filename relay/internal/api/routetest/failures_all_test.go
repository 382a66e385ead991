package routetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// replayOfAll is the response to a replay for all webhooks.
type replayOfAll struct {
	Count   int
	Job     jobView
	LeftOut []struct {
		Reason     string
		Deliveries int
		Webhooks   []struct{ ID string }
	} `json:"left_out"`
}

func replayAll(t testing.TB, n *servertest.Node, body string, headers ...string) (r replayOfAll) {
	t.Helper()
	n.Must(t, 200, "POST", "/api/failures/replay", body, headers...).Into(t, &r)
	return r
}

// failEverywhere creates webhooks for a receiver, and waits until some events have failed at each of them.
func failEverywhere(t testing.TB, n *servertest.Node, url string, webhooks, events int) (all []servertest.Created) {
	t.Helper()
	for range webhooks {
		all = append(all, n.Subscribe(t, url, `,"auto_replay":false,"max_retries":1`))
	}
	n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(events, nothing))
	servertest.Eventually(t, "the failures", func() bool {
		return replayAll(t, n, `{"all":true,"dry_run":true}`).Count == webhooks*events
	})
	return all
}

// finalResults waits until a job has ended and none of its deliveries waits.
func finalResults(t testing.TB, n *servertest.Node, id string) relay.JobResults {
	t.Helper()
	var j jobView
	servertest.Eventually(t, "the job's results", func() bool {
		j = viewJob(t, n, id)
		return j.Status != "running" && j.Results.Waiting == 0
	})
	return *j.Results
}

func TestFailuresOfAllWebhooksAreListedOnceAndGrouped(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t) // keeps the first partition
		n.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":3}`)
		servertest.Eventually(t, "the new partitions to open", func() bool {
			all := cluster(t, n, "GET", "", "").Partitions
			return len(all) == 4 && all[1].State == "open" && all[2].State == "open" && all[3].State == "open"
		})
		var want []string
		for _, w := range failEverywhere(t, n, servertest.Respond(t, 500, ""), 4, 15) {
			want = append(want, walk(t, &n, "/api/webhooks/"+w.ID+"/replay?limit=200", func() {})...)
		}
		slices.Sort(want)
		for _, limit := range []int{1, 7, 200} {
			got := walk(t, &n, fmt.Sprint("/api/failures?response_code=500&limit=", limit), func() {})
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("pages of %d have %d failures, want each of %d once", limit, len(got), len(want))
			}
		}
		const counts = `"count":60,"will_resend_count":0,"webhook_count":4`
		if raw := n.Must(t, 200, "GET", "/api/failures/causes", "").Raw; !strings.Contains(raw, counts) {
			t.Errorf("causes: %s", raw)
		}
		for body, field := range map[string]string{`{}`: "since", `{"failure_id":"` + want[0] + `"}`: "failure_id"} {
			if a := n.Must(t, 400, "POST", "/api/failures/replay", body); a.Body.Error.Field != field {
				t.Errorf("%s: %s", body, a.Raw)
			}
		}
		if got := finalResults(t, n, replayAll(t, n, `{"all":true}`).Job.ID); got != (relay.JobResults{Failed: 60}) {
			t.Errorf("a replay in all partitions: %+v", got)
		}
	})
}

func TestFailuresOfAllWebhooksAreThoseOfOneTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		create := `{"name":"n","url":"` + servertest.Respond(t, 500, "") + `","events":["*"],"max_retries":1}`
		for _, key := range []string{mine, theirs, mine} {
			n.Must(t, 201, "POST", "/api/webhooks", create, key)
		}
		count := func(path, key string) int { return len(n.Must(t, 200, "GET", path, "", key).IDs(t)) }
		for _, key := range []string{mine, theirs} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`, key)
		}
		servertest.Eventually(t, "the failures", func() bool { return count("/api/failures", mine) == 2 && count("/api/failures", theirs) == 1 })
		job := replayAll(t, n, `{"all":true}`, mine).Job
		if *job.Count != 2 || count("/api/jobs", mine) != 1 || count("/api/jobs", theirs) != 0 {
			t.Errorf("the job covers %d deliveries, or another tenant sees it", *job.Count)
		}
		n.Must(t, 404, "GET", "/api/jobs/"+job.ID, "", theirs)
	})
}

func TestReplayForAllWebhooksSaysWhatItLeavesOut(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := failEverywhere(t, n, rc.URL, 4, 20)
		sendAgain(t, n, w[0], "replay", `{"all":true,"per_second":1}`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w[1].ID, `{"paused":true}`)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w[2].ID, `{"is_active":false}`)
		r := replayAll(t, n, `{"all":true}`, "Idempotency-Key: k")
		for i, reason := range []string{"job_running", "paused", "switched_off"} {
			if len(r.LeftOut) != 3 || r.LeftOut[i].Reason != reason || r.LeftOut[i].Webhooks[0].ID != w[i].ID || i > 0 && r.LeftOut[i].Deliveries != 20 {
				t.Fatalf("left out: %+v", r.LeftOut)
			}
		}
		if got := finalResults(t, n, r.Job.ID); got != (relay.JobResults{Failed: 20}) {
			t.Errorf("results: %+v", got)
		}
		if again := replayAll(t, n, `{"all":true}`, "Idempotency-Key: k"); again.Job.ID != r.Job.ID {
			t.Error("the same key started another job")
		}
	})
}

// The receiver keeps failing, so a job that lost its place would find the same deliveries again.
func TestReplayForAllWebhooksContinuesAfterARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		failEverywhere(t, n, servertest.Respond(t, 400, ""), 5, 8)
		id := replayAll(t, n, `{"all":true,"per_second":8}`).Job.ID
		servertest.Eventually(t, "a part of the job", func() bool { return viewJob(t, n, id).Done >= 15 })
		n.Kill()
		n = n.Restart()
		if got := finalResults(t, n, id); got != (relay.JobResults{Failed: 40}) || viewJob(t, n, id).Done != 40 {
			t.Errorf("results: %+v of %+v", got, viewJob(t, n, id))
		}
	})
}

func TestCustomerWithABacklogDelaysNoReplayOfOthers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rejecting := servertest.Start(t, "--max-backlog", "1000"), servertest.Respond(t, 400, "")
		var webhooks []servertest.Created
		for _, customer := range []string{"full", "other"} {
			webhooks = append(webhooks, n.Subscribe(t, rejecting, `,"max_retries":1,"customer":"`+customer+`"`))
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"ordering_key":"k","customer":"`+customer+`"}`)
		}
		servertest.Eventually(t, "the failures", func() bool { return replayAll(t, n, `{"all":true,"dry_run":true}`).Count == 2 })
		n.Must(t, 200, "PATCH", "/api/webhooks/"+webhooks[0].ID, `{"events":["customer.*"]}`)
		paused := n.Subscribe(t, rejecting, `,"customer":"full","paused":true`)
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(300, func(int) string { return `,"ordering_key":"k","customer":"full"` }))

		id := replayAll(t, n, `{"all":true}`).Job.ID
		servertest.Eventually(t, "the other customer's replay", func() bool { return viewJob(t, n, id).Done == 1 })
		if j := viewJob(t, n, id); j.Status != "running" {
			t.Errorf("the job does not wait for the full share: %+v", j)
		}
		n.Must(t, 200, "DELETE", "/api/webhooks/"+paused.ID, "")
		if got := finalResults(t, n, id); got != (relay.JobResults{Failed: 2}) {
			t.Errorf("results: %+v", got)
		}
	})
}

func TestJobsKeepTheirOwnResults(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		w := failEverywhere(t, n, rc.URL, 2, 10)
		cancelled := replayAll(t, n, `{"all":true,"per_second":2}`).Job.ID
		n.Must(t, 200, "DELETE", "/api/jobs/"+cancelled, "")
		failed := finalResults(t, n, cancelled)
		if failed.Failed == 0 || failed.Failed == 20 || failed.Total() != failed.Failed {
			t.Fatalf("the cancelled job: %+v", failed)
		}

		rc.Repaired.Store(true)
		path := "/api/webhooks/" + w[0].ID
		n.Must(t, 200, "PATCH", path, `{"paused":true}`)
		var resend replayOfAll
		n.Must(t, 200, "POST", path+"/resend", `{"since":0,"missing":true}`).Into(t, &resend)
		servertest.Eventually(t, "waiting deliveries", func() bool { return viewJob(t, n, resend.Job.ID).Results.Waiting == 10 })
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		if got := finalResults(t, n, resend.Job.ID); got != (relay.JobResults{Succeeded: 10}) {
			t.Errorf("the resend: %+v", got)
		}
		if got := finalResults(t, n, cancelled); got != failed {
			t.Errorf("the resend changed the results of the replay to %+v", got)
		}
	})
}

func TestCustomersSeeNoDataThatAPluginRemoves(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "redact", "export default e => { delete e.data.margin; return e }")
		const settings = `,"customer":"green","plugins":[{"name":"redact"}],"max_retries":1`
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 500, ""), settings).ID
		admin, customer := signIn(t, n)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"margin":7},"customer":"green"}`, admin)
		shows := func(of, key string) bool {
			return strings.Contains(n.Must(t, 200, "GET", path+of, "", key).Raw, "margin")
		}
		servertest.Eventually(t, "the failure", func() bool { return shows("/replay", admin) })
		if shows("/replay", customer) || shows("/logs", customer) {
			t.Error("the customer sees the removed field")
		}
		found := func(key string) int { return len(n.Must(t, 200, "GET", path+"/logs?text=margin", "", key).IDs(t)) }
		if found(admin) != 1 || found(customer) != 0 {
			t.Errorf("a search for the field finds %d attempts, and %d for the customer", found(admin), found(customer))
		}
		n.Must(t, 200, "PATCH", path, `{"plugins":[]}`, admin, servertest.Confirmed)
		if shows("/replay", customer) || found(customer) != 0 {
			t.Error("the customer sees the field of an old event once the plugin is gone")
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"margin":8},"customer":"green"}`, admin)
		servertest.Eventually(t, "the search to find an event that was sent unchanged", func() bool { return found(customer) == 1 })
	})
}

func TestCustomersCannotReplayWithoutANewPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		pushScript(t, n, "redact", "export default e => { delete e.data.margin; return e }")
		rc := servertest.Receive(t, func(*http.Request) int { return 500 })
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"customer":"green","max_retries":1`).ID
		admin, customer := signIn(t, n)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"margin":7},"customer":"green"}`, admin)
		servertest.Eventually(t, "the failure", func() bool {
			return len(n.Must(t, 200, "GET", path+"/replay", "", admin).IDs(t)) == 1
		})
		n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"redact"}]}`, admin, servertest.Confirmed)
		n.Must(t, 200, "POST", path+"/replay", `{"all":true,"as_accepted":true}`, customer)
		if body := string(rc.Wait(t, 2)[1].Body); strings.Contains(body, "margin") {
			t.Errorf("the replay sent %s", body)
		}
	})
}
