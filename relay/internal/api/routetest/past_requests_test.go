package routetest_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// pastRequests waits until a webhook has count attempts, and returns their requests, oldest first.
func pastRequests(t *testing.T, n *servertest.Node, path string, count int) (requests []client.Exchange) {
	var log []struct{ Request client.Exchange }
	servertest.Eventually(t, "the attempts", func() bool {
		log = nil
		n.Must(t, 200, "GET", path+"/logs", "").Into(t, &log)
		return len(log) == count
	})

	for _, a := range slices.Backward(log) {
		requests = append(requests, a.Request)
	}
	return requests
}

func TestLogShowsTheSettingsOfEachAttempt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "path", "export default (e, ctx) => { ctx.setPath('/7'); ctx.setMethod('PATCH'); return e }")
		base := servertest.Receive(t, servertest.OK).URL
		path := "/api/webhooks/" + n.Subscribe(t, base+"/a?token=first", "").ID
		steps := []struct{ change, request, header, body string }{
			{`{}`, "POST /a?***", "", `{"id"`},
			{`{"url":"BASE/b","method":"PUT","headers":{"X-Old":"value"}}`, "PUT /b", "X-Old", `{"id"`},
			{`{"headers":{},"signature":{"preset":"stripe"}}`, "PUT /b", "Stripe-Signature", `{"id"`},
			{`{"signature":null,"batch":{"body":"{\"all\":{items}}"}}`, "PUT /b", "", `{"all"`},
			{`{"batch":null,"plugins":[{"name":"path"}]}`, "PATCH /b/7", "", `{"id"`},
			{`{"plugins":[],"url":"BASE/b?token=second"}`, "PUT /b?***", "", `{"id"`},
			{`{"url":"BASE/b?token=third"}`, "PUT /b?token=third", "", `{"id"`},
			{`{"format":"slack","method":"POST"}`, "POST /b?token=third", "", "{"},
		}
		for i, step := range steps {
			n.Must(t, 200, "PATCH", path, strings.ReplaceAll(step.change, "BASE", base), servertest.Confirmed)
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"ordering_key":"one"}`)
			pastRequests(t, n, path, i+1)
		}

		for i, r := range pastRequests(t, n.Restart(), path, len(steps)) {
			want := steps[i]
			if r.Method+" "+strings.TrimPrefix(r.URL, base) != want.request || !strings.HasPrefix(r.Body, want.body) {
				t.Errorf("after %s: %+v", want.change, r)
			}
			for _, name := range []string{"X-Old", "Stripe-Signature"} {
				if _, has := r.Headers[name]; has != (name == want.header) {
					t.Errorf("after %s: %v", want.change, r.Headers)
				}
			}
		}
	})
}

func TestRetryAfterAChangeKeepsItsOwnURLThroughAnErasure(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		arrived := make(chan struct{}, 2)
		changed := make(chan struct{})
		base := servertest.Receive(t, func(*http.Request) int {
			arrived <- struct{}{}
			<-changed
			return 500
		}).URL
		path := "/api/webhooks/" + n.Subscribe(t, base+"/old", `,"max_retries":2`).ID

		id := n.PublishOrder(t)
		<-arrived
		n.Must(t, 200, "PATCH", path, `{"url":"`+base+`/new"}`)
		close(changed)
		pastRequests(t, n, path, 2)

		n.Must(t, 200, "DELETE", "/api/events/"+id+"/data", "")
		for i, r := range pastRequests(t, n, path, 2) {
			if r.URL != base+[]string{"/old", "/new"}[i] || r.Body != "" || !strings.Contains(r.BodyMissing, "erased") {
				t.Errorf("attempt %d: %+v", i+1, r)
			}
		}
	})
}
