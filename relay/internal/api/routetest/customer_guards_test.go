package routetest_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// signIn returns the headers of an admin and of the customer green. From then on, the node needs a key.
func signIn(t *testing.T, n *servertest.Node) (admin, customer string) {
	var root servertest.Key
	n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
	var link madeLink
	n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"green"}`, root.Header()).Into(t, &link)
	_, key, _ := strings.Cut(link.URL, "#")
	return root.Header(), "Authorization: Bearer " + key
}

func TestCustomersCannotReadOrRemoveFilterAndChannels(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "hidden", "export default e => e")
		const settings = `,"customer":"green","filter":"data.hidden > 1","channels":["hidden"],"plugins":[{"name":"hidden"}]`
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", settings).ID
		admin, customer := signIn(t, n)
		for _, shown := range []*servertest.Response{
			n.Must(t, 200, "GET", path, "", customer),
			n.Must(t, 200, "GET", "/api/webhooks", "", customer),
			n.Must(t, 200, "PUT", path, `{"events":["order.*"],"filter":null,"channels":[],"plugins":[]}`, customer),
		} {
			if strings.Contains(shown.Raw, "hidden") {
				t.Error("a customer sees", shown.Raw)
			}
		}
		for _, guess := range []string{`{"channels":["hidden"]}`, `{"channels":["other"]}`, `{"filter":"data.hidden > 1"}`} {
			n.Must(t, 400, "PATCH", path, guess, customer)
		}
		if kept := n.Must(t, 200, "GET", path, "", admin).Raw; strings.Count(kept, "hidden") != 3 {
			t.Error("the tenant sees", kept)
		}
	})
}

func TestCustomersAreWarnedThatTheirChannelsAreHidden(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		admin, customer := signIn(t, n)
		for _, c := range []struct {
			key, channels string
			warned        bool
		}{{customer, `["eu"]`, true}, {customer, `[]`, false}, {admin, `["eu"]`, false}} {
			body := `{"name":"n","url":"https://a.example/","events":["order.*"],"channels":` + c.channels + `}`
			if a := n.Must(t, 201, "POST", "/api/webhooks", body, c.key); strings.Contains(a.Raw, "channels_hidden") != c.warned {
				t.Errorf("%s: %s", c.channels, a.Raw)
			}
		}
	})
}

func TestCustomersCannotConfirmAPluginsError(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "fraud", "export default e => { throw Error('blocked') }")
		const settings = `,"customer":"green","plugins":[{"name":"fraud"}],"max_retries":1`
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", settings).ID + "/replay"
		admin, customer := signIn(t, n)
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{},"customer":"green"}`, admin)
		servertest.Eventually(t, "the failure", func() bool { return len(n.Must(t, 200, "GET", path, "", admin).IDs(t)) == 1 })
		const wrong = "plugin: other@1: Error: wrong"
		if ids := n.Must(t, 200, "GET", path+"?error="+url.QueryEscape(wrong), "", customer).IDs(t); len(ids) != 1 {
			t.Error("the list tells a wrong guess from the right one")
		}
		dryRun := n.Must(t, 200, "POST", path, `{"all":true,"dry_run":true,"error":"`+wrong+`"}`, customer)
		if dryRun.Object(t)["count"] != 1.0 {
			t.Error("a dry run tells a wrong guess from the right one")
		}
	})
}

// A plugin may put its config into a request, also in a replay with a chain that the webhook no longer has.
func TestCustomersCannotMoveAPluginsConfig(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "sign", "export default e => e")
		subscribe := func(config string) string {
			const settings = `,"customer":"green","plugins":[{"name":"sign","config":`
			return "/api/webhooks/" + n.Subscribe(t, "https://a.example/", settings+config+`}]`).ID
		}
		configured, plain := subscribe(`{"key":"s3cret"}`), subscribe("null")
		admin, customer := signIn(t, n)
		n.Must(t, 200, "PATCH", plain, `{"url":"https://other.example/"}`, customer)
		n.Must(t, 200, "PATCH", configured, `{"url":"https://a.example/new"}`, customer)
		n.Must(t, 400, "PATCH", configured, `{"url":"https://other.example/"}`, customer)
		n.Must(t, 200, "PATCH", configured, `{"plugins":[]}`, admin, servertest.Confirmed)
		n.Must(t, 400, "PATCH", configured, `{"url":"https://other.example/"}`, customer)
	})
}
