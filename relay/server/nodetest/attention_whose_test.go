package nodetest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// wantConcerns checks the severities and kinds of a tenant's concerns, and that the statistics and metrics agree.
func wantConcerns(t *testing.T, n *servertest.Node, want string, headers ...string) {
	t.Helper()
	<-time.After(11 * time.Second)

	var concerns []struct{ Severity, Kind string }
	response := n.Must(t, 200, "GET", "/api/attention", "", headers...)
	response.Into(t, &concerns)
	var got []string
	for _, c := range concerns {
		got = append(got, c.Severity+" "+c.Kind)
	}
	if strings.Join(got, ", ") != want {
		t.Fatalf("got %s, want %q", response.Raw, want)
	}

	needed := strings.HasPrefix(want, "problem")
	if attentionOf(t, n, headers...).Needed != needed {
		t.Fatalf("attention.needed disagrees with %q", want)
	}
	if len(headers) == 0 && strings.Contains(n.Metrics(t), "edgerelay_attention_alarm{") != needed {
		t.Fatalf("the metrics disagree with %q", want)
	}
}

func TestCustomersRaiseAnAlarmOnlyIfManyFailTogether(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, servertest.AllowLoopback...)
		dead := servertest.Respond(t, 500, "")
		for i := range 24 {
			n.Subscribe(t, dead, fmt.Sprintf(`,"customer":"c%d"`, i))
		}
		fail := func(first, count int) {
			customer := func(i int) string { return fmt.Sprintf(`,"customer":"c%d"`, first+i) }
			n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(count, customer))
		}

		fail(0, 4)
		<-time.After(16 * time.Minute)
		fail(4, 4)
		wantConcerns(t, n, "notice customers")
		if got := attentionOf(t, n).Attention; got != (concern.Attention{Customers: 8}) {
			t.Errorf("got %+v", got)
		}

		fail(8, 3)
		wantConcerns(t, n, "problem customers")
	})
}

func TestStrangersAtAnEndpointRaiseNoAlarmAndHideNoWrongSecret(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		url := servertest.Respond(t, 200, "")
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"ERP","url":"`+url+`","events":["shop.*"]}`)
		send := func(status int, secret string) {
			<-time.After(time.Second)
			id := fmt.Sprint(time.Now().UnixMilli())
			shop.Send(t, status, "{}", servertest.ShopifyHeaders(secret, "orders/create", id, "{}")...)
		}

		for range 3 {
			send(200, servertest.ShopSecret)
			for range 12 {
				shop.Send(t, 401, "{}")
				send(401, "guess")
			}
		}
		wantConcerns(t, n, "notice refused_events")

		<-time.After(time.Minute)
		wantConcerns(t, n, "problem inbound_refused")

		send(200, servertest.ShopSecret)
		send(401, "guess")
		<-time.After(11 * time.Minute)
		wantConcerns(t, n, "notice refused_events")
	})
}

func TestUnknownURLRaisesAnAlarmIfItTakesThePlaceOfOrders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		shop := n.AddShop(t)
		n.Must(t, 200, "DELETE", "/api/inbound/shop", "")

		shop.Send(t, 404, "{}")
		wantConcerns(t, n, "notice refused_events")

		sendForNineMinutes := func() {
			for range 18 {
				shop.Send(t, 404, "{}")
				<-time.After(30 * time.Second)
			}
		}
		sendForNineMinutes()
		wantConcerns(t, n, "warning refused_events")

		<-time.After(2 * time.Minute)
		n.PublishOrder(t)
		sendForNineMinutes()
		wantConcerns(t, n, "problem refused_events")

		n.PublishOrder(t)
		wantConcerns(t, n, "warning refused_events")
	})
}

func TestImportBehindItsRateLimitIsLateOnlyIfTheReceiverFails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var status atomic.Int32
		status.Store(200)
		rc := servertest.Receive(t, func(*http.Request) int { return int(status.Load()) })
		n.Subscribe(t, rc.URL, `,"rate_limit":{"per_second":0.1,"burst":1},"retry":{"preset":"1d"}`)
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(100, func(int) string { return "" }))

		<-time.After(concern.LateAfter + time.Minute)
		wantConcerns(t, n, "notice limit")

		status.Store(500)
		<-time.After(concern.LateAfter)
		wantAttention(t, n, concern.Attention{Webhooks: 1, Late: 1})
	})
}

func TestTenfoldGrowthIsANewAlarm(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var alerts atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			alerts.Add(1)
			return 200
		})
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Alerts","url":"`+rc.URL+`","events":["delivery.*"]}`)

		for _, step := range []struct{ refusals, alarms int }{{1, 1}, {8, 1}, {1, 2}, {90, 3}} {
			for range step.refusals {
				n.Must(t, 400, "POST", "/api/events", "{")
			}
			<-time.After(4 * time.Minute)

			series := strings.Count(n.Metrics(t), "edgerelay_attention_alarm{")
			if int(alerts.Load()) != step.alarms || series != step.alarms {
				t.Fatalf("%+v: %d system events and %d series", step, alerts.Load(), series)
			}
		}
	})
}
