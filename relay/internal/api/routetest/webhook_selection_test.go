package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	orderInEuros = `{"event":"order.created","customer":"c1","channels":["EU"],"data":{"currency":"EUR"}}`
	wrongFilter  = `"filter":"data.currency == 'eur'"`
	ordersHook   = `{"name":"new","url":"https://a.example/","events":["order.*"],`
)

// wantNoMatch checks the field of the warning that no recent event matches. "" stands for no such warning.
func wantNoMatch(t *testing.T, r *servertest.Response, field string) {
	t.Helper()

	got := ""
	for _, w := range r.Body.Warnings {
		if w.Code == "no_recent_event_matches" {
			got += w.Field
		}
	}
	if got != field {
		t.Errorf("warned about %q, want %q: %s", got, field, r.Raw)
	}
}

func TestSavingWarnsIfNoRecentEventMatches(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, "https://a.example/", ","+wrongFilter).ID
		n.Must(t, 202, "POST", "/api/events", orderInEuros)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"currency":"USD"}}`)

		wantNoMatch(t, n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"name":"same filter",`+wrongFilter+`}`), "")
		plan := `{"webhooks":[` + ordersHook + wrongFilter + `}]}`
		wantNoMatch(t, n.Must(t, 200, "POST", "/api/plan", plan), "webhooks[0].filter")

		for _, c := range []struct{ setting, created, updated string }{
			{wrongFilter, "filter", "filter"},
			{`"filter":"data.curency == 'EUR'"`, "filter", "filter"},
			{`"filter":"data.currency == 'EUR'"`, "", ""},
			{`"channels":["eu"]`, "channels", "channels"},
			{`"channels":["US"]`, "", "channels"},
			{`"channels":["US","EU"]`, "", ""},
		} {
			wantNoMatch(t, n.Must(t, 201, "POST", "/api/webhooks", ordersHook+c.setting+"}"), c.created)

			path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", "").ID
			wantNoMatch(t, n.Must(t, 200, "PATCH", path, "{"+c.setting+"}"), c.updated)
		}
		wantNoMatch(t, n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"events":["order.completed"]}`), "events")
	})
}

func TestSavingRevealsNoEventsToCustomersOrOtherTenants(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		n.Must(t, 202, "POST", "/api/events", orderInEuros, mine)

		var link madeLink
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"c1"}`, mine).Into(t, &link)
		_, token, _ := strings.Cut(link.URL, "#")
		customer := servertest.Key{Key: token}

		for key, field := range map[string]string{mine: "channels", theirs: "", customer.Header(): ""} {
			wantNoMatch(t, n.Must(t, 201, "POST", "/api/webhooks", ordersHook+`"channels":["eu"]}`, key), field)
		}
	})
}
