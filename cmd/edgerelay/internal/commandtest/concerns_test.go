package commandtest_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// causes has a way to cause each kind of concern.
var causes = map[concern.Kind]struct {
	// inAlarm is a part of its line in delivery.needs_attention, or "" if the kind raises no alarm.
	inAlarm string
	cause   func(*testing.T, *servertest.Node)
}{
	concern.KindReceiverDown: {"Every attempt fails", func(t *testing.T, n *servertest.Node) {
		n.Subscribe(t, servertest.Respond(t, 400, ""), `,"max_retries":1`)
		n.PublishOrder(t)
	}},
	concern.KindState:  {"The filter fails", failInFilter},
	concern.KindFailed: {"1 delivery has failed", failInFilter},
	concern.KindUnsent: {"1 event was skipped", func(t *testing.T, n *servertest.Node) {
		n.Must(t, 200, "PATCH", "/api/webhooks/"+skipWhileOff(t, n), `{"is_active":true}`)
	}},
	concern.KindSwitchedOff: {"", func(t *testing.T, n *servertest.Node) { skipWhileOff(t, n) }},
	concern.KindLate: {"1 delivery waits", func(t *testing.T, n *servertest.Node) {
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		n.PublishOrder(t)
	}},
	concern.KindRefused: {"1 event was refused", func(t *testing.T, n *servertest.Node) {
		n.Must(t, 400, "POST", "/api/events", "{")
	}},
	concern.KindInbound: {"shop refuses all requests", func(t *testing.T, n *servertest.Node) {
		sendOrders(t, n.AddShop(t), 12, "wrong", 401)
	}},
	concern.KindKept: {"shop keeps 1 request", func(t *testing.T, n *servertest.Node) {
		n.Must(t, 201, "POST", "/api/plugins?name=way-in", `export default ({body}) => { delete body.customer.phone }`,
			"Content-Type: text/javascript")
		shop := n.AddShop(t)
		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"plugin":{"name":"way-in"}}`)
		sendOrders(t, shop, 1, servertest.ShopSecret, 200)
	}},
	concern.KindNoWebhook: {"reach no webhook", func(t *testing.T, n *servertest.Node) {
		sendOrders(t, n.AddShop(t), 20, servertest.ShopSecret, 200)
	}},
	concern.KindSilence: {"has got no order.created", func(t *testing.T, n *servertest.Node) {
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), "").ID
		for minute := range 36 {
			if minute == 24 {
				n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"filter":"false"}`)
			}
			publishOrders(t, n, 4)
			<-time.After(time.Minute)
		}
	}},
	concern.KindCustomers: {"5 customers are failing", func(t *testing.T, n *servertest.Node) {
		customer := func(i int) string { return fmt.Sprintf(`,"customer":"c%d"`, i) }
		for i := range 5 {
			n.Subscribe(t, servertest.Respond(t, 400, ""), `,"max_retries":1`+customer(i))
		}
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(5, customer))
	}},
	concern.KindLimit: {"", func(t *testing.T, n *servertest.Node) {
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"rate_limit":{"per_second":0.1,"burst":1}`)
		publishOrders(t, n, 100)
	}},
	concern.KindAdvice: {"", func(t *testing.T, n *servertest.Node) {
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"Old","url":"https://example.com","events":["webhook.disabled"]}`)
	}},
}

func failInFilter(t *testing.T, n *servertest.Node) {
	n.Subscribe(t, servertest.Respond(t, 200, ""), `,"filter":"data.missing > 1"`)
	n.PublishOrder(t)
}

// skipWhileOff returns the id of a webhook that is off and has skipped an event.
func skipWhileOff(t *testing.T, n *servertest.Node) string {
	id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"is_active":false`).ID
	<-time.After(time.Second)
	n.PublishOrder(t)
	return id
}

func sendOrders(t *testing.T, shop servertest.Inbound, count int, secret string, status int) {
	for i := range count {
		shop.Send(t, status, "{}", servertest.ShopifyHeaders(secret, "orders/create", fmt.Sprint(i), "{}")...)
		<-time.After(time.Second)
	}
}

// subscribeToAlarms returns a function that returns the bodies of all events delivery.needs_attention so far.
func subscribeToAlarms(t *testing.T, n *servertest.Node) func() string {
	var mu sync.Mutex
	var bodies strings.Builder
	receiver := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		io.Copy(&bodies, r.Body)
	}))
	n.Must(t, 201, "POST", "/api/webhooks",
		`{"name":"Alerts","url":"`+receiver.URL+`","events":["delivery.needs_attention"]}`)

	return func() string {
		mu.Lock()
		defer mu.Unlock()
		return bodies.String()
	}
}

// The overview and doctor show each concern. A problem is also in the statistics, the metrics and a system event.
func TestEachKindOfConcernReachesItsOutputs(t *testing.T) {
	for kind, c := range causes {
		t.Run(string(kind), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t, servertest.AllowLoopback...)
				alarms := subscribeToAlarms(t, n)
				c.cause(t, n)
				<-time.After(5 * time.Minute)

				var listed []client.Concern
				n.Must(t, 200, "GET", "/api/attention", "").Into(t, &listed)
				i := slices.IndexFunc(listed, func(c client.Concern) bool { return c.Kind == string(kind) })
				if i < 0 {
					t.Fatalf("the overview has only %+v", listed)
				}
				clitest.Run(t, n.URL, "doctor").Want(t, 0, cli.WithLocalTimes(listed[i].Message))

				var stats struct{ Attention struct{ Needed bool } }
				n.Must(t, 200, "GET", "/api/stats?window=1h", "").Into(t, &stats)
				for output, hasAlarm := range map[string]bool{
					"overview":      listed[i].Severity == string(concern.SeverityProblem),
					"statistics":    stats.Attention.Needed,
					"metrics":       strings.Contains(n.Metrics(t), `edgerelay_attention_alarm{kind="`+string(kind)+`"`),
					"system events": alarms() != "" && strings.Contains(alarms(), c.inAlarm),
				} {
					if hasAlarm != (c.inAlarm != "") {
						t.Errorf("alarm in the %s: %t. Listed: %+v. Sent: %s", output, hasAlarm, listed, alarms())
					}
				}
			})
		})
	}
}

// The tests check each response against the API's description, so that has all kinds.
func TestEachKindOfConcernHasACauseAndEachAlarmAnAlertRule(t *testing.T) {
	description := servertest.ReadFile(t, "relay/internal/api/openapi/health.yaml")
	kinds := regexp.MustCompile(`(?s)\n    Concern:.*?kind: \{enum: \[(.*?)\]`).FindStringSubmatch(description)[1]
	rules := servertest.ReadFile(t, "cluster/deploy/monitoring/alerts.yaml")

	for kind := range strings.SplitSeq(kinds, ", ") {
		c, hasCause := causes[concern.Kind(kind)]
		if !hasCause {
			t.Errorf("%s is missing in causes", kind)
		}

		hasRule := strings.Contains(rules, `edgerelay_attention_alarm{kind="`+kind+`"}`)
		if isAlarm := c.inAlarm != ""; hasRule != isAlarm {
			t.Errorf("%s raises an alarm: %t, has an alert rule: %t", kind, isAlarm, hasRule)
		}
	}
}
