package routetest_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	contextScript = "export default (e, ctx) => [ctx.orderingKey, ctx.customer, ctx.channels]"
	withContext   = `,"plugins":[{"name":"context"}]`

	contextFields = `"ordering_key":"a, ü","customer":"green","channels":["b2b","eu"]`
	contextEvent  = `{"id":"e","event":"order.created","data":{},` + contextFields + `}`
	contextOutput = `["a, ü","green",["b2b","eu"]]`
)

func wantBody(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s has the body %s, want %s", what, got, want)
	}
}

func TestScriptsReadKeyCustomerAndChannelsInEveryAttempt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "context", contextScript)

		var requests atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			if requests.Add(1) == 1 {
				return 500
			}
			return 200
		})
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withContext+`,"retry":{"initial_delay_ms":60000}`).ID

		n.Must(t, 202, "POST", "/api/events", contextEvent)
		pastRequests(t, n, path, 1)
		n = n.Restart() // so that the retry reads the event from disk
		pastRequests(t, n, path, 2)
		n.Must(t, 200, "POST", path+"/resend", `{"event_id":"e"}`)

		logged := pastRequests(t, n, path, 3)
		for i, what := range []string{"the first attempt", "the retry", "the resend"} {
			wantBody(t, what, string(rc.Wait(t, 3)[i].Body), contextOutput)
			wantBody(t, "the log of "+what, logged[i].Body, contextOutput)
		}
	})
}

func TestEachAttemptHasItsOwnTimeAndNonceAndTheLogShowsThem(t *testing.T) {
	for name, value := range map[string]string{"time": "Date.now()", "nonce": "crypto.randomUUID()"} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				pushScript(t, n, "context", "export default () => ["+value+"]")
				rc := servertest.Receive(t, func(*http.Request) int { return 500 })
				path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withContext+`,"max_retries":2`).ID

				n.Must(t, 202, "POST", "/api/events", contextEvent)
				logged := pastRequests(t, n, path, 2)
				sent := rc.Wait(t, 2)
				if string(sent[0].Body) == string(sent[1].Body) {
					t.Errorf("the retry repeats %s", sent[0].Body)
				}
				wantBody(t, "the log of the first attempt", logged[0].Body, string(sent[0].Body))
				wantBody(t, "the log of the retry", logged[1].Body, string(sent[1].Body))
			})
		})
	}
}

// The two webhooks share the script's results.
func TestEachEventOfABatchHasItsOwnContext(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "context", contextScript)
		rc := servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL+"/a", withContext+`,"batch":{}`)
		n.Subscribe(t, rc.URL+"/b", withContext+`,"batch":{}`)

		n.Must(t, 202, "POST", "/api/events/batch", `[`+contextEvent+`,{"event":"order.created","data":{}}]`)
		servertest.Eventually(t, "both events at both webhooks", func() bool {
			var bodies string
			for _, d := range rc.Wait(t, 0) {
				bodies += string(d.Body)
			}
			return strings.Count(bodies, contextOutput) == 2 && strings.Count(bodies, `[null,null,[]]`) == 2
		})
	})
}

func TestTestEventHasTheCustomerOfItsWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "context", contextScript)
		rc := servertest.Receive(t, servertest.OK)

		n.Try(t, n.Subscribe(t, rc.URL, withContext+`,"customer":"green"`).ID)
		wantBody(t, "the test", string(rc.Wait(t, 1)[0].Body), `[null,"green",[]]`)
	})
}

func TestDryRunsHaveKeyCustomerAndChannels(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "context", contextScript)
		n.Subscribe(t, nowhere, withContext)
		n.Must(t, 202, "POST", "/api/events", contextEvent)

		const test = "/api/plugins/context/test"
		for _, event := range []string{`{"event_id":"e"}`, `{"event":"order.created",` + contextFields + `}`} {
			if run := n.Must(t, 200, "POST", test, event).Raw; !strings.Contains(run, `"output":`+contextOutput) {
				t.Errorf("%s gives %s", event, run)
			}
		}
		n.Must(t, 400, "POST", test, `{"event_id":"e","customer":"red"}`)
		n.Must(t, 400, "POST", test, `{"channels":["a,b"]}`)

		const joining = "export default (e, ctx) => [ctx.orderingKey, ctx.customer, ...ctx.channels].join('+')"
		preview := n.Must(t, 200, "POST", "/api/plugins/context/preview", joining, "Content-Type: text/javascript").Raw
		if !strings.Contains(preview, "a, ü+green+b2b+eu") {
			t.Errorf("the preview is %s", preview)
		}
	})
}
