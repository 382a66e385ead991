package nodetest_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"mime"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	senderToken = "?token=" + servertest.ShopSecret
	senderForm  = "Content-Type: application/x-www-form-urlencoded"
)

func inboundExample(t *testing.T, name string) string {
	return servertest.ReadFile(t, "sdk/javascript/inbound/"+name+".js")
}

// exampleSender imitates the sender for which an example script is written.
type exampleSender struct {
	t        *testing.T
	node     *servertest.Node
	endpoint servertest.Inbound
	receiver *servertest.Receiver
}

// startExampleSender creates an endpoint with the given members of its settings, and a webhook for its events.
func startExampleSender(t *testing.T, name, settings string) *exampleSender {
	s := &exampleSender{t: t, node: servertest.Start(t), receiver: servertest.Receive(t, servertest.OK)}
	s.endpoint = s.node.AddInbound(t, fmt.Sprintf(`{"name":%q,"secret":%q,%s}`, name, servertest.ShopSecret, settings))
	s.node.Must(t, 201, "POST", "/api/webhooks",
		fmt.Sprintf(`{"name":"ERP","url":%q,"events":["%s.*"]}`, s.receiver.URL, name))
	return s
}

// attachScript gives the endpoint the example that has its name.
func (s *exampleSender) attachScript(config string) {
	name := s.endpoint.Name
	push := "/api/plugins?on_failed_trial=reject&name=" + name
	s.node.Must(s.t, 201, "POST", push, inboundExample(s.t, name), "Content-Type: text/javascript")
	s.node.Must(s.t, 200, "PATCH", "/api/inbound/"+name, fmt.Sprintf(`{"plugin":{"name":%q,"config":%s}}`, name, config))
}

// send returns the media type and the body of the response, with a space between them.
func (s *exampleSender) send(status int, method, query, body string, headers ...string) string {
	s.t.Helper()
	response, text := servertest.API{URL: s.endpoint.URL}.Fetch(s.t, method, query, body, headers...)
	if response.StatusCode != status {
		s.t.Fatalf("%s %s: %s %s, want %d", method, query, response.Status, text, status)
	}

	mediaType, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	return mediaType + " " + text
}

// wantEvents checks that exactly these events are stored and delivered. Each has the form "type data".
func (s *exampleSender) wantEvents(want ...string) {
	s.t.Helper()
	stored := s.node.Must(s.t, 200, "GET", "/api/events", "").IDs(s.t)
	same(s.t, "stored events", len(stored), len(want))

	var got []string
	for _, delivery := range s.receiver.Wait(s.t, len(want)) {
		var event struct {
			Event string
			Data  json.RawMessage
		}
		if err := json.Unmarshal(delivery.Body, &event); err != nil {
			s.t.Fatal(err)
		}
		got = append(got, event.Event+" "+string(event.Data))
	}

	slices.Sort(got)
	slices.Sort(want)
	same(s.t, "delivered events", got, want)
}

func senderHMAC(secret, text string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(text))
	return hex.EncodeToString(mac.Sum(nil))
}

func TestInboundExamplesOfTheManualAreTheTestedFiles(t *testing.T) {
	for _, sender := range []string{"Shopify", "SendGrid", "Meta", "eBay", "Shopware"} {
		shown := servertest.CodeBlock(t, "relay/docs/inbound-plugins.md", "### "+sender, "js", 0)
		_, script, _ := strings.Cut(inboundExample(t, strings.ToLower(sender)), "{Receive} */")
		same(t, sender, strings.TrimSpace(shown), strings.TrimSpace(script))
	}
}

func TestInboundExampleAnswersMetaAndSplitsItsEntries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "meta", `"provider":"custom","signature":{"preset":"github"}`)
		s.attachScript("null")

		const challenge = "?hub.mode=subscribe&hub.challenge=0815&hub.verify_token="
		s.send(401, "GET", challenge+"wrong", "")
		same(t, "answer", s.send(200, "GET", challenge+servertest.ShopSecret, ""), "text/plain 0815")

		const first = `{"changes":[{"field":"feed"}],"id":"7","time":1737023400}`
		const second = `{"changes":[{"field":"leadgen"}],"id":"7","time":1737023400}`
		for _, entries := range []string{first, second + "," + first} {
			body := `{"object":"page","entry":[` + entries + `]}`
			s.send(401, "POST", senderToken, body)
			s.send(200, "POST", "", body, "X-Hub-Signature-256: sha256="+senderHMAC(servertest.ShopSecret, body))
		}
		s.wantEvents("meta.page "+first, "meta.page "+second)
	})
}

func TestInboundExampleAnswersEBayAndRecognizesItsRetries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "ebay", `"provider":"custom"`)
		url := s.endpoint.URL + senderToken
		s.attachScript(`{"verification_token":"as-entered","url":"` + url + `"}`)

		want := fmt.Sprintf(`application/json {"challengeResponse":"%x"}`, sha256.Sum256([]byte("0815as-entered"+url)))
		for _, separator := range []string{"&", "?"} {
			same(t, "answer", s.send(200, "GET", senderToken+separator+"challenge_code=0815", ""), want)
		}

		const notice = `{"metadata":{"topic":"ITEM_SOLD"},"notification":{"notificationId":"n","publishAttemptCount":%d}}`
		s.send(200, "POST", senderToken, fmt.Sprintf(notice, 1))
		s.send(200, "POST", senderToken, fmt.Sprintf(notice, 2))
		s.wantEvents("ebay.ITEM_SOLD " + fmt.Sprintf(notice, 1))
	})
}

func TestInboundExampleAnswersAdobeAndSplitsItsBatches(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "adobe", `"provider":"custom"`)
		s.attachScript("null")

		same(t, "answer", s.send(200, "GET", senderToken+"&challenge=a-1", ""), `application/json {"challenge":"a-1"}`)

		const topic = "com.adobe.commerce.observer.sales_order_save_commit_after"
		const first = `{"id":"1","type":"` + topic + `"}`
		const second = `{"id":"2","type":"` + topic + `"}`
		s.send(200, "POST", senderToken, first)
		s.send(200, "PUT", senderToken, "["+first+","+second+"]")
		s.wantEvents("adobe."+topic+" "+first, "adobe."+topic+" "+second)
	})
}

func TestInboundExampleRegistersAShopwareAppWithoutStoringItsKeys(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "shopware", `"provider":"custom"`)
		url := s.endpoint.URL + senderToken
		s.attachScript(`{"name":"Relay","secret":"of-the-manifest","url":"` + url + `"}`)

		text := s.send(200, "GET", senderToken+"&shop-id=s1&shop-url=https://tea.example&timestamp=1737023400", "")
		var answer map[string]string
		if err := json.Unmarshal([]byte(strings.TrimPrefix(text, "application/json")), &answer); err != nil {
			t.Fatal(err)
		}
		same(t, "proof", answer["proof"], senderHMAC("of-the-manifest", "s1https://tea.exampleRelay"))
		same(t, "confirmation URL", answer["confirmation_url"], url)
		same(t, "length of the secret", len(answer["secret"]), 64)

		const event = `{"data":{"event":"product.written"},"source":{"eventId":"e1","shopId":"s1"}}`
		for _, body := range []string{`{"apiKey":"a","secretKey":"b","shopId":"s1"}`, event, event} {
			s.send(200, "POST", senderToken, body)
		}
		s.wantEvents("shopware.product.written " + event)
	})
}

func TestInboundExampleIsNotNeededForMailchimp(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "mailchimp", `"provider":"custom"`)

		s.send(200, "GET", senderToken, "")
		s.send(200, "POST", senderToken, "data%5Bemail%5D=ann%40tea.example&type=subscribe", senderForm)
		s.wantEvents(`mailchimp.subscribe {"data[email]":"ann@tea.example","type":"subscribe"}`)
	})
}

func TestInboundExampleSplitsSendGridsOverlappingLists(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "sendgrid", `"provider":"custom"`)
		s.attachScript("null")

		const opened = `{"event":"open","sg_event_id":"a==","sg_message_id":"m1"}`
		const reopened = `{"event":"open","sg_event_id":"b==","sg_message_id":"m1"}`
		const withoutID = `{"event":"bounce","sg_message_id":"m2"}`
		s.send(200, "GET", senderToken, "")
		for _, items := range []string{"", opened + ",\r\n" + reopened, withoutID + ",\r\n" + opened} {
			s.send(200, "POST", senderToken, "["+items+"]\r\n")
		}
		s.wantEvents("sendgrid.open "+opened, "sendgrid.open "+reopened, "sendgrid.bounce "+withoutID)
	})
}

func TestInboundExampleKeepsShopifysShopAndTime(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "shopify", `"provider":"shopify"`)
		s.attachScript("null")

		const order = `{"id":820982911946154508}`
		headers := append(servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "w1", order),
			"X-Shopify-Shop-Domain: tea.myshopify.com", "X-Shopify-Triggered-At: 2025-01-16T10:30:00.123456789Z")
		for range 2 {
			s.send(200, "POST", "", order, headers...)
		}
		s.wantEvents(`shopify.orders.create {"id":820982911946154508,` +
			`"shopify":{"shop":"tea.myshopify.com","triggered_at":"2025-01-16T10:30:00.123456789Z"}}`)
	})
}

func TestInboundExampleAnswersTwilioWithXML(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startExampleSender(t, "twilio", `"provider":"custom"`)
		s.attachScript("null")

		s.send(200, "HEAD", senderToken, "")

		const sms = "Body=Gr%C3%BC%C3%9Fe&MessageSid=SM1&SmsStatus=received"
		same(t, "answer", s.send(200, "GET", senderToken+"&"+sms, ""), "text/xml <Response/>")
		same(t, "answer to the repeat", s.send(200, "POST", senderToken, sms, senderForm), "text/xml <Response/>")
		s.wantEvents(`twilio.received {"Body":"Grüße","MessageSid":"SM1","SmsStatus":"received"}`)
	})
}
