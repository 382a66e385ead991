package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func sortedEventIDs(requests []servertest.Delivery) (ids []string) {
	for _, r := range requests {
		ids = append(ids, r.Header.Get("webhook-id"))
	}
	slices.Sort(ids)
	return ids
}

func TestResendOfATimeRangeIncludesDeliveredEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(1)
		rc := servertest.Receive(t, refusePoison)
		w := n.Subscribe(t, rc.URL, hourlyRetry+`,"ordered":false`)
		pause := func() int64 {
			<-time.After(4 * time.Second)
			return time.Now().Unix() - 2
		}

		publishWithKey(t, n, "earlier")
		since := pause()
		publishWithKey(t, n, "a", "poison", "b")
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.cancelled","data":{}}`)
		body := fmt.Sprintf(`{"since":%d,"until":%d,"event":"order.created"`, since, pause())
		publishWithKey(t, n, "later")
		pause()

		if got := *sendAgain(t, n, w, "resend", body+`,"dry_run":true}`).Count; got != 2 {
			t.Errorf("counted %d", got)
		}
		sendAgain(t, n, w, "resend", body+"}")
		pause()
		if got := sortedEventIDs(rc.Wait(t, 8)[6:]); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("resent %v", got)
		}
	})
}

func TestOverlappingResendsSendAnEventOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		for _, id := range []string{"a", "b", "c", "d", "last"} {
			publishWithKey(t, n, id)
			waitForStatus(t, n, id, "succeeded") // a job leaves out what arrives after its start
		}

		slow := sendAgain(t, n, w, "resend", `{"since":1,"per_second":1}`)
		sendAgain(t, n, w, "resend", `{"event_id":"last"}`)
		if got := slow.whole(t, n); got != 4 {
			t.Errorf("the job has resent %d events", got)
		}
	})
}

func TestLargeResendLeavesRoomForNewEventsAndSurvivesARestart(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--max-backlog", "1000")
		rc := receiveBusy(t, "")
		rc.repaired.Store(true)
		w := n.Subscribe(t, rc.url, "")
		for i := range int32(10) {
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(60, nothing))
			rc.wantArrived(t, 60*(i+1))
		}

		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":true}`)
		job := sendAgain(t, n, w, "resend", `{"since":1}`)
		<-time.After(20 * time.Second)
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(10, nothing))

		n = n.Restart()
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"paused":false}`)
		job.whole(t, n)
		rc.wantArrived(t, 1210)
	})
}

func TestCustomerResendsNothingThatWasKeptFromIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		pushScript(t, n, "drop", "export default (e, ctx) => e.id === 'dropped' ? ctx.drop('no') : e")
		n.Must(t, 200, "PUT", "/api/event-types/order.scored", `{}`)
		const green = `,"customer":"green"`
		publishAlone(t, n, "older", 500, green)
		w := n.Subscribe(t, rc.URL, green+`,"filter":"data.total > 100","plugins":[{"name":"drop"}]`)
		path := "/api/webhooks/" + w.ID

		publishAlone(t, n, "own", 500, green)
		n.Must(t, 202, "POST", "/api/events", `{"id":"hidden","event":"order.scored","data":{"total":500}`+green+`}`)
		publishAlone(t, n, "dropped", 500, green)
		publishAlone(t, n, "refused", 5, green)
		publishAlone(t, n, "blue", 500, `,"customer":"blue"`)
		publishAlone(t, n, "platform", 500, "")
		waitForStatus(t, n, "dropped", "filtered")
		n.Must(t, 200, "PUT", "/api/event-types/order.scored", `{"hidden":true}`)
		n.Must(t, 200, "PATCH", path, `{"filter":null}`)

		_, customer := signIn(t, n)
		unknown := n.Must(t, 404, "POST", path+"/resend", `{"event_id":"unknown"}`, customer).Raw
		for _, id := range []string{"older", "hidden", "dropped", "refused", "blue", "platform"} {
			if got := n.Ask(t, "POST", path+"/resend", `{"event_id":"`+id+`"}`, customer).Raw; got != unknown {
				t.Errorf("%s: %s", id, got)
			}
		}

		for _, body := range []string{`{"event_id":"own"}`, `{"since":1}`, `{"since":1,"missing":true}`} {
			n.Must(t, 200, "POST", path+"/resend", body, customer)
			<-time.After(3 * time.Second)
		}
		if got := sortedEventIDs(rc.Wait(t, 4)[2:]); !slices.Equal(got, []string{"own", "own"}) {
			t.Errorf("resent %v", got)
		}
	})
}

const redactingScript = "export default e => ({...e, data: {}})"

func TestCustomerResendsOnlyWhatTheWebhookStillAllows(t *testing.T) {
	const newVersion = `{"description":"the plugin gets a new version"}`
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		pushScript(t, n, "redact", redactingScript)
		pushScript(t, n, "other", redactingScript)
		admin, customer := signIn(t, n)

		for i, c := range []struct {
			change        string
			status, count int
			warns         bool
		}{
			{`{"plugins":[{"name":"redact"},{"name":"other"}]}`, 200, 1, false},
			{`{"plugins":[]}`, 409, 0, true},
			{`{"plugins":[{"name":"redact","config":{"keep":"all"}}]}`, 409, 0, true},
			{`{"filter":"data.total > 1000"}`, 409, 0, false},
			{`{"channels":["eu"]}`, 409, 0, false},
			{newVersion, 409, 0, true},
		} {
			t.Log(c.change)
			var w servertest.Created
			settings := `{"name":"a","events":["*"],"customer":"green","plugins":[{"name":"redact"}],"url":%q}`
			n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(settings, rc.URL), admin).Into(t, &w)
			path := "/api/webhooks/" + w.ID
			<-time.After(time.Second)
			event := `{"id":"e%d","event":"order.created","customer":"green","channels":["us"],"data":{"total":5}}`
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(event, i), admin)
			<-time.After(3 * time.Second)

			n.Must(t, 200, "PATCH", path, c.change, admin, servertest.Confirmed)
			if c.change == newVersion {
				const script = "Content-Type: text/javascript"
				n.Must(t, 201, "POST", "/api/plugins?name=redact", "export default e => e", script, admin)
			}

			r := n.Must(t, 200, "POST", path+"/resend", `{"since":1,"dry_run":true}`, customer)
			if r.Object(t)["count"] != float64(c.count) || strings.Contains(r.Raw, "webhook_changed") != c.warns {
				t.Error(r.Raw)
			}
			one := fmt.Sprintf(`{"event_id":"e%d"}`, i)
			n.Must(t, c.status, "POST", path+"/resend", one, customer)
			n.Must(t, 200, "POST", path+"/resend", one, admin)
			n.Must(t, 200, "DELETE", path, "", admin)
		}
	})
}

func TestCustomersRunningResendStopsWhenAPluginIsRemoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		rc := servertest.Receive(t, servertest.OK)
		pushScript(t, n, "redact", redactingScript)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"customer":"green","plugins":[{"name":"redact"}]`).ID
		for i := range 12 {
			publishAlone(t, n, fmt.Sprint("e", i), 500, `,"customer":"green"`)
		}
		rc.Wait(t, 12)

		admin, customer := signIn(t, n)
		n.Must(t, 200, "POST", path+"/resend", `{"since":1,"per_second":1}`, customer)
		n.Must(t, 200, "PATCH", path, `{"plugins":[]}`, admin, servertest.Confirmed)
		<-time.After(30 * time.Second)
		for _, r := range rc.Wait(t, 13) {
			if strings.Contains(string(r.Body), "total") {
				t.Fatalf("the customer got %s", r.Body)
			}
		}
	})
}

func TestCustomersRepairsAreLimited(t *testing.T) {
	servertest.OnOneNode(t, servertest.LimitPerNode)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		first := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", `,"customer":"green"`).ID
		second := "/api/webhooks/" + n.Subscribe(t, "https://b.example/", `,"customer":"green"`).ID
		n.Must(t, 200, "POST", "/api/cluster/pause", "") // so that no job ends
		admin, customer := signIn(t, n)

		for range relay.MaxCustomerJobs {
			n.Must(t, 200, "POST", first+"/resend", `{"since":1}`, customer)
		}
		n.Must(t, 409, "POST", second+"/resend", `{"since":1}`, customer)
		n.Must(t, 200, "POST", first+"/resend", `{"since":1}`, admin)

		for range 10 {
			n.Must(t, 200, "POST", first+"/try-now", "", customer)
		}
		n.Must(t, 429, "POST", second+"/try-now", "", customer)
	})
}
