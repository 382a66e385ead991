package routetest_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestResendMovesOnlyItsDeliveryToTheCurrentPlugins(t *testing.T) {
	for _, restart := range []bool{false, true} {
		servertest.RunAlone(t, func(t *testing.T) {
			n, rc := servertest.Start(t), servertest.Receive(t, refuseWrong)
			pushMapping(t, n, "wrong")
			path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withMapping+hourlyRetry+`,"ordered":true`).ID
			publishWithKey(t, n, "a", "b", "c")
			waitForStatus(t, n, "a", "retrying")

			pushMapping(t, n, "right")
			n.Must(t, 200, "POST", path+"/resend", `{"event_id":"b"}`)
			n.Must(t, 200, "POST", path+"/resend", `{"event_id":"c","as_accepted":true}`)
			if restart {
				n = n.Restart()
			}
			n.Must(t, 200, "POST", path+"/resend", `{"event_id":"a"}`)

			wantMapped(t, receivedBodies(t, rc, 4), "(a wrong)(a right)(b right)(c wrong)")
			wantMapped(t, n.Must(t, 200, "GET", path+"/logs?event_id=a", "").Raw, "(a right)(a wrong)")
		})
	}
}

func TestResendMovesADeliveryThatWaitsForItsBatch(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		pushMapping(t, n, "wrong")
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, withMapping+`,"batch":{"max_wait_ms":10000}`).ID
		publishWithKey(t, n, "a")

		pushMapping(t, n, "right")
		n.Must(t, 200, "POST", path+"/resend", `{"event_id":"a"}`)
		wantMapped(t, receivedBodies(t, rc, 1), "(a right)")
	})
}

func TestMovedDeliveriesKeepOrderAndChainThroughRestarts(t *testing.T) {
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

		move := func(body string, older bool) {
			t.Helper()
			got := n.Must(t, 200, "POST", path+"/use-current-plugins", body).Object(t)
			if got["pending"] != 3.0 || got["older_plugins"] != older {
				t.Errorf("got %v, want older_plugins %t", got, older)
			}
		}
		move(`{"dry_run":true}`, false)
		const plan = `{"plugins":[{"name":"mapping","source":"export default e => e"}]}`
		if r := n.Must(t, 200, "POST", "/api/plan", plan); !slices.Contains(warned(r), "older_plugins") {
			t.Errorf("no warning: %s", r.Raw)
		}
		if r := pushMapping(t, n, "right"); !slices.Contains(warned(r), "older_plugins") {
			t.Errorf("no warning: %s", r.Raw)
		}
		move(`{"dry_run":true}`, true)
		move("", true)
		move("", false)

		pushMapping(t, n, "later")
		for i := range 3 {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		n = c.Node(1)
		n.Must(t, 200, "PATCH", path, `{"paused":false}`)
		publishWithKey(t, n, "d")
		<-time.After(10 * time.Second)

		wantMapped(t, receivedBodies(t, rc, 5), "(a wrong)(a right)(b right)(c right)(d later)")
		wantMapped(t, n.Must(t, 200, "GET", path+"/logs?event_id=a", "").Raw, "(a right)(a wrong)")
	})
}

func TestAsAcceptedIgnoresEarlierMovesOnly(t *testing.T) {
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
			n.Must(t, 200, "POST", path+"/use-current-plugins", "")
			n.Must(t, 200, "PATCH", path, `{"max_retries":2,"retry":{"initial_delay_ms":5000}}`)
			n.Must(t, 200, "POST", path+c.route, c.body)
			rc.Wait(t, 2)

			wantOneMove(t, n, path)
			wantMapped(t, receivedBodies(t, rc, 3), "(a wrong)(a wrong)(a right)")
		})
	}
}

// wantOneMove moves a webhook's deliveries twice. Only the first move may find older plugins, and it must.
func wantOneMove(t *testing.T, n *servertest.Node, path string) {
	t.Helper()
	for _, want := range []bool{true, false} {
		if got := n.Must(t, 200, "POST", path+"/use-current-plugins", "").Object(t); got["older_plugins"] != want {
			t.Errorf("got %v, want older_plugins %t", got, want)
		}
	}
}

func TestOlderPluginsAreFoundBehindAResentEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, nowhere, `,"paused":true`)
		publishWithKey(t, n, "a")
		pushMapping(t, n, "wrong")
		path := "/api/webhooks/" + n.Subscribe(t, nowhere, withMapping+`,"paused":true`).ID
		publishWithKey(t, n, "b")

		pushMapping(t, n, "right")
		n.Must(t, 200, "POST", path+"/resend", `{"event_id":"a"}`)
		wantOneMove(t, n, path)
	})
}

func TestQuarantinedDeliveriesCanBeMovedToNoPlugins(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		n.Pushed(t, "probe", "probe")
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"ordered":false,"plugins":[{"name":"probe","config":{"do":"trap"}}]`).ID
		publishWithKey(t, n, "a", "b", "c", "d", "e", "f")
		servertest.Eventually(t, "the quarantine", func() bool {
			return strings.Contains(n.Must(t, 200, "GET", path, "").Raw, `"quarantined":[{`)
		})

		n.Must(t, 200, "PATCH", path, `{"plugins":[]}`)
		n.Must(t, 200, "POST", path+"/use-current-plugins", "")
		rc.Wait(t, 6)
	})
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
