package routetest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	topicURL  = "kafka+ssl://b1.example:9093,b2.example:9093/orders"
	saslLogin = `"auth":{"type":"sasl","mechanism":"scram-sha-512","username":"shop:eu","password":"hunter2hunter2"}`
)

func TestKindOfDestinationDecidesWhichSettingsAreTaken(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--require-https")
		for _, c := range []struct{ url, setting, field string }{
			{topicURL, `"method":"PUT"`, "method"},
			{topicURL, `"success":"status == 200"`, "success"},
			{topicURL, `"give_up":"status == 400"`, "give_up"},
			{topicURL, `"back_off":"status == 400"`, "back_off"},
			{topicURL, `"batch":{}`, "batch"},
			{topicURL, `"auth":{"type":"basic","username":"shop"}`, "auth.type"},
			{topicURL, `"auth":{"type":"sasl","username":"shop","password":"x"}`, "auth.mechanism"},
			{topicURL, `"auth":{"type":"sasl","mechanism":"gssapi","username":"shop","password":"x"}`, "auth.mechanism"},
			{topicURL, `"auth":{"type":"sasl","mechanism":"plain","username":"shop"}`, "auth.password"},
			{topicURL, `"auth":{"type":"oauth2","token_url":"kafka://b/t","client_id":"a","client_secret":"b"}`,
				"auth.token_url"},
			{"amqps://rabbit.example/%2F/orders", saslLogin, "auth.type"},
			{"https://shop.example/", saslLogin, "auth.type"},
			{"kafka://b1.example/orders", `"ordered":true`, "url"},
			{"amqp://rabbit.example/%2F/orders", `"ordered":true`, "url"},
		} {
			body := `{"name":"bus","events":["*"],"url":"` + c.url + `",` + c.setting + `}`
			if got := n.Must(t, 400, "POST", "/api/webhooks", body).Body.Error; got.Field != c.field {
				t.Errorf("%s: %+v", body, got)
			}
		}
	})
}

func TestUnknownSchemeIsAnsweredWithTheKinds(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		body := `{"name":"bus","events":["*"],"url":"SASL_SSL://b1.example:9092/orders"}`
		got := servertest.Start(t).Must(t, 400, "POST", "/api/webhooks", body).Body.Error.Message
		if !strings.Contains(got, "kafka+ssl://") || !strings.Contains(got, "amqps://") {
			t.Error(got)
		}
	})
}

func TestWebhookThatMovesToABrokerLosesOnlyTheSettingsOfHTTP(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, "https://shop.example/", `,"method":"PUT","success":"true","headers":{"X-Shop":"eu"}`).ID
		path := "/api/webhooks/" + id

		moved := n.Must(t, 200, "PATCH", path, `{"url":"`+topicURL+`","headers":{"X-Shop":"eu"},`+saslLogin+`}`)
		w := moved.Object(t)
		if w["method"] != "POST" || w["success"] != nil || !strings.Contains(moved.Raw, `"X-Shop":"eu"`) {
			t.Errorf("the webhook is %s", moved.Raw)
		}
		if strings.Contains(moved.Raw, "hunter2") {
			t.Errorf("the password is in %s", moved.Raw)
		}

		n.Must(t, 200, "PATCH", path, string(moved.Body.Data))
		n.Must(t, 400, "PATCH", path, `{"url":"kafka+ssl://b1.example:9093,b3.example:9093/orders"}`)
	})
}

func TestCustomerCannotChooseABroker(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, topicURL, `,"customer":"cus_1",`+saslLogin).ID

		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"root","role":"admin"}`).Into(t, &root)
		customer := portalKey(t, n, root, "cus_1")

		n.Must(t, 200, "PATCH", path, `{"name":"mine","url":"`+topicURL+`"}`, customer)
		n.Must(t, 400, "PATCH", path, `{"url":"`+topicURL+`2"}`, customer)
		n.Must(t, 400, "POST", "/api/webhooks", `{"name":"bus","events":["order.*"],"url":"`+topicURL+`"}`, customer)
	})
}

func TestPluginCannotSetAPathForABroker(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "path", `export default function (event, ctx) { ctx.setPath('/other'); return event; }`)
		id := n.Subscribe(t, topicURL, `,"plugins":[{"name":"path"}]`).ID

		if got := n.Try(t, id); !strings.Contains(got.Error, "a kafka: URL has neither") {
			t.Errorf("the test gives %+v", got)
		}
	})
}

func TestOnlyKafkaTakesTombstones(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "delete", `export default function (event, ctx) { ctx.setMethod('DELETE'); }`)

		for url, isRefused := range map[string]bool{topicURL: false, "amqps://rabbit.example/%2F/orders": true} {
			got := n.Try(t, n.Subscribe(t, url, `,"plugins":[{"name":"delete"}]`).ID)
			if strings.Contains(got.Error, "remove that call") != isRefused {
				t.Errorf("%s: %+v", url, got)
			}
		}
	})
}

func TestBrokerAtAPrivateAddressIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--allow-destinations", "203.0.113.0/24")
		address := servertest.Listen(t, "127.0.0.1:0").Addr().String()

		for _, url := range []string{"kafka://" + address + "/orders", "amqp://" + address + "/%2F/orders"} {
			if got := n.Try(t, n.Subscribe(t, url, "").ID); !strings.HasPrefix(got.Error, "destination_refused") {
				t.Errorf("%s: %+v", url, got)
			}
		}
	})
}
