package commandtest_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/tenantcmd"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const newWebhook = `{"name":"n","url":"https://a.example/","events":["order.created"]}`

func auditLog(t *testing.T, n *servertest.Node, query string) (entries []client.AuditEntry) {
	t.Helper()
	n.Must(t, 200, "GET", "/api/audit?"+query, "", adminHeader).Into(t, &entries)
	return entries
}

func TestAuditNamesActorsWhoseKeysAreRevoked(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		person := createKey(t, n, "Özlem & Co", "manage")

		var link struct{ ID, URL string }
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"acme"}`, person.Header()).Into(t, &link)
		_, token, _ := strings.Cut(link.URL, "#")
		n.Must(t, 201, "POST", "/api/webhooks", newWebhook, servertest.Key{Key: token}.Header())
		n.Must(t, 200, "DELETE", "/api/portal-links/"+link.ID, "", adminHeader)
		n.Must(t, 200, "DELETE", "/api/keys/"+person.ID, "", adminHeader)

		for actor, want := range map[string][]string{
			person.ID: {"Özlem & Co: portal_link.create acme"},
			"özlem &": {"Özlem & Co: portal_link.create acme"},
			"ACME":    {"portal of acme: webhook.create n"},
			"nobody":  nil,
		} {
			var got []string
			for _, e := range auditLog(t, n, "actor="+url.QueryEscape(actor)) {
				got = append(got, e.ActorName+": "+e.Action+" "+e.TargetName)
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s has the entries %q", actor, got)
			}
		}
		clitest.Run(t, n.URL, "audit", "--actor", "acme", "--limit", "1", asAdmin).Want(t, 0, link.ID, "portal of acme")
	})
}

func TestAuditIsFilteredByTime(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/webhooks", newWebhook)
		created := auditLog(t, n, "")[0].At.In(time.FixedZone("", 8*60*60))
		at := func(d time.Duration) string { return url.QueryEscape(created.Add(d).Format(time.RFC3339Nano)) }

		for query, want := range map[string]int{
			"since=" + at(0) + "&until=" + at(0): 1,
			"since=" + at(time.Millisecond):      0,
			"until=" + at(-time.Millisecond):     0,
		} {
			if got := auditLog(t, n, query); len(got) != want {
				t.Errorf("%s selects %d entries", query, len(got))
			}
		}
		n.Must(t, 400, "GET", "/api/audit?since=soon", "")
		clitest.Run(t, n.URL, "audit", "--since", "1h", "--until", "2h").Want(t, 1, "must not be before")
	})
}

func TestAuditSaysWhatAnActionWasAbout(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 422, "no"), `,"max_retries":1`).ID
		n.Must(t, 202, "POST", "/api/events", `{"id":"o-1","event":"order.created","ordering_key":"ann","data":{}}`)
		var failures []string
		servertest.Eventually(t, "a failure", func() bool {
			failures = n.Must(t, 200, "GET", path+"/replay", "").IDs(t)
			return len(failures) == 1
		})

		expect := func(method, path, body, want string) string {
			t.Helper()
			n.Must(t, 200, method, path, body)
			got := tenantcmd.Changes(auditLog(t, n, "")[0].Changes)
			if !strings.Contains(got, want) || strings.Contains(got, "ann") {
				t.Errorf("%s %s %s is recorded as %q", method, path, body, got)
			}
			return got
		}
		named := "event_id: o-1; failure_id: " + failures[0]
		expect("POST", path+"/test", `{"event":"order.created"}`, "event: order.created")
		expect("POST", path+"/replay", `{"failure_id":"`+failures[0]+`"}`, named)
		expect("POST", path+"/replay", `{"failure_ids":["ann","`+failures[0]+`"],"per_second":9}`, named)
		expect("POST", path+"/resend", `{"event_id":"o-1","ordering_key":"ann"}`, "event_id: o-1")
		expect("POST", "/api/failures/replay", `{"all":true,"response_code":500}`, "all: true; response_code: 500")

		const selection = "since: 1999-01-01T00:00:00Z; until: 1999-02-01T00:00:00Z; event: order.*; missing: true"
		expect("POST", path+"/resend",
			`{"since":"1999-01-01T00:00:00Z","until":"1999-02-01T00:00:00Z","event":"order.*","missing":true}`, selection)

		const hourly = `,"retry":{"initial_delay_ms":3600000,"max_delay_ms":3600000}`
		waiting := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 503, "later"), hourly).ID
		n.Must(t, 202, "POST", "/api/events", `{"id":"o-2","event":"order.created","data":{}}`)
		servertest.Eventually(t, "an attempt", func() bool {
			return len(n.Must(t, 200, "GET", waiting+"/logs", "").IDs(t)) > 0
		})
		expect("POST", waiting+"/give-up", `{"event_id":"o-2"}`, "event_id: o-2")

		n.Must(t, 202, "POST", "/api/events/batch", "["+strings.Repeat(servertest.Order+",", 99)+servertest.Order+"]")
		late := n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		started := expect("POST", "/api/webhooks/"+late+"/resend", `{"since":1,"missing":true,"per_second":1}`, "job_id")
		_, job, _ := strings.Cut(started, "job_id: ")
		expect("DELETE", "/api/jobs/"+job, "", late+"; "+started)
	})
}

func TestResendOfAnUnknownEventIsNotAudited(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID

		n.Must(t, 404, "POST", path+"/resend", `{"event_id":"unknown"}`)
		n.Must(t, 404, "POST", path+"/give-up", `{"event_id":"unknown"}`)
		if newest := auditLog(t, n, "")[0]; newest.Action != "webhook.create" {
			t.Errorf("the newest entry is %s", newest.Action)
		}
	})
}
