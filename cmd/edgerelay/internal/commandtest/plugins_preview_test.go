package commandtest_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// pushShape uploads a script whose function has a body, as the plugin shape.
func pushShape(t *testing.T, server, body string, flags ...string) clitest.Result {
	file := filepath.Join(t.TempDir(), "shape.js")
	if err := os.WriteFile(file, []byte("export default (e, ctx) => { "+body+"; return e }"), 0o600); err != nil {
		t.Fatal(err)
	}
	return clitest.Run(t, server, append([]string{"plugins", "push", file}, flags...)...)
}

// startWithShape starts a node that has five events, and a webhook that uses the newest version of the plugin shape.
func startWithShape(t *testing.T) *servertest.Node {
	n := servertest.Start(t)
	for i := range 5 {
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"id":"e%d","event":"order.created","data":{"n":%[1]d}}`, i))
	}
	n.Pushed(t, "shape", "echo")
	n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape"}]`)
	return n
}

func TestPushShowsPreview(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		s := pushShape(t, n.URL, "if (e.data.n === 1) e.data.n = 'one'; if (e.data.n === 2) ctx.setHeader('X-Key', 'open-sesame')").
			Want(t, 0, "shape@2", "5 events: 3 same, 2 changed", `+ …`, `"data":{"n":"one"}}`, "headers differ: X-Key")
		if strings.Contains(s.Out, "open-sesame") {
			t.Errorf("the value of a header is shown:\n%s", s.Out)
		}
		var got struct {
			client.Plugin
			Preview client.PluginPreview
		}
		s = pushShape(t, n.URL, "if (e.data.n === 0) throw 1", "-o", "json").Want(t, 0, "newly fails in 1 delivery")
		if err := json.Unmarshal([]byte(s.Out), &got); err != nil || got.Version != 3 || got.Preview.Webhooks[0].NewlyFailing != 1 {
			t.Errorf("%v: %s", err, s.Out)
		}
	})
}

func TestCorrectingAScriptOffersAResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		if s := pushShape(t, n.URL, "throw 1").Want(t, 0); strings.Contains(s.Err, "--missing") {
			t.Errorf("a version that delivers nothing offers a resend: %s", s.Err)
		}

		n.PublishOrder(t)
		servertest.Eventually(t, "the failure", func() bool {
			return strings.Contains(clitest.Run(t, n.URL, "webhooks", "failures").Out, "fail_")
		})
		pushShape(t, n.URL, "").Want(t, 0, "edgerelay webhooks resend ", "--missing --since")
	})
}

func TestStrictPushRefusesFailingVersions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		pushShape(t, n.URL, "if (e.data.n === 3) throw new Error('three')", "--strict").Want(t, 1, "newly failing: e3", "three", "nothing was uploaded")
		pushShape(t, n.URL, "throw 1", "--strict", "--name=unused").Want(t, 1, "failed its test")
		n.Must(t, 404, "GET", "/api/plugins/unused", "")
		pushShape(t, n.URL, "e.more = 1", "--strict").Want(t, 0, "shape@2", "5 changed")
	})
}

func TestPushWhenThePreviewFails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		node, _ := url.Parse(startWithShape(t).URL)
		direct := &http.Transport{DialContext: servertest.Dial, DisableKeepAlives: true}
		proxy := servertest.NewServer(t, &httputil.ReverseProxy{Transport: direct, Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(node)
			r.Out.URL.Path = strings.Replace(r.Out.URL.Path, "/preview", "/unknown", 1)
		}})
		pushShape(t, proxy.URL, "e.more = 1", "--strict").Want(t, 1, "nothing was uploaded")
		pushShape(t, proxy.URL, "e.more = 2").Want(t, 0, "shape@2", "there is no preview")
	})
}

func TestStrictPushNeedsEnoughOfAPreviewThatTimedOut(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		for preview, code := range map[string]int{
			`{"webhooks":[{"events":40,"timed_out":true}]}`:                 1,
			`{"webhooks":[{"events":40}],"left_out":1}`:                     1,
			`{"webhooks":[{"events":600},{"events":400,"timed_out":true}]}`: 0,
		} {
			node := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if code != 0 && !strings.HasSuffix(r.URL.Path, "/preview") {
					t.Errorf("%s: %s %s", preview, r.Method, r.URL)
				}
				fmt.Fprintf(w, `{"success":true,"data":%s}`, preview)
			}))
			pushShape(t, node.URL, "", "--strict", "-o", "json").Want(t, code)
		}
	})
}

func TestStrictPushWithSampleThatDoesNotFit(t *testing.T) {
	for _, event := range []string{"order.created", "stock.new"} { // stock.new has no sample
		t.Run(event, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				clitest.Run(t, n.URL, "event-types", "put", "stock.new").Want(t, 0)
				pushShape(t, n.URL, "e.data.sku.trim()").Want(t, 0)
				clitest.Run(t, n.URL, "webhooks", "create", "--url=http://127.0.0.1:1/", "--events", event, "--plugin=shape", "--paused").Want(t, 0)
				pushShape(t, n.URL, "throw 1", "--strict").Want(t, 1, "failed its test with the sample of "+event)
				n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":{"sku":"a"}}`)
				pushShape(t, n.URL, "e.data.sku.trim() /* harmless */", "--strict").Want(t, 0, "shape@2", "1 same", event+": ")
				pushShape(t, n.URL, "throw 1").Want(t, 0, "shape@3")
				pushShape(t, n.URL, "throw 2", "--strict").Want(t, 1, "1 same", "failed its test")
			})
		})
	}
}

func TestStoredEventsOverruleTheSample(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		pushShape(t, n.URL, "e.data.n.toFixed()", "--strict").Want(t, 0, "5 same", "shape@2")
		pushShape(t, n.URL, "e.data.n.toFixed()", "--strict", "--name=unused").Want(t, 0, "unused@1")

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.updated","data":{"sku":"a"}}`)
		pushShape(t, n.URL, "e.data.sku.trim()", "--strict").Want(t, 1, "failed its test")
		pushShape(t, n.URL, "e.data.sku += e.data.sku.trim()", "--strict", "--name=other").Want(t, 0, "order.updated: output")
	})
}

func TestOnlyTheNewestEventOfItsTypeOverrulesASample(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"paused":true,"plugins":[{"name":"shape"}]`)
		publishAndPush := func(event, data string, status int) {
			t.Helper()
			const script = `export default e => { if (e.event === "order.created") e.data.sku.trim() }`
			n.Must(t, 202, "POST", "/api/events", `{"event":"`+event+`","data":`+data+`}`)
			n.Must(t, status, "POST", "/api/plugins?name=shape&event=order.created&on_failed_trial=reject", script,
				"Content-Type: text/javascript")
		}

		publishAndPush("order.updated", `{}`, 409)

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"sku":"a"}}`)
		publishAndPush("order.created", `{}`, 409)
		publishAndPush("order.created", `{"sku":"a"}`, 201)
	})
}

func TestListShowsTheUseOfOlderVersions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushShape(t, n.URL, "throw 1").Want(t, 0)
		pushShape(t, n.URL, "return e").Want(t, 0)
		clitest.Run(t, n.URL, "plugins", "list").Want(t, 0, "unused")

		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@1","on_error":"drop"}]`)
		clitest.Run(t, n.URL, "plugins", "list").Want(t, 0, "active")

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		servertest.Eventually(t, "the plugin is failing", func() bool {
			return strings.Contains(clitest.Run(t, n.URL, "plugins", "list").Out, "failing")
		})
		clitest.Run(t, n.URL, "plugins", "list", "shape").Want(t, 0, "unused", "failing")
	})
}

func TestStrictPushForWebhookThatNamesVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Pushed(t, "shape", "echo")
		n.Subscribe(t, "http://127.0.0.1:1/", `,"plugins":[{"name":"shape@1","config":{"key":"k"}}]`)
		pushShape(t, n.URL, "ctx.config.key.trim()", "--strict").
			Want(t, 0, "no events were compared for 1 webhook", "--plugin shape@2 --dry-run")
	})
}

func TestDryRunOfPushUploadsNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		pushShape(t, n.URL, "throw new Error('broken')", "--dry-run").Want(t, 0, "5 newly failing", "order.created: error")
		pushShape(t, n.URL, "throw 1", "--dry-run", "--strict").Want(t, 1, "failed its test")
		pushShape(t, n.URL, "", "--dry-run", "--strict").Want(t, 0, "5 same", "Nothing was uploaded")
		n.Must(t, 404, "GET", "/api/plugins/shape@2", "")
	})
}

func TestPushPrintsPreviewBeforeVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		if s := pushShape(t, startWithShape(t).URL, "").Want(t, 0, "shape@2"); !strings.HasPrefix(s.Out, "preview for") {
			t.Error(s.Out)
		}
	})
}
