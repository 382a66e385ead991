package routetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const pathToken = "a1b2c3d4e5f6a7b8c9d0"

// mirror starts a receiver that refuses each request and repeats its URL and headers. At /token it grants a token.
func mirror(t testing.TB) string {
	return servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if strings.HasPrefix(r.URL.Path, "/token") {
			if r.URL.RawQuery != "" {
				w.WriteHeader(400)
				fmt.Fprintf(w, `{"error":"unknown","error_description":"refused %s"}`, r.URL)
				return
			}
			fmt.Fprint(w, `{"access_token":"s3cret-token","token_type":"Bearer"}`)
			return
		}
		w.Header().Set("Location", r.URL.String())
		w.WriteHeader(404)
		_, password, _ := r.BasicAuth()
		fmt.Fprint(w, "refused ", r.URL, " ", r.Header["Authorization"], r.Header["X-Key"], password)
	})).URL
}

// responsesShown publishes an event, and returns everything that shows how the receiver of a webhook has refused it.
func responsesShown(t *testing.T, n *servertest.Node, webhook string, meanwhile func()) map[string]string {
	path, id := "/api/webhooks/"+webhook, n.PublishOrder(t)
	servertest.Eventually(t, "the failure", func() bool {
		return strings.Contains(n.Must(t, 200, "GET", "/api/problems", "").Raw, "refused")
	})
	meanwhile()
	shown := map[string]string{}
	for _, of := range []string{path + "/logs", path + "/replay/causes", "/api/events/" + id} {
		shown[of] = n.Must(t, 200, "GET", of, "").Raw
	}
	var problems []struct{ Message string }
	n.Must(t, 200, "GET", "/api/problems", "").Into(t, &problems)
	shown["problems"] = problems[0].Message
	return shown
}

func expectMasked(t *testing.T, shown map[string]string) {
	t.Helper()
	for where, text := range shown {
		if strings.Contains(text, "s3cret") || strings.Contains(text, pathToken) || !strings.Contains(text, "refused") {
			t.Errorf("%s shows %s", where, text)
		}
	}
}

func TestSecretsThatAReceiverRepeatsAreMasked(t *testing.T) {
	const oauth2 = `"auth":{"type":"oauth2","client_id":"a","client_secret":"b","token_url":"URL/token`
	for name, settings := range map[string]string{
		"header":       `"headers":{"X-Key":"s3cret-header"}`,
		"password":     `"auth":{"type":"basic","username":"a","password":"s3cret-password"}`,
		"access token": oauth2 + `"}`,
		"token URL":    oauth2 + `?key=s3cret-query"}`,
		"plugin":       `"plugins":[{"name":"sign","config":{"key":"s3cret-config"}}]`,
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n, url := servertest.Start(t), mirror(t)
				if name == "plugin" {
					pushScript(t, n, "sign", "export default (event, ctx) => { ctx.setHeader('X-Key', ctx.config.key) }")
				}
				settings := `,"max_retries":1,` + strings.ReplaceAll(settings, "URL", url)
				w := n.Subscribe(t, url+"/hooks/"+pathToken+"?key=s3cret-query", settings)
				// The webhook then no longer has the secrets, so they must have been masked before they were stored.
				shown := responsesShown(t, n, w.ID, func() {
					n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"url":"`+url+`","headers":null,"auth":null}`)
				})
				expectMasked(t, shown)
			})
		})
	}
}

func TestConfigThatAPluginRepeatsIsMasked(t *testing.T) {
	for name, end := range map[string]string{
		"in the answer": "return {key: ctx.config.key}",
		"in the reason": "throw new Error('refused ' + ctx.config.key)",
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				pushScript(t, n, "tell", "export default (event, ctx) => { if (!ctx.config?.key) return; "+
					"console.log(JSON.stringify(ctx.config)); "+end+" }")
				w := n.Subscribe(t, servertest.Respond(t, 404, "refused key-of-the-config"),
					`,"max_retries":1,"plugins":[{"name":"tell","config":{"key":"key-of-the-config"}}]`)
				shown := responsesShown(t, n, w.ID, func() {})
				path := "/api/webhooks/" + w.ID + "/logs"
				var attempts []struct{ Error, Response, Plugins any }
				n.Must(t, 200, "GET", path, "").Into(t, &attempts)
				shown[path] = fmt.Sprint(attempts) // without the request, which has what the plugin wrote
				for where, text := range shown {
					if strings.Contains(text, "key-of-the-config") || !strings.Contains(text, "refused ***") {
						t.Errorf("%s shows %s", where, text)
					}
				}
			})
		})
	}
}

func TestSignaturesThatAReceiverRepeatsAreMasked(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			for _, name := range []string{"X-Webhook-Signature", "webhook-signature", "X-Shop"} {
				fmt.Fprint(w, r.Header.Get(name), " ")
			}
		}))
		w := n.Subscribe(t, rc.URL, `,"signature":{"headers":{"X-Shop":"t=1,v1={signature}"}}`)
		var attempt struct{ Response struct{ Body string } }
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/test", `{}`).Into(t, &attempt)
		if want := "*** v1,*** t=1,*** "; attempt.Response.Body != want {
			t.Errorf("%q, want %q", attempt.Response.Body, want)
		}
	})
}
