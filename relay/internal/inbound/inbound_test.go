package inbound

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

var now = time.Unix(1_800_000_000, 0)

// header has names in lower case.
type header map[string]string

func (h header) Peek(name string) []byte { return []byte(h[strings.ToLower(name)]) }

// PeekAll takes a line break for the start of another header of the same name.
func (h header) PeekAll(name string) [][]byte { return bytes.Split(h.Peek(name), []byte("\n")) }

func (h header) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for name, value := range h {
			if !yield([]byte(name), []byte(value)) {
				return
			}
		}
	}
}

func endpointWith(t testing.TB, secret string, in relay.Inbound) *Endpoint {
	keyring, err := access.NewKeyring([access.KeySize]byte{1})
	if err != nil {
		t.Fatal(err)
	}

	in.Name = "shop"
	in.Secret, err = keyring.Seal(rand.Reader, []byte(secret), SecretAAD(&in))
	if err != nil {
		t.Fatal(err)
	}
	return newEndpoint(&in, newActivity(), keyring)
}

func sum(secret, content string) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(content))
	return mac.Sum(nil)
}

// eventOf signs a request for several providers with the secret s, and returns its event.
func eventOf(t testing.TB, in relay.Inbound, body string, h header) *relay.Event {
	t.Helper()
	h["authorization"] = "Bearer s"
	h["x-shopify-hmac-sha256"] = base64.StdEncoding.EncodeToString(sum("s", body))
	h["x-wc-webhook-signature"] = h["x-shopify-hmac-sha256"]
	h["x-hub-signature-256"] = fmt.Sprintf("sha256=%x", sum("s", body))
	h["stripe-signature"] = stripeSignature(now, body)

	v, refusal := endpointWith(t, "s", in).Verify(&Request{Header: h, Body: []byte(body)}, now)
	if refusal != nil {
		t.Fatal(refusal)
	}
	return v.Event()
}

func stripeSignature(at time.Time, body string) string {
	return fmt.Sprintf("t=%d,v1=%x", at.Unix(), sum("s", fmt.Sprint(at.Unix(), ".", body)))
}

// A stock of 5, 4 and 5 within one second gives two equal requests.
func TestWooCommerceRequestIsNeverADuplicate(t *testing.T) {
	e := eventOf(t, relay.Inbound{Provider: "woocommerce"}, `{"id":1}`, header{"x-wc-webhook-delivery-id": "a"})
	if e.ID != "" {
		t.Errorf("the id is %s", e.ID)
	}
}

func TestIDBelongsToEndpointShopAndTopic(t *testing.T) {
	idOf := func(endpoint, shop, topic, id string) string {
		return eventOf(t, relay.Inbound{ID: endpoint, Provider: "shopify"}, "{}", header{
			"x-shopify-shop-domain": shop,
			"x-shopify-topic":       topic,
			"x-shopify-webhook-id":  id,
			"x-shopify-event-id":    "shared",
		}).ID
	}

	const inEveryRelease = "evt_dd9605b909388b8e8f610d3975234acb"
	if got := idOf("e", "s", "t", "12"); got != inEveryRelease {
		t.Errorf("the id is %s", got)
	}
	for i, other := range []string{
		idOf("f", "s", "t", "12"), idOf("e", "z", "t", "12"), idOf("e", "s", "u", "12"), idOf("e", "s", "t", "13"),
		idOf("e", "s", "t1", "2"),
	} {
		if other == inEveryRelease {
			t.Errorf("event %d has the same id", i)
		}
	}
	if got := idOf("e", "s", "t", ""); got != "" {
		t.Errorf("a request without an id has the id %s", got)
	}
}

func TestTopicBecomesAType(t *testing.T) {
	for topic, want := range map[string]string{
		"orders/create":                     "shop.orders.create",
		"v2.core.account[identity].updated": "shop.v2.core.account.identity.updated",
		"../Order Paid*":                    "shop.Order_Paid_",
		"":                                  "shop.received",
		strings.Repeat("a", 200):            "shop.other",
	} {
		if e := eventOf(t, relay.Inbound{Provider: "stripe"}, `{"type":"`+topic+`"}`, header{}); e.Type != want {
			t.Errorf("%q: %s", topic, e.Type)
		}
	}
}

func TestExpressionsChooseTypeIDAndKey(t *testing.T) {
	in := relay.Inbound{Provider: Custom, Topic: `headers["x-kind"]`, EventID: "body.id", OrderingKey: "body.id"}
	first := eventOf(t, in, `{"id":820982911946154508}`, header{"x-kind": "paid"})
	next := eventOf(t, in, `{"id":820982911946154509}`, header{"x-kind": "paid"})

	if first.Type != "shop.paid" || first.OrderingKey != "820982911946154508" || first.ID == next.ID {
		t.Errorf("first %+v, next %+v", first, next)
	}
}

func TestExpressionsDontSeeTheToken(t *testing.T) {
	e := eventOf(t, relay.Inbound{Provider: Custom, OrderingKey: "headers.authorization"}, "{}", header{})
	if e.OrderingKey != "" {
		t.Errorf("the key is %q", e.OrderingKey)
	}
}

var bodies = map[string]string{
	"\ufeff { \"a\": \"\\u00e9\\/\" }\n":  `{"a":"é/"}`,
	`{"a":1,"a":820982911946154508}`:      `{"a":820982911946154508}`,
	"{\"a\":\"M\xfcller\"}":               `{"body_base64":"eyJhIjoiTfxsbGVyIn0="}`,
	"":                                    `{}`,
	`[1]`:                                 `{"body":[1]}`,
	`1,"b":2`:                             `{"body":"1,\"b\":2"}`,
	`<order id="1"/>`:                     `{"body":"<order id=\"1\"/>"}`,
	"\xff\x00":                            `{"body_base64":"/wA="}`,
	"payload=%7B%22zen%22%3A%22a+b%22%7D": `{"zen":"a b"}`,
	"id=7&tag=a&tag=b":                    `{"id":"7","tag":["a","b"]}`,
	"name=M%C3%BCller":                    `{"name":"Müller"}`,
}

func formHeader() header { return header{"content-type": "application/x-www-form-urlencoded"} }

func TestEveryBodyBecomesData(t *testing.T) {
	for body, want := range bodies {
		if e := eventOf(t, relay.Inbound{Provider: "github"}, body, formHeader()); string(e.Data) != want {
			t.Errorf("%q: %s", body, e.Data)
		}
	}
}

// Every verified request gives a valid event of the endpoint.
func FuzzEvent(f *testing.F) {
	for body := range bodies {
		f.Add(body, body)
	}
	f.Add(strings.Repeat("[", 600)+strings.Repeat("]", 600), strings.Repeat("é", 100))
	f.Add(`{"\ud800":1e999,"type":"a"}`, "\x00")

	f.Fuzz(func(t *testing.T, body, value string) {
		h := formHeader()
		h["v"] = value
		in := relay.Inbound{Provider: Custom, Topic: "headers.v", OrderingKey: "headers.v", EventID: "body.a"}
		e := eventOf(t, in, body, h)

		canonicalData, _, _ := canonical.AppendNested(nil, e.Data)
		validData := e.Data[0] == '{' && bytes.Equal(e.Data, canonicalData)
		validType := relay.ValidTypeName(e.Type) && strings.HasPrefix(e.Type, "shop.")
		validKey := len(e.OrderingKey) <= 128 && !strings.Contains(e.OrderingKey, "\x00")
		if !validData || !validType || !validKey {
			t.Errorf("%q, %q: %+v", body, value, e)
		}
	})
}

func TestSignedTimeHasFiveMinutes(t *testing.T) {
	e := endpointWith(t, "s", relay.Inbound{Provider: "stripe"})
	for seconds, valid := range map[time.Duration]bool{-301: false, -299: true, 299: true, 301: false} {
		h := header{"stripe-signature": stripeSignature(now.Add(seconds*time.Second), "")}
		_, refusal := e.Verify(&Request{Header: h}, now)
		if (refusal == nil) != valid || !valid && refusal.Result != WrongTime {
			t.Errorf("%d s: %v", seconds, refusal)
		}
	}
}

func TestRepeatedSignatureHeaderNeedsOneRightValue(t *testing.T) {
	for _, prefix := range []string{"", "sha256="} {
		described := &relay.Signature{Headers: map[string]string{"X-Signature": prefix + "{signature}"}}
		e := endpointWith(t, "s", relay.Inbound{Provider: Custom, Signature: described})

		for _, separator := range []string{"\n", ",", ", "} {
			for _, secrets := range [][]string{{"s", "a"}, {"a", "s"}, {"a", "b"}} {
				value := fmt.Sprintf("%s%x%s%x", prefix, sum(secrets[0], ""), separator+prefix, sum(secrets[1], ""))
				_, refusal := e.Verify(&Request{Header: header{"x-signature": value}}, now)
				if (refusal == nil) != slices.Contains(secrets, "s") {
					t.Errorf("%q: %v", value, refusal)
				}
			}
		}
	}
}

func TestWooCommerceSignsWithTheDecodedSecret(t *testing.T) {
	e := endpointWith(t, "a&amp;b&#039;&copy", relay.Inbound{Provider: "woocommerce"})
	h := header{"x-wc-webhook-signature": base64.StdEncoding.EncodeToString(sum("a&b'&copy", ""))}
	if _, refusal := e.Verify(&Request{Header: h}, now); refusal != nil {
		t.Error(refusal)
	}
}

func TestPingsMakeNoEvent(t *testing.T) {
	if e := eventOf(t, relay.Inbound{Provider: "github"}, "{}", header{"x-github-event": "ping"}); e != nil {
		t.Errorf("GitHub's ping is %+v", e)
	}

	woo := endpointWith(t, "s", relay.Inbound{Provider: "woocommerce"})
	for body, isPing := range map[string]bool{"webhook_id=12": true, "webhook_id=1&id=2": false, "": false} {
		if pong := woo.Ping(&Request{Header: header{}, Body: []byte(body)}); (pong != nil) != isPing {
			t.Errorf("%q: %v", body, pong)
		}
	}
}

func TestTokenIsOnlyValidInItsPlace(t *testing.T) {
	for i, c := range []struct {
		tokenHeader string
		request     Request
		valid       bool
	}{
		{"", Request{Header: header{"authorization": "tok"}}, true},
		{"", Request{Header: header{"authorization": "Basic dXNlcjp0b2s="}}, true},
		{"", Request{Header: header{}, Token: []byte("tok")}, true},
		{"", Request{Header: header{"authorization": "Bearer token"}}, false},
		{"", Request{Header: header{"authorization": "Bearer "}}, false},
		{"", Request{Header: header{}}, false},
		{"X-Token", Request{Header: header{"x-token": "tok"}}, true},
		{"X-Token", Request{Header: header{"authorization": "tok"}, Token: []byte("tok")}, false},
	} {
		e := endpointWith(t, "tok", relay.Inbound{Provider: Custom, TokenHeader: c.tokenHeader})
		if _, refusal := e.Verify(&c.request, now); (refusal == nil) != c.valid {
			t.Errorf("request %d: %v", i, refusal)
		}
	}
}

func TestReferencesOfProvidersAreValid(t *testing.T) {
	for name, p := range providers {
		for _, topic := range slices.AppendSeq(slices.Collect(maps.Keys(p.references.basic)), maps.Keys(p.references.added)) {
			basic := fieldsOfTopic(p.references.basic, topic)

			fields := slices.Concat(basic, fieldsOfTopic(p.references.added, topic))
			if err := reference.CheckFields(fields); err != nil {
				t.Errorf("%s %s: %v", name, topic, err)
			}
		}
	}
}
