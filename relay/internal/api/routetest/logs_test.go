package routetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Every filter of a webhook's log returns the matching rows of the whole log, in pages of any size, while attempts are
// added.
func TestLogFilters(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("X-Webhook-Event") == "order.cancelled" {
				return 500 // between successes, 503 would mean "too fast" and use up no attempt
			}
			return 200
		})
		w := n.Subscribe(t, rc.URL, `,"max_retries":3,"retry":{"initial_delay_ms":1}`)
		for i, event := range []string{"order.created", "order.cancelled", "order.updated", "order.cancelled", "order.created"} {
			n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"%s","data":{"note":"ten \"Äpfel\"","n":%d},"id":"e%d"}`, event, i, i))
		}
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{},"id":"k0","ordering_key":"k"}`)
		log := "/api/webhooks/" + w.ID + "/logs"
		type row struct {
			ID, Event, Status string
			EventID           string    `json:"event_id"`
			Code              int       `json:"response_code"`
			CreatedAt         time.Time `json:"created_at"`
		}
		var all []row
		servertest.Eventually(t, "all attempts", func() bool {
			n.Must(t, 200, "GET", log+"?limit=200", "").Into(t, &all)
			return len(all) == 4+2*3
		})
		tested := n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "").Object(t)["event_id"].(string)
		n.Must(t, 200, "GET", log+"?limit=200", "").Into(t, &all)
		known := []string{}
		for _, r := range all {
			known = append(known, r.ID)
		}
		at := all[5].CreatedAt
		middle, seconds := at.Format(time.RFC3339Nano), at.Truncate(time.Second)
		for query, passes := range map[string]func(row) bool{
			"event_id=e0":                          func(r row) bool { return r.EventID == "e0" },
			"event_id=e1":                          func(r row) bool { return r.EventID == "e1" },
			"event_id=e1&status=succeeded":         func(row) bool { return false },
			"event_id=none":                        func(row) bool { return false },
			"event_id=" + tested:                   func(r row) bool { return r.EventID == tested },
			"event=order.cancelled":                func(r row) bool { return r.Event == "order.cancelled" },
			"status=failed":                        func(r row) bool { return r.Status == "failed" },
			"status=filtered":                      func(row) bool { return false },
			"response_code=500&event_id=e3":        func(r row) bool { return r.EventID == "e3" },
			"since=" + middle:                      func(r row) bool { return !r.CreatedAt.Before(at) },
			"until=" + middle:                      func(r row) bool { return !r.CreatedAt.After(at) },
			"since=" + middle + "&until=" + middle: func(r row) bool { return r.CreatedAt.Equal(at) },
			fmt.Sprint("since=", seconds.Unix()):   func(r row) bool { return !r.CreatedAt.Before(seconds) },
			"until=1000000000":                     func(row) bool { return false },
			"since=2099-01-01t00:00:00z":           func(row) bool { return false },
			"text=%C3%A4pfel":                      func(r row) bool { return r.EventID != tested && r.EventID != "k0" },
			"text=TEN+%22%C3%A4":                   func(r row) bool { return r.EventID != tested && r.EventID != "k0" }, // text as it is in the string
			"text=%22n%22%3A3&status=failed":       func(r row) bool { return r.EventID == "e3" },                        // text as it is in JSON
			"text=ord_789":                         func(r row) bool { return r.EventID == tested },
			"text=pears":                           func(row) bool { return false },
			"event_id=e1&since=" + middle:          func(r row) bool { return r.EventID == "e1" && !r.CreatedAt.Before(at) },
		} {
			want := []string{}
			for _, r := range all {
				if passes(r) {
					want = append(want, r.ID)
				}
			}
			for _, limit := range []int{1, 200} {
				got := walk(t, &n, fmt.Sprintf("%s?limit=%d&%s", log, limit, query), func() {
					n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", "") // adds a row at the front
				})
				got = slices.DeleteFunc(got, func(id string) bool { return !slices.Contains(known, id) })
				if !slices.Equal(got, want) {
					t.Errorf("%s by %d: %v, want %v", query, limit, got, want)
				}
			}
		}
	})
}

// Events of older releases can share an id, so an attempt and a failed delivery name their event's ordering key, too.
func TestAttemptsAndFailuresHaveTheOrderingKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, servertest.Respond(t, 422, ""), `,"max_retries":1`)
		n.Must(t, 202, "POST", "/api/events", strings.Replace(servertest.Order, "{", `{"ordering_key":"ord_789",`, 1))
		for _, path := range []string{"/replay", "/logs"} {
			var rows []struct {
				Key string `json:"ordering_key"`
			}
			servertest.Eventually(t, "a row of "+path, func() bool {
				n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+path, "").Into(t, &rows)
				return len(rows) == 1
			})
			if rows[0].Key != "ord_789" {
				t.Errorf("%s has the ordering key %q", path, rows[0].Key)
			}
		}
	})
}
