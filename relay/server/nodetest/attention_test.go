package nodetest_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const asOperator = "Authorization: Bearer " + servertest.AdminKey

type attention struct {
	concern.Attention
	Needed bool
}

func attentionOf(t *testing.T, n *servertest.Node, headers ...string) attention {
	t.Helper()
	var stats struct{ Attention attention }
	n.Must(t, 200, "GET", "/api/stats?window=1h", "", headers...).Into(t, &stats)
	return stats.Attention
}

// wantAttention checks the figures after the nodes have had time to count them.
func wantAttention(t *testing.T, n *servertest.Node, want concern.Attention, headers ...string) {
	t.Helper()
	<-time.After(6 * time.Second)
	if got := attentionOf(t, n, headers...); got.Attention != want || got.Needed != (want != concern.Attention{}) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func TestEveryNodeSeesRefusedAndMissedEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"is_active":false`).ID
		<-time.After(time.Second)
		n.PublishOrder(t)
		wantAttention(t, n, concern.Attention{})
		n.Must(t, 200, "PATCH", path, `{"is_active":true}`)

		n.Must(t, 400, "POST", "/api/events/batch", `[{"event":"a.b","data":{}},{"event":"order.created"}]`)
		n.AddShop(t).At(c.Node(1).API).Send(t, 401, "{}", servertest.ShopifyHeaders("wrong", "orders/create", "1", "{}")...)
		c.Node(1).Must(t, 400, "POST", "/api/events", "{")
		want := concern.Attention{Webhooks: 1, Unsent: 1, Refused: 4}
		wantAttention(t, c.Node(2), want)

		n.Kill()
		c.Restart(0)
		wantAttention(t, c.Node(0), want)

		c.Node(2).Must(t, 200, "DELETE", "/api/refused-events", "")
		c.Node(2).Must(t, 200, "POST", path+"/unsent/resend", "")
		rc.Wait(t, 1)
		wantAttention(t, c.Node(1), concern.Attention{})
	})
}

func TestOnlyOperatorsSeeStrangersAndNotForLong(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		var reader servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read","tenant":"default"}`, asOperator).
			Into(t, &reader)

		n.Must(t, 401, "POST", "/api/events?tenant=mine", servertest.Order, "Authorization: Bearer erk_guess")
		n.Must(t, 403, "POST", "/api/events?tenant=mine", servertest.Order, theirs)
		n.Must(t, 200, "DELETE", "/api/refused-events", "", mine)
		wantConcerns(t, n, "", mine)
		wantConcerns(t, n, "", reader.Header())
		wantConcerns(t, n, "notice refused_events", asOperator)

		<-time.After(15 * time.Minute)
		wantConcerns(t, n, "", asOperator)
		wantAttention(t, n, concern.Attention{Refused: 1}, theirs)
	})
}

func TestBacklogThatCannotArriveInTimeIsLateAtOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		n.Subscribe(t, url, `,"paused":true`)
		n.Subscribe(t, url, `,"rate_limit":{"per_second":0.001}`)
		n.Subscribe(t, url, `,"rate_limit":{"per_second":1}`)

		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(20, func(int) string { return "" }))
		wantAttention(t, n, concern.Attention{Webhooks: 2, Late: 2})
	})
}

func TestWebhooksWithFewAttemptsRaiseFailingOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		alerts := servertest.Receive(t, servertest.OK)
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Alerts","url":"`+alerts.URL+`","events":["webhook.*"]}`)

		var status atomic.Int32
		status.Store(503)
		rc := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
		n.Subscribe(t, rc.URL, `,"retry":{"preset":"1d"}`)

		provider := servertest.Respond(t, 400, `{"error":"invalid_grant"}`)
		n.Subscribe(t, rc.URL, `,"auth":{"type":"oauth2","grant":"refresh_token","token_url":"`+provider+
			`","client_id":"c","client_secret":"s3cret","refresh_token":"revoked"}`)

		n.PublishOrder(t)
		<-time.After(10 * time.Minute)
		status.Store(200)
		n.PublishOrder(t)

		got := alerts.Wait(t, 3)
		for i, want := range []string{"needs a new login", "deliveries are waiting", "webhook.recovered"} {
			if !strings.Contains(string(got[i].Body), want) {
				t.Errorf("alert %d is %s, want %q", i, got[i].Body, want)
			}
		}
	})
}
