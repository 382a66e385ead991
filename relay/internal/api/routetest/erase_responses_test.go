package routetest_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// chainResponses makes each order cause the events fetched and saved. Only fetched has references of its own.
func chainResponses(t *testing.T, n *servertest.Node, fetchURL string) {
	n.Must(t, 200, "PUT", "/api/event-types/fetched", `{"references":["body.phone"]}`)
	n.Must(t, 200, "PUT", "/api/event-types/saved", `{}`)
	n.Subscribe(t, fetchURL, `,"response_event":"fetched"`)
	n.Must(t, 201, "POST", "/api/webhooks",
		`{"name":"ERP","url":"`+servertest.Respond(t, 200, "")+`","events":["fetched"],"response_event":"saved"}`)
}

func TestErasureRemovesTheCopiesInResponses(t *testing.T) {
	const inNotice = "qxzjvk-wyfbmh-notice"
	const inResponse = "kvjzxq-hmbfyw-phone"
	both := []string{inNotice, inResponse}

	for name, test := range map[string]struct {
		method, path, body string
		gone               []string
	}{
		"by id":                 {"DELETE", "/api/events/e/data", "", both},
		"by its reference":      {"POST", "/api/events/erase", `{"ref":"7","field":"customer_id"}`, both},
		"by a later reference":  {"POST", "/api/events/erase", `{"ref":"` + inNotice + `"}`, both},
		"by its response alone": {"POST", "/api/events/erase", `{"ref":"` + inResponse + `"}`, []string{inResponse}},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				dir := t.TempDir()
				n := servertest.StartOnDisk(t, dir)
				chainResponses(t, n, servertest.Respond(t, 200, `{"phone":"`+inResponse+`"}`))
				n.Must(t, 202, "POST", "/api/events",
					fmt.Sprintf(`{"id":"e","event":"order.created","data":{"customer_id":7,"card":%q}}`, inNotice))
				servertest.Eventually(t, "the second response", func() bool {
					return len(n.Must(t, 200, "GET", "/api/events?event=saved", "").IDs(t)) == 1
				})
				n.Must(t, 200, "PUT", "/api/event-types/order.created", `{"references":["customer_id","card"]}`)

				if len(grep(dir, inResponse)) == 0 {
					t.Fatal("the response is in no file before it is erased")
				}
				n.Must(t, 200, test.method, test.path, test.body)
				for _, text := range test.gone {
					if found := grep(dir, text); len(found) > 0 {
						t.Errorf("%s is in %v", text, found)
					}
				}
			})
		})
	}
}

func TestEventThatIsErasedDuringItsAttemptGetsNoResponse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		arrived := make(chan struct{})
		erased := make(chan struct{})
		chainResponses(t, n, servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			close(arrived)
			<-erased
			_, _ = io.Copy(w, r.Body)
		})).URL)

		id := n.PublishOrder(t)
		<-arrived
		n.Must(t, 200, "DELETE", "/api/events/"+id+"/data", "")
		close(erased)

		servertest.Eventually(t, "the outcome", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", "/api/events/"+id, "").Raw, `"response_code":200`)
		})
		if ids := n.Must(t, 200, "GET", "/api/events", "").IDs(t); len(ids) != 1 {
			t.Errorf("the events are %v", ids)
		}
	})
}
