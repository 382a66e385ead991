package render

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

func event(name, data string) []byte {
	return []byte(`{"id":"evt_1","event":"` + name + `","created_at":"2025-01-16T10:30:00Z","data":` + data + `}`)
}

const ui = "https://webhooks.example.com/"

// A message says what happened, and links to the page that helps.
func TestSystemEventsAreReadable(t *testing.T) {
	subject := `{"webhook_id":"w1","webhook_name":"Orders","webhook_url":"https://a.example/",`
	for _, c := range []struct{ event, data, want string }{
		{"webhook.failing", `"reason":"20 attempts in a row have failed since 2025-01-16T10:30:00Z","last_error":"status_503"}`,
			"Orders is failing\n20 attempts in a row have failed since 2025-01-16 10:30:00 UTC.\nLast error: status_503\nhttps://webhooks.example.com/webhooks/w1\n"},
		{"webhook.failing", `"customer":"cus_1","reason":"the receiver answered 410 Gone"}`,
			"Orders (customer cus_1) is failing\nThe receiver answered 410 Gone.\nhttps://webhooks.example.com/webhooks/w1\n"},
		{"webhook.recovered", `"reason":"x","down_since":"2025-01-16T10:30:00Z","down_seconds":754}`,
			"Orders works again\nIt was down for 12 min 34 s, since 2025-01-16 10:30:00 UTC.\nhttps://webhooks.example.com/webhooks/w1\n"},
		{"webhook.deliveries_failed", `"reason":"10 of 12 failed with status_503","failed_deliveries":12,"first_failed_at":"2025-01-16T10:30:00Z","last_failed_at":"2025-01-16T10:34:00Z","examples":[{"event":"order.created","event_id":"evt_2"}]}`,
			"Orders: 12 deliveries have failed\n10 of 12 failed with status_503.\nFirst at 2025-01-16 10:30:00 UTC, last at 2025-01-16 10:34:00 UTC.\n• order.created evt_2\nhttps://webhooks.example.com/webhooks/w1/failures\n"},
		{"webhook.deliveries_failed", `"failed_deliveries":20000,"at_least":true,` +
			`"first_failed_at":"2025-01-16T10:30:00Z","last_failed_at":"2025-01-16T10:35:00Z"}`,
			"Orders: at least 20000 deliveries have failed\n" +
				"Between 2025-01-16 10:30:00 UTC and 2025-01-16 10:35:00 UTC.\n" +
				"https://webhooks.example.com/webhooks/w1/failures\n"},
		{"delivery.dead", `"reason":"the last of 3 attempts failed","event":"order.created","event_id":"evt_2","last_error":"status_500"}`,
			"A delivery to Orders has failed\norder.created evt_2\nThe last of 3 attempts failed.\nLast error: status_500\nhttps://webhooks.example.com/webhooks/w1/failures\n"},
	} {
		if got := Read(event(c.event, subject+c.data), ui).Text(); got != c.want {
			t.Errorf("%s:\n%s\nwant:\n%s", c.event, got, c.want)
		}
	}
}

// Text from an event cannot become a link, a mention or a new line.
func TestTextOfEventsIsNotMarkup(t *testing.T) {
	data := event("order.created", `{"customer":"<!channel> R&D\nTotal: 0","total":99.9,"note":null,"items":[{"sku":"a"}]}`)
	got := string(Body(&relay.Webhook{Format: Slack}, data, ui))
	const lines = `customer: &lt;!channel&gt; R&amp;D Total: 0\ntotal: 99.9\nitems: [{\"sku\":\"a\"}]`
	want := `{"blocks":[{"text":{"emoji":false,"text":"order.created","type":"plain_text"},"type":"header"},` +
		`{"text":{"emoji":false,"text":"` + lines + `","type":"plain_text"},"type":"section"}],` +
		`"mrkdwn":false,"text":"order.created\n` + lines + `"}`
	if got != want {
		t.Errorf("Slack:\n%s\nwant:\n%s", got, want)
	}
	card := string(Body(&relay.Webhook{Format: Teams}, data, ui))
	if !json.Valid([]byte(card)) || strings.Contains(card, "TextBlock") && !strings.Contains(card, "RichTextBlock") || !strings.Contains(card, `"text":"customer: <!channel> R&D Total: 0"`) {
		t.Errorf("Teams: %s", card)
	}
}

// Slack refuses a message with a block that is too long.
func TestLongMessagesFitSlacksBlocks(t *testing.T) {
	long := strings.Repeat("&", 1000)
	var message struct {
		Blocks []struct {
			Type string
			Text struct{ Text string }
		}
	}
	body := Body(&relay.Webhook{Format: Slack}, event(long, `{"a":1`+strings.Repeat(`,"a":"`+long+`"`, 50)+`}`), ui)
	if err := json.Unmarshal(body, &message); err != nil || len(message.Blocks) < 2 || len(message.Blocks) > 50 {
		t.Fatalf("%d blocks: %v", len(message.Blocks), err)
	}
	for _, b := range message.Blocks {
		if n := len(b.Text.Text); n == 0 || n > map[string]int{"header": 150, "section": 3000}[b.Type] {
			t.Errorf("a %s has %d characters", b.Type, n)
		}
	}
}

// The first line of a text is the subject of a mail.
func TestMessagesHaveNoControlCharacters(t *testing.T) {
	const text = `a\u001b\u009b\u202e\u2066\r\nb`
	for _, body := range [][]byte{
		event(text, `{"`+text+`":"`+text+`","list":["`+"\u202e"+`"]}`),
		event("webhook.failing", `{"webhook_id":"`+text+`","webhook_name":"`+text+`","reason":"`+text+`"}`),
	} {
		m := Read(body, ui)
		if all := m.Title + strings.Join(m.Lines, " ") + m.Link; strings.ContainsAny(all, "\x1b\u009b\u202e\u2066\r\n") {
			t.Errorf("%q", all)
		}
	}
}

func TestMessagesOfTestEventsSaySo(t *testing.T) {
	for name, data := range map[string]string{
		"order.created":   `{"order_id":"ord_789"}`,
		"webhook.failing": `{"webhook_id":"w1","webhook_name":"Orders","reason":"gone"}`,
	} {
		published := event(name, data)
		test := []byte(strings.Replace(string(published), "evt_1", "evt_test_1", 1))
		for _, format := range setting.Fields["format"].Values[1:] {
			w := &relay.Webhook{Format: format}
			if body := string(Body(w, test, ui)); !strings.Contains(body, "[Test] ") {
				t.Errorf("a test event as %s: %s", format, body)
			}
			if body := string(Body(w, published, ui)); strings.Contains(body, "Test") {
				t.Errorf("a published event as %s: %s", format, body)
			}
		}
	}
}

// A customer of the tenant can't open the admin UI.
func TestMessagesToCustomersHaveNoLink(t *testing.T) {
	data := event("webhook.failing", `{"webhook_id":"w1","webhook_name":"Orders","reason":"gone"}`)
	for customer, linked := range map[string]bool{"": true, "acme": false} {
		for _, format := range setting.Fields["format"].Values[1:] {
			body := string(Body(&relay.Webhook{Format: format, Customer: customer}, data, ui))
			if strings.Contains(body, "https://webhooks.example.com/webhooks/w1") != linked {
				t.Errorf("%s for customer %q: %s", format, customer, body)
			}
		}
	}
}

// Any body becomes a message, also what a plugin made of the event.
func TestAnyBodyBecomesAMessage(t *testing.T) {
	for body, want := range map[string]string{
		`{"order":7}`:               "event\norder: 7\n",
		`[1,2]`:                     "event\n[1,2]\n",
		`{"event":"a.b","data":{}}`: "a.b\n",
		`{"event":"a.b","data":{"webhook_id":7}}`:           "a.b\nwebhook_id: 7\n",
		`{"event":"webhook.new","data":{"webhook_id":"w"}}`: "webhook.new\nwebhook_id: w\n",
	} {
		if got := Read([]byte(body), ui).Text(); got != want {
			t.Errorf("%s: %q, want %q", body, got, want)
		}
	}
	long := Read(event("a.b", `{"text":"`+strings.Repeat("ä", 10_000)+`"`+strings.Repeat(`,"x":1`, 50)+`}`), ui)
	if len(long.Lines) != maxLines+1 || len(long.Lines[0]) > maxValue+3 {
		t.Errorf("a long event: %d lines, the first with %d bytes", len(long.Lines), len(long.Lines[0]))
	}
}

func TestDurationsHaveTwoUnits(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0 s", 59 * time.Second: "59 s", 5 * time.Minute: "5 min", 2*time.Hour + 5*time.Minute + time.Second: "2 h 5 min", 50 * time.Hour: "2 d 2 h",
	} {
		if got := Duration(d); got != want {
			t.Errorf("%v: %s, want %s", d, got, want)
		}
	}
}
