package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// subscribeOnce creates a webhook whose deliveries fail at the first attempt that counts.
func subscribeOnce(t *testing.T, n *servertest.Node, url, auth string) (id string) {
	t.Helper()
	return n.Subscribe(t, url, `,"max_retries":1,"timeout_seconds":10,"auth":`+auth).ID
}

func publishOrders(t *testing.T, n *servertest.Node, count int) {
	t.Helper()
	for range count {
		n.PublishOrder(t)
	}
}

func needsLogin(t *testing.T, n *servertest.Node, id string) bool {
	t.Helper()
	return strings.Contains(n.Must(t, 200, "GET", "/api/webhooks/"+id, "").Raw, `"login_needed"`)
}

// Three nodes and two webhooks share a grant. Each round needs exactly one refresh.
func TestRefreshTokenSurvivesRestartsAndNewLeaders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		p.SetDelay(time.Second)
		c := servertest.StartCluster(t, 3)
		auth := p.LogIn()
		subscribeOnce(t, c.Node(0), p.URL, auth)
		subscribeOnce(t, c.Node(1), p.URL, auth)

		rounds := 0
		round := func(node int) {
			t.Helper()
			rounds++
			time.Sleep(servertest.TokenLifetime)
			publishOrders(t, c.Node(node), 12)
			p.Wait(t, 24*rounds)
			time.Sleep(time.Second) // for the outcomes to be stored
			if s := p.Stats(); s.Refreshes != rounds || s.Refusals != 0 {
				t.Fatalf("%d refreshes and %d refusals in %d rounds", s.Refreshes, s.Refusals, rounds)
			}
		}
		round(0)

		leader := c.Node(0).Leader(t, 0)
		c.Node(leader).Kill()
		round((leader + 1) % 3)

		c.Restart(leader)
		c.Node(0).Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		for i := range 3 {
			c.Node(i).Kill()
		}
		c.Restart(0, 1, 2)
		round(0)

		n := c.Node(0)
		backup := n.BackupContent(t, p.URL)
		for _, secret := range p.Stats().Secrets {
			files := clustertest.FilesWith(n.Disk(), n.Dir, secret)
			if len(files) > 0 || clustertest.Reveals([]byte(backup+n.Log()), secret) {
				t.Errorf("a token is readable in the backup, the log or %v", files)
			}
		}
	})
}

// startRefresh makes a node ask the provider, and returns before the answer arrives.
func startRefresh(t *testing.T, n *servertest.Node, p *servertest.Provider) (webhook string) {
	p.SetDelay(5 * time.Second)
	webhook = n.Subscribe(t, p.URL, `,"max_retries":1,"timeout_seconds":1,"auth":`+p.LogIn()).ID
	n.Try(t, webhook)
	p.SetDelay(0)
	return webhook
}

func TestNewRefreshTokenIsKeptUntilThereIsAMajority(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		c := servertest.StartCluster(t, 3)
		startRefresh(t, c.Node(0), p)

		c.Node(1).Kill()
		c.Node(2).Kill()
		time.Sleep(time.Minute)
		if !strings.Contains(c.Node(0).Log(), "keep this node running") {
			t.Error("the log doesn't say that only this node has the token")
		}
		c.Restart(1, 2)

		publishOrders(t, c.Node(1), 12)
		p.Wait(t, 12)
	})
}

func TestStoppingNodeStoresItsRefreshToken(t *testing.T) {
	servertest.OnOneNode(t, servertest.NeedsMajority)
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		startRefresh(t, n, p)

		n.Stop()
		time.Sleep(servertest.TokenLifetime)
		n.Restart().PublishOrder(t)
		p.Wait(t, 1)
	})
}

// The new refresh token is lost with the node, but no delivery is.
func TestCrashDuringRefreshAsksForLogin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		id := startRefresh(t, n, p)

		n.Kill()
		n = n.Restart()
		n.PublishOrder(t)
		servertest.Eventually(t, "the refusal", func() bool { return needsLogin(t, n, id) })

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+p.LogIn()+`}`)
		p.Wait(t, 1)
	})
}

func TestChangesKeepTheCurrentRefreshToken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		auth := p.LogIn()
		id := subscribeAndTest(t, n, p, auth)
		path := "/api/webhooks/" + id

		otherClient := strings.Replace(auth, `"shop"`, `"till"`, 1)
		shown := string(n.Must(t, 200, "GET", path, "").Body.Data)
		for _, change := range []string{`{"name":"b"}`, `{"auth":` + auth + `}`, `{"auth":` + otherClient + `}`, shown} {
			n.Must(t, 200, "PATCH", path, change)
			time.Sleep(servertest.TokenLifetime)
			if a := n.Try(t, id); a.Code != 200 {
				t.Fatalf("%+v after %s", a, change)
			}
		}

		successor := subscribeOnce(t, n, p.URL, auth)
		n.Must(t, 200, "DELETE", path, "")
		time.Sleep(servertest.TokenLifetime)
		if a := n.Try(t, successor); a.Code != 200 {
			t.Errorf("a new webhook with the first token: %+v", a)
		}

		foreign := n.Subscribe(t, p.URL, `,"auth":`+auth+`,"customer":"other"`).ID
		if a := n.Try(t, foreign); a.Code == 200 {
			t.Error("a customer's webhook has got the tokens of the tenant")
		}
	})
}

func TestLoginStaysSharedIfOneWebhookGetsAnotherClient(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		auth := p.LogIn()
		unchanged := subscribeAndTest(t, n, p, auth)
		changed := subscribeOnce(t, n, p.URL, auth)

		otherClient := strings.Replace(auth, `"shop"`, `"till"`, 1)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+changed, `{"auth":`+otherClient+`}`)
		added := subscribeOnce(t, n, p.URL, otherClient)

		for _, id := range []string{changed, unchanged, added} {
			time.Sleep(servertest.TokenLifetime)
			same(t, "error", n.Try(t, id).Error, "")
		}
	})
}

func TestWebhookJoinsItsLoginOnceTheTokenURLIsCorrected(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		auth := p.LogIn()
		subscribeAndTest(t, n, p, auth)
		id := subscribeOnce(t, n, p.URL, strings.Replace(auth, p.URL, servertest.Respond(t, 404, ""), 1))

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+auth+`}`)
		same(t, "error", n.Try(t, id).Error, "")
	})
}

func TestCorrectedTokenURLEndsTheWaitOfAllWebhooks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		auth := p.LogIn()
		unchanged := subscribeAndTest(t, n, p, auth)
		changed := subscribeOnce(t, n, p.URL, auth)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+changed, `{"auth":`+strings.Replace(auth, "/token", "/sandbox/token", 1)+`}`)
		n.Try(t, changed)
		same(t, "needs a login", needsLogin(t, n, unchanged), true)
		n.PublishOrder(t)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+changed, `{"auth":`+auth+`}`)
		p.Wait(t, 1+2)
	})
}

func TestSpentTokenDoesNotReplaceARefusedOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		first := p.LogIn()
		id := subscribeAndTest(t, n, p, first)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+p.LogIn()+`}`)
		n.Try(t, id)

		p.LogIn() // revokes the grant
		time.Sleep(servertest.TokenLifetime)
		n.Try(t, id)

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+first+`}`)
		same(t, "needs a login", needsLogin(t, n, id), true)
	})
}

func TestRefreshTokenIsRecognizedWithAnotherClient(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		wantWarning := func(id, auth, code string) {
			t.Helper()
			change := `{"auth":` + strings.Replace(auth, `"shop"`, `"till"`, 1) + `}`
			if got := n.Must(t, 200, "PATCH", "/api/webhooks/"+id, change).Raw; !strings.Contains(got, code) {
				t.Errorf("%s is missing in %s", code, got)
			}
		}

		first := p.LogIn()
		id := subscribeAndTest(t, n, p, first)
		wantWarning(n.Subscribe(t, p.URL, "").ID, first, "refresh_token_in_use")

		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+p.LogIn()+`}`)
		wantWarning(id, first, "refresh_token_kept")
	})
}

func TestBatchWaitsWholeForANewLogin(t *testing.T) {
	servertest.OnOneNode(t, servertest.BatchPerPartition)
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		path := "/api/webhooks/" + subscribeOnce(t, n, p.URL, p.LogIn()+`,"batch":{}`)

		p.LogIn() // revokes the grant
		publishOrders(t, n, 4)
		awaitText(t, n, path, "login_needed")

		n.Must(t, 200, "PATCH", path, `{"auth":`+p.LogIn()+`}`)
		awaitText(t, n, path+"/stats", `"succeeded":4,`)
		same(t, "requests", len(p.Stats().Deliveries), 1)
	})
}

// subscribeAndTest creates a webhook whose first refresh token has been replaced.
func subscribeAndTest(t *testing.T, n *servertest.Node, p *servertest.Provider, auth string) (id string) {
	t.Helper()
	id = subscribeOnce(t, n, p.URL, auth)
	if a := n.Try(t, id); a.Code != 200 {
		t.Fatalf("%+v", a)
	}
	return id
}

func TestDeadGrantHoldsDeliveriesUntilNewLogin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		p := servertest.StartProvider(t)
		n := servertest.Start(t)
		auth := p.LogIn()
		ids := []string{subscribeAndTest(t, n, p, auth), subscribeOnce(t, n, p.URL, auth)}

		p.LogIn() // revokes the grant
		publishOrders(t, n, 5)
		time.Sleep(10 * time.Second)
		n = n.Restart()
		publishOrders(t, n, 5)
		time.Sleep(10 * time.Second)

		problems := n.Must(t, 200, "GET", "/api/problems", "").Raw
		if strings.Count(problems, `"login_needed"`) != 2 || p.Stats().Refusals != 1 {
			t.Errorf("after %d refusals: %s", p.Stats().Refusals, problems)
		}
		if a := n.Try(t, ids[0]); !strings.HasSuffix(a.Error, "needs a new login: it answered 400 invalid_grant") {
			t.Errorf("the test ended with %+v", a)
		}

		auth = p.LogIn()
		for _, id := range ids {
			n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"auth":`+auth+`}`)
		}
		p.Wait(t, 1+20)
	})
}

// The answers follow each other for one webhook. So a test event also ends a hold if the token works again.
func TestAnswersToARefresh(t *testing.T) {
	steps := []struct {
		wantSent string
		status   int
		answer   string
		wantHold bool
	}{
		{"r1", 200, `{"access_token":"a","expires_in":1}`, false},
		{"r1", 200, `access_token=a&expires_in=1&refresh_token=r2`, false},
		{"r2", 200, `{"refresh_token":"r3"}`, false},
		{"r3", 503, `{"error":"invalid_grant"}`, false},
		{"r3", 401, `{"error":"invalid_client"}`, false},
		{"r3", 200, `{"error":"invalid_grant"}`, true},
		{"r3", 200, `{"access_token":"a","expires_in":1,"refresh_token":null}`, false},
		{"r3", 400, `{"message":"missing or unknown refresh token"}`, true},
		{"r3", 200, `{"access_token":"a","expires_in":1,"error":{"code":"ok"}}`, false},
		{"r3", 401, `{"error":{"code":"refresh_token_invalidated"}}`, true},
	}

	servertest.Run(t, func(t *testing.T) {
		var requests atomic.Int64
		provider := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			step := steps[requests.Add(1)-1]
			if r.FormValue("refresh_token") != step.wantSent || r.FormValue("client_id") != "public" {
				t.Errorf("%+v got %v", step, r.Form)
			}
			w.WriteHeader(step.status)
			fmt.Fprint(w, step.answer)
		}))
		n := servertest.Start(t)
		id := subscribeOnce(t, n, servertest.Respond(t, 200, ""), `{"type":"oauth2","grant":"refresh_token",
			"token_url":"`+provider.URL+`","client_id":"public","refresh_token":"r1\n"}`)

		for _, step := range steps {
			if a := n.Try(t, id); needsLogin(t, n, id) != step.wantHold {
				t.Errorf("%+v ended with %+v", step, a)
			}
			time.Sleep(5 * time.Second)
		}
	})
}
