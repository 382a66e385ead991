package routetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shopWithCost is a tenant whose orders have a cost price, which the customer green must not see.
type shopWithCost struct {
	*servertest.Node
	t            *testing.T
	flags        []string
	rc           *servertest.Receiver
	admin, green string // headers with their keys
}

const hideCost = `"plugins":[{"name":"hide","config":{"field":"cost","salt":"the-salt-of-the-shop"}}]`

func startShopWithCost(t *testing.T) *shopWithCost {
	t.Helper()
	flags := append([]string{"--admin-key-file", servertest.AdminKeyFile(t)}, servertest.AllowLoopback...)
	s := &shopWithCost{
		Node:  servertest.Start(t, flags...),
		t:     t,
		flags: flags,
		rc:    servertest.Receive(t, servertest.OK),
		admin: servertest.Key{Key: servertest.AdminKey}.Header(),
	}

	s.push("hide", `export default ({data}, ctx) => { delete data[ctx.config?.field ?? 'cost'] }`)
	s.green = portalKey(t, s.Node, servertest.Key{Key: servertest.AdminKey}, "green")
	return s
}

func (s *shopWithCost) push(name, script string) {
	s.t.Helper()
	s.Must(s.t, 201, "POST", "/api/plugins?name="+name, script, "Content-Type: text/javascript", s.admin)
}

func (s *shopWithCost) webhookBody(more string) string {
	return fmt.Sprintf(`{"name":"n","url":%q,"events":["order.created"]%s}`, s.rc.URL, more)
}

// create creates a webhook with a key, and returns its path.
func (s *shopWithCost) create(key, more string) string {
	s.t.Helper()
	created := s.Must(s.t, 201, "POST", "/api/webhooks", s.webhookBody(more), key).Object(s.t)
	return "/api/webhooks/" + created["id"].(string)
}

func (s *shopWithCost) publish(id, status string) {
	s.t.Helper()
	const order = `{"id":%q,"event":"order.created","customer":"green","data":{"cost":4711,"status":%q}}`
	s.Must(s.t, 202, "POST", "/api/events", fmt.Sprintf(order, id, status), s.admin)
}

func (s *shopWithCost) setRules(status int, rules string) string {
	s.t.Helper()
	return s.Must(s.t, status, "PATCH", "/api/settings", `{"customers":{`+rules+`}}`, s.admin).Raw
}

// received returns all bodies, after there was time for more requests than wanted.
func (s *shopWithCost) received(want int) string {
	s.t.Helper()
	s.rc.Wait(s.t, want)
	<-time.After(time.Minute)

	all := receivedBodies(s.t, s.rc, want)
	if got := strings.Count(all, `"order.created"`); got != want {
		s.t.Errorf("got %d events, want %d: %s", got, want, all)
	}
	return all
}

func wantNone(t *testing.T, text string, hidden ...string) {
	t.Helper()
	for _, value := range hidden {
		if strings.Contains(text, value) {
			t.Errorf("%s is in %s", value, text)
		}
	}
}

func TestRulesApplyToAllWebhooksOfCustomers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		waiting := s.create(s.green, `,"paused":true`)
		s.publish("early", "paid")
		s.publish("early-2", "draft")

		s.setRules(200, hideCost+`,"filter":"data.status != 'draft'"`)
		later := s.create(s.green, "")
		s.Node = s.Restart(s.flags...)
		s.publish("draft", "draft")
		s.publish("paid", "paid")
		s.Must(t, 200, "PATCH", waiting, `{"paused":false}`, s.green)
		s.Must(t, 200, "POST", later+"/resend", `{"since":1,"missing":true}`, s.green)

		wantNone(t, s.received(3), "cost", "draft")
		for _, path := range []string{"/api/webhooks", "/api/events", waiting + "/logs", later + "/logs"} {
			wantNone(t, s.Must(t, 200, "GET", path, "", s.green).Raw, "cost", "draft", "hide", "the-salt")
		}
		if why := s.Must(t, 200, "GET", "/api/events/draft", "", s.admin).Raw; !strings.Contains(why, "customer_filter") {
			t.Errorf("the event doesn't name the filter: %s", why)
		}
	})
}

func TestRulesRunFirstAndOnlyForCustomers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		s.push("copy", `export default ({data}) => { data.copy = data.cost ?? 'none' }`)
		s.setRules(200, hideCost)
		s.create(s.admin, `,"plugins":[{"name":"copy"}]`)
		s.create(s.admin, `,"plugins":[{"name":"copy"}],"customer":"green"`)
		s.publish("a", "paid")

		if got := s.received(2); !strings.Contains(got, `"copy":4711`) || !strings.Contains(got, `"copy":"none"`) {
			t.Errorf("want the cost for the tenant only: %s", got)
		}
	})
}

func TestCustomerCannotResendWhatEarlierRulesHaveHidden(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		s.setRules(200, hideCost+`,"filter":"data.status != 'draft'"`)
		path := s.create(s.green, "")
		<-time.After(time.Minute)
		s.publish("draft", "draft")
		s.publish("paid", "paid")
		s.received(1)

		s.setRules(200, `"plugins":null,"filter":null`)
		s.Must(t, 409, "POST", path+"/resend", `{"event_id":"paid"}`, s.green)
		s.Must(t, 404, "POST", path+"/resend", `{"event_id":"draft"}`, s.green)
		s.Must(t, 200, "POST", path+"/resend", `{"since":1}`, s.green)

		wantNone(t, s.received(1)+s.Must(t, 200, "GET", "/api/events", "", s.green).Raw, "cost", "draft")
	})
}

func TestRulesAreProtectedLikeThePluginsOfAWebhook(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		wantNone(t, s.setRules(400, `"plugins":[{"name":"unknown"}]`), `"field":"plugins`)
		wantNone(t, s.setRules(400, `"filter":"data.status ="`), `"field":"filter`)
		s.setRules(200, hideCost)
		path := s.create(s.green, `,"paused":true`)
		s.publish("a", "paid")

		s.setRules(428, `"plugins":[]`)
		s.Must(t, 409, "DELETE", "/api/plugins/hide", "", s.admin)
		s.Must(t, 404, "GET", "/api/webhooks/customers", "", s.admin)

		var reader servertest.Key
		s.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read"}`, s.admin).Into(t, &reader)
		wantNone(t, s.Must(t, 200, "GET", "/api/settings", "", reader.Header()).Raw, "the-salt")
		wantNone(t, s.Must(t, 200, "GET", "/api/audit", "", s.admin).Raw, "the-salt")
		wantNone(t, s.BackupContent(t, "hide", s.admin), "the-salt")

		s.Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "{}", s.admin)
		s.Node = s.Restart(s.flags...)
		s.Must(t, 200, "PATCH", path, `{"paused":false}`, s.green)
		wantNone(t, s.received(1), "cost")
	})
}

func TestTenantWithRulesCanBeDeleted(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, _ := servertest.StartWithTenants(t)
		n.Pushed(t, "echo", "echo", mine)
		n.Must(t, 200, "PATCH", "/api/settings", `{"customers":{"plugins":[{"name":"echo"}]}}`, mine)

		n.Must(t, 200, "DELETE", "/api/tenants/mine", "", servertest.Key{Key: servertest.AdminKey}.Header())
	})
}

func TestCustomersNewWebhookGetsTheRestrictionsOfItsOthers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		withPlugin := s.create(s.admin, `,"customer":"green","plugins":[{"name":"hide"}]`)
		withFilter := s.create(s.admin, `,"customer":"green","filter":"data.status != 'draft'","paused":true`)
		s.create(s.admin, `,"customer":"green","filter":"data.status != 'void' // a comment","paused":true`)
		s.Must(t, 200, "PATCH", withPlugin, `{"is_active":false}`, s.green)

		s.create(s.green, "")
		second := s.create(s.green, "")
		for _, status := range []string{"draft", "void", "paid"} {
			s.publish(status, status)
		}
		wantNone(t, s.received(2), "cost", "draft", "void")

		// Otherwise the next webhook would have nothing to inherit.
		s.Must(t, 409, "DELETE", withPlugin, "", s.green)
		s.Must(t, 409, "DELETE", withFilter, "", s.green)
		s.Must(t, 200, "DELETE", second, "", s.green)
		s.Must(t, 200, "DELETE", withPlugin, "", s.admin)
	})
}

func TestCustomersNewWebhookIsRefusedIfItCannotInherit(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		s.create(s.admin, `,"customer":"green",`+hideCost)

		elsewhere := `{"name":"n","url":"https://other.example/","events":["*"]}`
		wantNone(t, s.Must(t, 400, "POST", "/api/webhooks", elsewhere, s.green).Raw, "hide")
		s.create(s.green, "")

		s.Pushed(t, "echo", "echo", s.admin)
		s.create(s.admin, `,"customer":"green","plugins":[{"name":"echo"}]`)
		s.Must(t, 409, "POST", "/api/webhooks", s.webhookBody(""), s.green)
	})
}

func TestCustomersLogHidesABodyThatNeverArrivedOnceAPluginIsAttached(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		path := s.create(s.green, "")
		s.Must(t, 200, "PATCH", path, `{"url":"`+nowhere+`"}`, s.green)
		s.publish("a", "paid")
		servertest.Eventually(t, "an attempt", func() bool {
			return strings.Contains(s.Must(t, 200, "GET", path+"/logs", "", s.green).Raw, "cost")
		})

		s.setRules(200, hideCost)
		wantNone(t, s.Must(t, 200, "GET", path+"/logs", "", s.green).Raw, "cost")
	})
}

func TestDismissedFailureOfACustomerStillProtectsItsPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		s.setRules(200, hideCost)
		path := s.create(s.green, `,"paused":true`)
		s.publish("a", "paid")
		<-time.After(time.Minute)
		s.Must(t, 200, "POST", path+"/give-up", `{"event_id":"a"}`, s.admin)
		s.Must(t, 200, "POST", path+"/dismiss", `{"all":true}`, s.admin)

		s.setRules(428, `"plugins":[]`)
	})
}

func TestFilterForCustomersIsTriedWithSamples(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		if got := s.setRules(200, `"filter":"data.stauts != 'draft'"`); !strings.Contains(got, "filter_fails") {
			t.Errorf("no warning: %s", got)
		}
		wantNone(t, s.setRules(200, `"filter":"!has(data.status) || data.status != 'draft'"`), "filter_fails")
	})
}

func TestAsAcceptedSkipsNoRulesAndTakesNoConfigToAnotherHost(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShopWithCost(t)
		s.push("login", `export default ({data}, ctx) => { data.token = ctx.config.token }`)
		const login = `"plugins":[{"name":"login","config":{"token":%q}}]`
		moved := s.create(s.admin, ","+fmt.Sprintf(login, "old-token"))
		ofCustomer := s.create(s.admin, `,"customer":"green"`)
		s.publish("a", "paid")
		s.received(2)

		const resend = `{"event_id":"a","as_accepted":true}`
		other := servertest.Receive(t, servertest.OK)
		s.Must(t, 200, "PATCH", moved, `{"url":"`+other.URL+`",`+fmt.Sprintf(login, "new-token")+`}`, s.admin)
		s.Must(t, 200, "POST", moved+"/resend", resend, s.admin)
		wantNone(t, receivedBodies(t, other, 1), "old-token")

		s.setRules(200, hideCost)
		s.Must(t, 200, "POST", ofCustomer+"/resend", resend, s.admin)
		wantNone(t, string(s.rc.Wait(t, 3)[2].Body), "cost")
	})
}
