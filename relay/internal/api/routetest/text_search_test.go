package routetest_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// An event is found by any part of its data, and by its id and ordering key.
func TestEventsAreFoundByText(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, "http://127.0.0.1:1/", `,"paused":true`)
		for i, e := range []string{
			`"event":"order.created","ordering_key":"ord_4711","data":{"total":5}`,
			`"event":"order.created","data":{"order_id":"ORD_4711","customer":{"email":"Émile@example.org"}}`,
			`"event":"customer.created","data":{"email":"émile@example.org","note":"says \"hi\""}`,
			`"event":"order.created","data":{"order_id":"ord_4712"}`,
		} {
			n.Must(t, 202, "POST", "/api/events", `{`+e+`,"id":"e`+fmt.Sprint(i)+`"}`)
		}
		find := func(text, more string) []string {
			return walk(t, &n, "/api/events?limit=2&text="+url.QueryEscape(text)+more, func() {})
		}
		for _, c := range []struct {
			text, more string
			want       []string
		}{
			{"ord_4711", "", []string{"e1", "e0"}}, {"ord_471", "", []string{"e3", "e1"}}, {"ÉMILE@", "", []string{"e2", "e1"}}, {`says "hi"`, "", []string{"e2"}}, {"E3", "", []string{"e3"}},
			{"émile", "&event=order.created", []string{"e1"}}, {"émile", "&status=pending&webhook_id=" + w.ID, []string{"e1"}}, {"émile", "&status=dead", nil}, {"ord_4711", "&until=1000000000", nil}, {"nothing", "", nil},
		} {
			if got := find(c.text, c.more); !slices.Equal(got, c.want) {
				t.Errorf("%s%s: found %v, want %v", c.text, c.more, got, c.want)
			}
		}
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if got := find("émile", ""); !slices.Equal(got, []string{"e2"}) {
			t.Errorf("after e1 was erased: %v", got)
		}
		if a := n.Must(t, 200, "GET", "/api/events?text=none", ""); !strings.Contains(a.Raw, `"next_cursor":null,"searched_since":null`) {
			t.Errorf("the end of a search is %s", a.Raw)
		}
		if a := n.Ask(t, "GET", "/api/events?text="+strings.Repeat("a", 201), ""); a.Status != 400 || a.Body.Error.Field != "text" {
			t.Errorf("too long a text: %d %s", a.Status, a.Raw)
		}
	})
}
