package routetest_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// pushMapping uploads a version of the plugin mapping. It sends the event's id and a word, such as "(a wrong)".
func pushMapping(t *testing.T, n *servertest.Node, word string) *servertest.Response {
	t.Helper()
	const script = `export default (event, ctx) => { ctx.setHeader('Word', %q); return {m: '(' + event.id + ' %[1]s)'} }`
	return n.Must(t, 201, "POST", "/api/plugins?name=mapping", fmt.Sprintf(script, word), "Content-Type: text/javascript")
}

const withMapping = `,"plugins":[{"name":"mapping"}]`

var mappedEvent = regexp.MustCompile(`\(\w+ \w+\)`)

func refuseWrong(r *http.Request) int {
	if r.Header.Get("Word") == "wrong" {
		return 400
	}
	return 200
}

func wantMapped(t *testing.T, text, want string) {
	t.Helper()
	if got := strings.Join(mappedEvent.FindAllString(text, -1), ""); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func receivedBodies(t *testing.T, rc *servertest.Receiver, requests int) (all string) {
	t.Helper()
	for _, d := range rc.Wait(t, requests) {
		all += string(d.Body)
	}
	return all
}

func TestWaitingEventsUseTheCurrentPluginsThroughRestarts(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c, rc := servertest.StartCluster(t, 3), servertest.Receive(t, refuseWrong)
		n := c.Node(0)
		pushMapping(t, n, "wrong")
		const settings = `,"ordered":true,"retry":{"initial_delay_ms":10000}`
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withMapping+settings).ID
		publishWithKey(t, n, "a", "b")
		waitForStatus(t, n, "a", "retrying")
		n.Must(t, 200, "PATCH", path, `{"paused":true}`)
		publishWithKey(t, n, "c")

		pushMapping(t, n, "right")
		for i := range 3 {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		n = c.Node(1)
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)

		wantMapped(t, receivedBodies(t, rc, 4), "(a wrong)(a right)(b right)(c right)")
		waitForStatus(t, n, "c", "succeeded")
		wantMapped(t, n.Must(t, 200, "GET", path+"/logs?event_id=a", "").Raw, "(a right)(a wrong)")
	})
}

func TestWaitingEventGetsAPluginThatIsAttachedLater(t *testing.T) {
	for _, settings := range []string{`,"paused":true`, `,"batch":{"max_wait_ms":10000}`} {
		servertest.RunAlone(t, func(t *testing.T) {
			n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
			pushMapping(t, n, "right")
			path := "/api/webhooks/" + n.Subscribe(t, rc.URL, settings).ID
			publishWithKey(t, n, "a")

			n.Must(t, 200, "PATCH", path, `{"paused":false`+withMapping+`}`)
			wantMapped(t, receivedBodies(t, rc, 1), "(a right)")
		})
	}
}

func TestAsAcceptedIgnoresEarlierChangesOnly(t *testing.T) {
	for _, c := range []struct{ route, body string }{
		{"/resend", `{"event_id":"a","as_accepted":true}`},
		{"/replay", `{"since":1,"as_accepted":true}`},
	} {
		servertest.RunAlone(t, func(t *testing.T) {
			n, rc := servertest.Start(t), servertest.Receive(t, refuseWrong)
			pushMapping(t, n, "wrong")
			path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withMapping+`,"max_retries":1`).ID
			publishWithKey(t, n, "a")
			waitForStatus(t, n, "a", "dead")

			pushMapping(t, n, "right")
			n.Must(t, 200, "PATCH", path, `{"max_retries":2,"retry":{"initial_delay_ms":30000}}`)
			n.Must(t, 200, "POST", path+c.route, c.body)
			rc.Wait(t, 2)

			pushMapping(t, n, "later")
			wantMapped(t, receivedBodies(t, rc, 3), "(a wrong)(a wrong)(a later)")
		})
	}
}

func TestRemovingAPluginFromWaitingEventsNeedsConsent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		pushMapping(t, n, "right")
		n.Pushed(t, "echo", "echo")
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withMapping+`,"paused":true`).ID
		n.Must(t, 200, "PATCH", path, `{"plugins":[]}`) // nothing waits yet
		n.Must(t, 200, "PATCH", path, `{"name":"n"`+withMapping+`}`)
		publishWithKey(t, n, "a")

		n.Must(t, 200, "PATCH", path, `{"plugins":[{"name":"echo"},{"name":"mapping@1"}]}`)
		for _, chain := range []string{`[]`, `null`, `[{"name":"echo"}]`} {
			refusal := n.Must(t, 428, "PATCH", path, `{"plugins":`+chain+`}`).Raw
			if !strings.Contains(refusal, "mapping") || !strings.Contains(refusal, servertest.Confirmed) {
				t.Errorf("the refusal of %s names no plugin or no remedy: %s", chain, refusal)
			}
		}

		n.Must(t, 400, "PATCH", path, `{"plugins":[]}`, "Edgerelay-Ask-First: no")
		n.Must(t, 200, "PATCH", path, `{"plugins":[],"paused":false}`, servertest.Confirmed)
		wantMapped(t, receivedBodies(t, rc, 1), "")
	})
}

func TestQuarantineEndsWhenThePluginIsRemoved(t *testing.T) {
	const trap = `"plugins":[{"name":"probe","config":{"do":"trap"}}]`

	for _, ofTenant := range []bool{false, true} {
		servertest.RunAlone(t, func(t *testing.T) {
			n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
			n.Pushed(t, "probe", "probe")
			path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"customer":"green"`).ID
			setPlugins := func(plugins string) {
				if ofTenant {
					n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{`+plugins+`}}`, servertest.Confirmed)
				} else {
					n.Must(t, 200, "PATCH", path, `{`+plugins+`}`, servertest.Confirmed)
				}
			}

			setPlugins(trap)
			for range 6 {
				n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","customer":"green","data":{}}`)
			}
			servertest.Eventually(t, "the quarantine", func() bool {
				return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[{`)
			})

			setPlugins(`"plugins":[]`)
			rc.Wait(t, 6)
		})
	}
}

func TestLeavingOutAConfigCausesAWarning(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "echo", "echo")
		for config, want := range map[string]bool{"": true, `,"config":{}`: false, `,"config":{"a":2}`: false} {
			w := n.Subscribe(t, nowhere, `,"plugins":[{"name":"echo","config":{"a":1}}]`)
			r := n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"plugins":[{"name":"echo@1"`+config+`}]}`)
			if slices.Contains(warned(r), "plugin_config_removed") != want {
				t.Errorf("with %q, the warnings are %v", config, warned(r))
			}
		}
	})
}
