package nodetest_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shop is a tenant with one webhook for orders. A variation changes how it is set up, or how it publishes.
type shop struct {
	t      *testing.T
	node   *servertest.Node
	tenant string // header
	key    servertest.Key
	path   string // of the webhook
	drawn  []string

	// The odd order is the one that a fault may hit, between two ordinary ones.
	oddType, oddTotal, oddID string
	inBatch                  bool
	afterOdd                 []string // changes of the webhook

	mu      sync.Mutex
	answer  func(attempt int) int // to the odd order
	tries   int
	arrived map[string]bool
	alerts  []string
}

func (s *shop) admin(status int, method, path, body string) *servertest.Response {
	s.t.Helper()
	return s.node.Must(s.t, status, method, path, body, asOperator, s.tenant, servertest.Confirmed)
}

func (s *shop) change(settings string) { s.admin(200, "PATCH", s.path, settings) }

// during changes the webhook for the odd order only.
func (s *shop) during(settings, undo string) {
	s.change(settings)
	s.afterOdd = append(s.afterOdd, undo)
}

func (s *shop) respond(answer func(attempt int) int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

func (s *shop) breakPlugin(onError string) {
	s.node.Push(s.t, "name=broken", servertest.Guest(0, 1, 0x00), asOperator, s.tenant) // it traps
	s.during(`{"plugins":[{"name":"broken","on_error":"`+onError+`"}]}`, `{"plugins":[]}`)
}

type variation struct {
	name  string
	apply func(*shop)
}

var harmless = []variation{
	{"nothing", func(*shop) {}},
	{"published in batches", func(s *shop) { s.inBatch = true }},
	{"delivered in batches", func(s *shop) { s.change(`{"batch":{"max_wait_ms":30000}}`) }},
	{"ordered", func(s *shop) { s.change(`{"ordered":true}`) }},
	{"short pause", func(s *shop) { s.during(`{"paused":true}`, `{"paused":false}`) }},
	{"mild rate limit", func(s *shop) { s.change(`{"rate_limit":{"per_second":0.1,"burst":1}}`) }},
	{"successful retry", func(s *shop) { s.respond(func(n int) int { return []int{503, 200}[min(n, 1)] }) }},
}

var faults = []variation{
	{"bad JSON", func(s *shop) { s.oddTotal = "1,,5" }},
	{"unknown type", func(s *shop) { s.oddType = "order.craeted" }},
	{"too large", func(s *shop) { s.oddTotal = `150,"note":"` + strings.Repeat("x", 9000) + `"` }},
	{"reused id", func(s *shop) { s.oddID = "first" }},
	{"revoked key", func(s *shop) { s.node.Ask(s.t, "DELETE", "/api/keys/"+s.key.ID, "", asOperator) }},
	{"schema", func(s *shop) { s.admin(200, "PUT", "/api/event-types/order.created", strictSchema) }},
	{"filter fails on one", func(s *shop) { s.oddTotal = `"150.00"` }},
	{"filter corrected", func(s *shop) { s.during(`{"filter":"data.sum > 100"}`, `{"filter":"data.total > 100"}`) }},
	{"plugin fails", func(s *shop) { s.breakPlugin("retry") }},
	{"plugin fails and drops", func(s *shop) { s.breakPlugin("drop") }},
	{"switched off", func(s *shop) { s.during(`{"is_active":false}`, `{"is_active":true}`) }},
	{"paused", func(s *shop) { s.change(`{"paused":true}`) }},
	{"rate limit", func(s *shop) { s.change(`{"rate_limit":{"per_second":0.001,"burst":1}}`) }},
	{"receiver refuses", func(s *shop) { s.respond(func(int) int { return 422 }) }},
	{"receiver is gone", func(s *shop) { s.respond(func(int) int { return 410 }) }},
	{"long retries", func(s *shop) {
		s.change(`{"retry":{"preset":"1d"}}`)
		s.respond(func(int) int { return 503 })
	}},
}

const strictSchema = `{"schema":{"type":"object","required":["customer_name"]}}`

func openShop(t *testing.T, n *servertest.Node, name string) *shop {
	s := &shop{
		t: t, node: n, tenant: "Edgerelay-Tenant: " + name, arrived: map[string]bool{},
		oddType: "order.created", oddTotal: "150", oddID: "odd",
	}
	n.Must(t, 201, "POST", "/api/tenants", `{"name":"`+name+`"}`, asOperator)
	s.admin(201, "POST", "/api/keys", `{"name":"checkout","role":"publish","tenant":"`+name+`"}`).Into(t, &s.key)

	url := servertest.NewServer(t, s).URL
	orders := `{"name":"Orders","url":"` + url + `","events":["order.*"],"filter":"data.total > 100"}`
	s.path = "/api/webhooks/" + s.admin(201, "POST", "/api/webhooks", orders).Object(t)["id"].(string)
	s.admin(201, "POST", "/api/webhooks", `{"name":"Alerts","url":"`+url+`","events":["delivery.needs_attention"]}`)
	return s
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	has := func(order string) bool { return bytes.Contains(body, []byte(`"order":"`+order+`"`)) }

	s.mu.Lock()
	defer s.mu.Unlock()

	status := 200
	if has("odd") && s.answer != nil {
		status = s.answer(s.tries)
		s.tries++
	}
	w.WriteHeader(status)

	for _, order := range []string{"first", "odd", "last"} {
		if has(order) && status == 200 {
			s.arrived[order] = true
		}
	}
	if r.Header.Get("X-Webhook-Event") == "delivery.needs_attention" {
		s.alerts = append(s.alerts, string(body))
	}
}

func (s *shop) publish(order, id, eventType, total string) {
	event := fmt.Sprintf(`{"id":%q,"event":%q,"data":{"order":%q,"total":%s}}`, id, eventType, order, total)
	if s.inBatch {
		s.node.Ask(s.t, "POST", "/api/events/batch", "["+event+"]", s.key.Header())
	} else {
		s.node.Ask(s.t, "POST", "/api/events", event, s.key.Header())
	}
}

func (s *shop) check(healthy bool) {
	a := attentionOf(s.t, s.node, asOperator, s.tenant)
	listed := len(s.admin(200, "GET", "/api/problems", "").IDs(s.t))

	s.mu.Lock()
	defer s.mu.Unlock()

	lost := len(s.arrived) < 3
	switch {
	case lost && !a.Needed:
		s.t.Errorf("%q: green, but only %v have arrived", s.drawn, s.arrived)
	case lost && len(s.alerts) == 0:
		s.t.Errorf("%q: no system event for %+v", s.drawn, a)
	case !lost && a.Needed, healthy && (lost || len(s.alerts) > 0):
		s.t.Errorf("%q: %v have arrived, with %+v and the alerts %q", s.drawn, s.arrived, a, s.alerts)
	case listed != a.Webhooks:
		s.t.Errorf("%q: %d problems are listed for %+v", s.drawn, listed, a)
	}
}

// Tenants share a node. Each variation occurs alone, and in random combinations with others.
func TestGreenMeansThatEveryWantedEventHasArrived(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		var plans [][]variation
		for _, v := range slices.Concat(harmless, faults) {
			plans = append(plans, []variation{v})
		}

		random := rand.New(rand.NewPCG(1, 2))
		for range 40 {
			plan := []variation{harmless[random.IntN(len(harmless))]}
			for _, i := range random.Perm(len(faults))[:1+random.IntN(2)] {
				plan = append(plan, faults[i])
			}
			plans = append(plans, plan)
		}

		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t), "--max-event-bytes", "4096",
			"--allow-destinations", "127.0.0.0/8")
		shops := make([]*shop, len(plans))
		for i := range shops {
			shops[i] = openShop(t, n, fmt.Sprint("shop-", i))
			shops[i].publish("first", "first", "order.created", "150")
			shops[i].publish("first", "first", "order.created", "150")
			shops[i].publish("unwanted", "small", "order.created", "5")
		}
		<-time.After(time.Second)

		for i, s := range shops {
			for _, v := range plans[i] {
				s.drawn = append(s.drawn, v.name)
				v.apply(s)
			}
			<-time.After(time.Millisecond) // a change applies to later events
			s.publish("odd", s.oddID, s.oddType, s.oddTotal)
		}
		<-time.After(10 * time.Second)

		for _, s := range shops {
			for _, settings := range s.afterOdd {
				s.change(settings)
			}
			s.publish("last", "last", "order.created", "150")
		}
		<-time.After(10*time.Minute - 10*time.Second)

		for i, s := range shops {
			s.check(i < len(harmless))
		}
	})
}
