package routetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Webhooks can be searched by text and status, in pages of any size.
func TestWebhookFilters(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var all []servertest.Created
		for i, more := range []string{`"name":"Orders <b>"`, `"name":"Stock","paused":true`, `"name":"ÄRGER","description":"what ORDERS say"`, `"name":"x","is_active":false`} {
			var w servertest.Created
			n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(`{"url":"https://a.example/%d","events":["order.created"],%s}`, i, more)).Into(t, &w)
			all = append(all, w)
		}
		for query, want := range map[string][]int{
			"":                        {3, 2, 1, 0},
			"text=orders":             {2, 0},
			"text=%C3%A4rger":         {2},
			"text=Order.":             {3, 2, 1, 0},
			"text=A.EXAMPLE/3":        {3},
			"text=" + all[1].ID:       {1},
			"text=pears":              {},
			"status=paused":           {1},
			"status=disabled":         {3},
			"status=active":           {2, 0},
			"status=failing":          {},
			"status=active&text=%3Cb": {0},
		} {
			wanted := []string{}
			for _, i := range want {
				wanted = append(wanted, all[i].ID)
			}
			for _, limit := range []int{1, 2, 3, 4, 200} {
				if got := walk(t, &n, fmt.Sprintf("/api/webhooks?limit=%d&%s", limit, query), func() {}); !slices.Equal(got, wanted) {
					t.Errorf("%q by %d: %v, want %v", query, limit, got, wanted)
				}
			}
		}
	})
}

// Statistics have the latency of attempts over time, and the number and age of pending deliveries.
func TestLatencyAndBacklog(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, "")
		path := "/api/webhooks/" + w.ID
		type latency struct{ P50, P95, P99 *float64 }
		var s struct {
			latency
			Backlog struct {
				Pending int
				Since   *time.Time
			}
			Series []struct {
				Attempts int
				latency
			}
		}
		stats := func() {
			t.Helper()
			s.Series = nil
			n.Must(t, 200, "GET", path+"/stats?window=1h", "").Into(t, &s)
		}
		for range 5 {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		servertest.Eventually(t, "five attempts", func() bool { stats(); return s.Backlog.Pending == 0 })
		if s.Backlog.Since != nil || s.P99 == nil {
			t.Errorf("with nothing pending: %+v", s)
		}
		for _, p := range s.Series {
			if p.Attempts > 0 != (p.P50 != nil && p.P95 != nil && *p.P50 <= *p.P95 && *p.P95 <= *p.P99) {
				t.Errorf("a point of %d attempts: %v %v %v", p.Attempts, p.P50, p.P95, p.P99)
			}
		}
		n.Must(t, 200, "PATCH", path, `{"paused":true}`)
		before := time.Now()
		for range 3 {
			n.Must(t, 202, "POST", "/api/events", servertest.Order)
		}
		stats()
		if s.Backlog.Pending != 3 || s.Backlog.Since == nil || s.Backlog.Since.Before(before.Add(-10*time.Minute)) || s.Backlog.Since.After(time.Now()) {
			t.Errorf("of a paused webhook's backlog: %+v", s.Backlog)
		}
	})
}
