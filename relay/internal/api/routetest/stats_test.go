package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type totalsRow struct {
	Events, Deliveries, Succeeded, Failed int
	CompleteSince                         *string `json:"complete_since"`
	Backlog                               struct{ Pending int }
	Series                                []struct{ Backlog int }
	Attention                             struct {
		Failed int `json:"failed_deliveries"`
		Stores []struct{ Store string }
	}
}

func TestStatsOfATenantAndOfAll(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		subscribe := func(key string, status int, more string) {
			n.Must(t, 201, "POST", "/api/webhooks", `{"name":"w","events":["*"],"url":"`+servertest.Respond(t, status, "")+`"`+more+`}`, key)
		}
		subscribe(mine, 200, "")
		subscribe(mine, 200, `,"paused":true`)
		subscribe(theirs, 500, `,"max_retries":1`)
		for _, key := range []string{mine, theirs, admin} {
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`, key)
		}
		stats := func(query, key string) (s totalsRow) {
			n.Must(t, 200, "GET", "/api/stats"+query, "", key).Into(t, &s)
			return s
		}
		var all totalsRow
		servertest.Eventually(t, "both deliveries have ended", func() bool {
			all = stats("?all_tenants=true&window=1h", admin)
			return all.Succeeded == 1 && all.Failed == 1 && all.Attention.Failed == 1
		})
		if all.Deliveries != 3 || len(all.Attention.Stores) != 2 || all.Attention.Stores[0].Store != "theirs" || all.CompleteSince != nil {
			t.Errorf("all tenants: %+v", all)
		}
		s := stats("", mine)
		if s.Events != 1 || s.Deliveries != 2 || s.Failed != 0 || len(s.Attention.Stores) != 1 || s.Backlog.Pending != 1 ||
			s.Series[0].Backlog != 0 || s.Series[len(s.Series)-1].Backlog != 1 {
			t.Errorf("one tenant: %+v", s)
		}
		n.Must(t, 403, "GET", "/api/stats?all_tenants=true", "", mine)
		n.Must(t, 400, "GET", "/api/stats?all_tenants=yes", "", admin)
	})
}
