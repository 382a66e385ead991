package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// startProvider starts an identity provider that knows one client, and counts its tokens.
func startProvider(t *testing.T) (url string, tokens *atomic.Int64) {
	tokens = new(atomic.Int64)
	p := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id != "shop" || secret != "s3cret" || r.FormValue("audience") != "orders" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client"}`)
			return
		}
		fmt.Fprintf(w, `{"access_token":"t0ken-%d","expires_in":3600}`, tokens.Add(1))
	}))
	return p.URL + "/token", tokens
}

func subscribeWith(t *testing.T, n *servertest.Node, receiver, auth string) (id string) {
	t.Helper()
	body := `{"name":"n","url":"` + receiver + `","events":["order.*"],"auth":` + auth + `}`
	return n.Must(t, 201, "POST", "/api/webhooks", body).Object(t)["id"].(string)
}

// All deliveries of a webhook use one access token, also after its settings were read and sent back. No response and no
// log has the token or the client secret.
func TestReceiverGetsAccessToken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		tokenURL, tokens := startProvider(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("Authorization") != "Bearer t0ken-1" {
				return http.StatusForbidden
			}
			return http.StatusOK
		})
		n := servertest.Start(t)
		settings := func(secret string) string {
			return `{"type":"oauth2","token_url":"` + tokenURL + `","client_id":"shop","client_secret":"` + secret + `","parameters":{"audience":"orders"}}`
		}
		id := subscribeWith(t, n, rc.URL, settings("s3cret"))
		for range 30 {
			n.PublishOrder(t)
		}
		rc.Wait(t, 30)
		shown := n.Must(t, 200, "GET", "/api/webhooks/"+id, "")
		n.Must(t, 200, "PUT", "/api/webhooks/"+id, string(shown.Body.Data))
		if a := n.Try(t, id); a.Code != 200 || tokens.Load() != 1 {
			t.Errorf("%+v with %d tokens", a, tokens.Load())
		}
		log := n.Must(t, 200, "GET", "/api/webhooks/"+id+"/logs", "")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+settings("wr0ng")+`}`)
		a := n.Try(t, id)
		if want := "token: " + tokenURL + " answered 401 invalid_client"; a.Error != want {
			t.Errorf("the test ended with %+v, not %s", a, want)
		}
		n.Stop()
		for _, text := range []string{shown.Raw, log.Raw, n.Log()} {
			for _, secret := range []string{"s3cret", "wr0ng", "t0ken"} {
				if at := strings.Index(text, secret); at >= 0 {
					t.Errorf("%s is shown: %.200s", secret, text[max(0, at-100):])
				}
			}
		}
	})
}

// Deliveries wait for an identity provider that asks them to, and keep their attempts. Another provider ends the wait.
func TestDeliveriesWaitForTheProvider(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		var asked atomic.Int64
		busy := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			asked.Add(1)
			w.Header().Set("Retry-After", "86400")
			w.WriteHeader(http.StatusTooManyRequests)
		}))
		auth := func(tokenURL string) string {
			return `{"type":"oauth2","token_url":"` + tokenURL +
				`","client_id":"shop","client_secret":"s3cret","parameters":{"audience":"orders"}}`
		}
		rc, n := servertest.Receive(t, servertest.OK), servertest.Start(t)
		id := subscribeWith(t, n, rc.URL, auth(busy.URL))
		for range 10 {
			n.PublishOrder(t)
			time.Sleep(time.Second)
		}
		other, _ := startProvider(t)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+auth(other)+`}`)
		rc.Wait(t, 9) // the retry of the first one is due after the wait
		if asked.Load() != 1 {
			t.Errorf("the provider was asked %d times", asked.Load())
		}
	})
}

// An identity provider that hangs delays only the webhooks that need it.
func TestSlowProviderDelaysNoOtherWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		release := make(chan struct{})
		provider := servertest.NewServer(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
		defer close(release)
		rc := servertest.Receive(t, servertest.OK)
		n := servertest.Start(t)
		subscribeWith(t, n, rc.URL, `{"type":"oauth2","token_url":"`+provider.URL+`","client_id":"a","client_secret":"b"}`)
		subscribeWith(t, n, rc.URL, `{"type":"basic","username":"a","password":"b"}`)
		for range 200 {
			n.PublishOrder(t)
		}
		for _, d := range rc.Wait(t, 200) {
			if d.Header.Get("Authorization") != "Basic YTpi" {
				t.Errorf("the receiver got %s", d.Header)
			}
		}
	})
}

func TestForbiddenRenewsOnlyATokenOfUnknownLifetime(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		receiver := servertest.Respond(t, 403, "")

		for lifetime, want := range map[string]int64{"null": 4, "3600": 1} {
			var tokens atomic.Int64
			provider := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprintf(w, `{"access_token":"t%d","expires_in":%s}`, tokens.Add(1), lifetime)
			}))
			id := subscribeOnce(t, n, receiver,
				`{"type":"oauth2","token_url":"`+provider.URL+`","client_id":"a","client_secret":"b"}`)

			for range 6 {
				n.Try(t, id)
			}
			same(t, "tokens with the lifetime "+lifetime, tokens.Load(), want)
		}
	})
}
