package routetest_test

import (
	"bytes"
	"compress/zlib"
	"encoding/json"
	"fmt"
	"html"
	"math/rand/v2"
	"mime/multipart"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const senderToken = "the-token-of-the-sender"

// addSender creates a custom endpoint whose URL has its token. more has further fields, each after a comma.
func addSender(t *testing.T, n *servertest.Node, name, more string) servertest.Inbound {
	t.Helper()
	in := n.AddInbound(t, `{"name":"`+name+`","provider":"custom","secret":"`+senderToken+`"`+more+`}`)
	in.URL += "?token=" + senderToken
	return in
}

func dataOf(t *testing.T, n *servertest.Node, id string) (data map[string]any) {
	t.Helper()
	var event struct{ Data map[string]any }
	n.Must(t, 200, "GET", "/api/events/"+id, "").Into(t, &event)
	return event.Data
}

// alphabets has letters of each charset.
var alphabets = [][2]string{
	{"utf-8", "öłИ山😀"}, {"windows-1252", "öß€é"}, {"iso-8859-2", "łżÓř"}, {"windows-1251", "ИванЩ"},
	{"shift_jis", "山田表ソ"}, {"euc-kr", "김민준"}, {"gbk", "陆张伟"}, {"utf-16le", "öИ山😀"}, {"utf-16be", "öИ山"},
}

// writeRecord returns a record in each format, as content types and bodies.
func writeRecord(t *testing.T, charset, name, address string) [][2]string {
	encoding, err := htmlindex.Get(charset)
	if err != nil {
		t.Fatal(err)
	}
	encode := func(text string) string {
		encoded, err := encoding.NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}

	var parts bytes.Buffer
	w := multipart.NewWriter(&parts)
	for _, field := range [][2]string{{"name", name}, {"email", address}} {
		part, _ := w.CreatePart(map[string][]string{
			"Content-Disposition": {`form-data; name="` + field[0] + `"`},
			"Content-Type":        {"text/plain; charset=" + charset},
		})
		_, _ = part.Write([]byte(encode(field[1])))
	}
	_ = w.Close()

	form := url.Values{"name": {encode(name)}, "email": {encode(address)}}.Encode()
	if strings.HasPrefix(charset, "utf-16") { // by the URL Standard, escapes are never in UTF-16
		form = encode(url.Values{"name": {name}, "email": {address}}.Encode())
	}
	quoted, _ := json.Marshal(name)
	xml := `<?xml version="1.0" encoding="` + charset + `"?><r><name>` + html.EscapeString(name) + "</name><email>" +
		address + "</email></r>"

	return [][2]string{
		{"application/json; charset=" + charset, encode(`{"name":` + string(quoted) + `,"email":"` + address + `"}`)},
		{"application/x-www-form-urlencoded; charset=" + charset, form},
		{w.FormDataContentType(), parts.String()},
		{"application/xml", encode(xml)},
	}
}

func TestInboundRecordArrivesWholeAndIsErasedInEveryFormatAndCharset(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "broken", `export default () => { throw 1 }`)
		current := addSender(t, n, "current", "")
		older := addSender(t, n, "older", `,"compatibility":"0.5"`)
		keeping := addSender(t, n, "keeping", `,"plugin":{"name":"broken","on_error":"keep"}`)
		bystander := current.Send(t, 200, `{"email":"ann@example.org"}`).ID

		random := rand.New(rand.NewPCG(1, 5))
		var stored []string
		for _, alphabet := range alphabets {
			letters := []rune(alphabet[1] + `a;%"&=+<\ `)
			name := alphabet[1]
			for range random.IntN(12) {
				name = string(letters[random.IntN(len(letters))]) + name
			}

			for _, request := range writeRecord(t, alphabet[0], name, "ann@example.com") {
				send := func(to servertest.Inbound) string { return to.Send(t, 200, request[1], "Content-Type: "+request[0]).ID }
				id := send(current)
				stored = append(stored, id, send(older))
				send(keeping)

				data := dataOf(t, n, id)
				if xml, _ := data["body"].(string); data["name"] != name && !strings.Contains(xml, ">"+html.EscapeString(name)+"<") {
					t.Errorf("%q as %s in %s: %v", name, request[0], alphabet[0], data)
				}
			}
		}

		search := func() []string { return n.Must(t, 200, "GET", "/api/events?limit=100&text=ann@example.com", "").IDs(t) }
		if found := search(); len(found) != len(stored) {
			t.Errorf("a search finds %d of %d events", len(found), len(stored))
		}
		n.Must(t, 200, "POST", "/api/events/erase", `{"ref":"ann@example.com","anywhere":true}`)

		for _, id := range stored {
			if data := dataOf(t, n, id); data != nil {
				t.Errorf("the erasure has left %v", data)
			}
		}
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound/keeping", "").Raw, `"kept_requests":0`)
		if dataOf(t, n, bystander) == nil {
			t.Error("another shopper's event was erased")
		}
	})
}

func TestInboundQueryIsStoredOrShownAsLeftOut(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addSender(t, n, "shop", "")
		path := "/in/" + shop.ID + "?token=" + senderToken

		for _, request := range [][3]string{
			{"GET", "", ""}, {"HEAD", "&to=head", ""},
			{"GET", "&to=J%F6rg&to=b", ""}, {"POST", "&to=post", ""}, {"POST", "&to=beside", `{"a":1}`},
		} {
			if response, body := n.Fetch(t, request[0], path+request[1], request[2]); response.StatusCode != 200 {
				t.Errorf("%q: %s", request, body)
			}
		}

		events := n.Must(t, 200, "GET", "/api/events", "")
		wantParts(t, events.Raw, `{"to":["Jörg","b"]}`, `{"to":"post"}`, `{"a":1}`, "!head", "!"+senderToken)
		if len(events.IDs(t)) != 3 {
			t.Errorf("the events are %s", events.Raw)
		}
		wantParts(t, fmt.Sprint(shopRequests(t, n)[0]), "the query were left out")
	})
}

func TestInboundDeflatedFormHasReferencesWithBrackets(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := addSender(t, n, "shop", "")
		n.Must(t, 200, "PUT", "/api/event-types/shop.received", `{"references":["data[email]","items[0][sku]"]}`)

		var body bytes.Buffer
		w := zlib.NewWriter(&body)
		_, _ = w.Write([]byte("data%5Bemail%5D=ann%40example.com&items[0][sku]=TEA"))
		_ = w.Close()
		id := shop.Send(t, 200, body.String(), "Content-Type: application/x-www-form-urlencoded", "Content-Encoding: deflate").ID

		for _, value := range []string{"ann@example.com", "TEA"} {
			wantParts(t, n.Must(t, 200, "GET", "/api/events?ref="+value, "").Raw, id)
		}
	})
}

func TestInboundKnownIDWithOtherDataNeedsAttentionIfTheUserChoseIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		refused := func() string { return n.Must(t, 200, "GET", "/api/refused-events", "").Raw }

		shop := n.AddShop(t)
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":1}`)
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":1}`)
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "!left out")
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":2}`)
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "left out")
		wantParts(t, refused(), "!id_conflict")

		alerts := addSender(t, n, "alerts", `,"event_id":"body.id"`)
		alerts.Send(t, 200, `{"id":7,"day":1}`)
		alerts.Send(t, 200, `{"id":7,"day":2}`)
		wantParts(t, refused(), "id_conflict")
		wantParts(t, n.Must(t, 200, "GET", "/api/attention", "").Raw, "/webhooks/inbound/alerts")
	})
}

func TestInboundKeepsItsCompatibilityUntilItIsRemoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddInbound(t, `{"name":"pay","provider":"stripe","secret":"s","compatibility":"0.5"}`)
		ordered := `{"name":"erp","url":"https://erp.example/","events":["pay.*"],"ordered":true}`
		wantParts(t, n.Must(t, 201, "POST", "/api/webhooks", ordered).Raw, "ordering keys of version 0.5")

		plan := n.Must(t, 200, "POST", "/api/plan", `{"inbound":[{"name":"pay","provider":"stripe","topic":"body.type"}]}`)
		wantParts(t, plan.Raw, `"action":"update"`, "!compatibility")

		n.Must(t, 400, "PATCH", "/api/inbound/pay", `{"compatibility":"0.3"}`)
		wantParts(t, n.Must(t, 200, "PATCH", "/api/inbound/pay", `{"compatibility":null}`).Raw, `"compatibility":null`)
		wantParts(t, n.Must(t, 200, "GET", "/api/webhooks", "").Raw, "!ordering keys")
	})
}

func TestLatestStockOfAnOlderShopifyEndpointGetsAWarning(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.AddInbound(t, `{"name":"shop","provider":"shopify","secret":"s","compatibility":"0.5"}`)
		const webhook = `{"name":"Stock","url":"http://127.0.0.1:1","events":["shop.*"],"ordered":true}`
		created := n.Must(t, 201, "POST", "/api/webhooks", webhook)
		wantParts(t, created.Raw, "!ordering keys of version")

		path := fmt.Sprint("/api/webhooks/", created.Object(t)["id"])
		const latest = `{"latest_only":{"events":["shop.inventory_levels.update"]}}`
		wantParts(t, n.Must(t, 200, "PATCH", path, latest).Raw, `"warnings"`, "the stock of one location")

		n.Must(t, 200, "PATCH", "/api/inbound/shop", `{"compatibility":null}`)
		wantParts(t, n.Must(t, 200, "GET", path, "").Raw, "!the stock of one location")
	})
}
