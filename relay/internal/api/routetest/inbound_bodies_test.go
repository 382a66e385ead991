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

	if strings.HasPrefix(charset, "utf-16") { // XML in UTF-16 must start with a byte order mark
		xml = "\ufeff" + xml
	}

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
		keeping := addSender(t, n, "keeping", `,"plugin":{"name":"broken"}`)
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
				stored = append(stored, id)
				send(keeping)

				data := dataOf(t, n, id)
				if xml, _ := data["body"].(string); data["name"] != name && !strings.Contains(xml, ">"+html.EscapeString(name)+"<") {
					t.Errorf("%q as %s in %s: %v", name, request[0], alphabet[0], data)
				}
			}
		}

		// These are not valid in UTF-8, and stay bytes.
		for _, charset := range []string{"windows-1252", "utf-16le"} {
			for _, request := range writeRecord(t, charset, "Jörg", "ann@example.com")[:2] {
				mediaType, _, _ := strings.Cut(request[0], ";")
				stored = append(stored, current.Send(t, 200, request[1], "Content-Type: "+mediaType).ID)
				keeping.Send(t, 200, request[1], "Content-Type: "+mediaType)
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
			{"GET", "&to=J%C3%B6rg&to=b", ""}, {"POST", "&to=post", ""}, {"POST", "&to=beside", `{"a":1}`},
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

func TestInboundKnownIDWithOtherDataIsANewEventIfAnExpressionChoseIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		shop := n.AddShop(t)
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":1}`)
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":1}`)
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "!left out")
		sendToShop(t, shop, "orders/create", "1", `{"id":7,"try":2}`)
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "left out")

		orders := addSender(t, n, "orders", `,"event_id":"body.id"`)
		first := orders.Send(t, 200, `{"id":7,"day":1}`)
		second := orders.Send(t, 200, `{"id":7,"day":2}`)
		if second.Duplicate || dataOf(t, n, second.ID)["day"] != 2.0 {
			t.Errorf("the second update is %+v", second)
		}
		wantParts(t, n.Must(t, 200, "GET", "/api/inbound/orders/requests", "").Raw, "choose an event_id")

		// A repeat doesn't bring erased data back.
		for day, receipt := range []servertest.Receipt{first, second} {
			n.Must(t, 200, "DELETE", "/api/events/"+receipt.ID+"/data", "")
			if repeat := orders.Send(t, 200, fmt.Sprintf(`{"id":7,"day":%d}`, day+1)); !repeat.Duplicate {
				t.Errorf("the repeat of %+v is %+v", receipt, repeat)
			}
		}
		wantParts(t, n.Must(t, 200, "GET", "/api/refused-events", "").Raw, "!id_conflict")

		pushScript(t, n, "ids", `export default ({body}) => ({events: [{id: body.id}]})`)
		alerts := addSender(t, n, "alerts", `,"plugin":{"name":"ids"}`)
		alerts.Send(t, 200, `{"id":7,"attempt":1}`)
		alerts.Send(t, 200, `{"id":7,"attempt":2}`)
		wantParts(t, n.Must(t, 200, "GET", "/api/refused-events", "").Raw, "id_conflict")
		wantParts(t, n.Must(t, 200, "GET", "/api/attention", "").Raw, "/webhooks/inbound/alerts")
	})
}

func TestFileWithCompatibilityIsRefusedWithItsRemedy(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const file = `{"inbound":[{"name":"pay","provider":"stripe","secret":"s","compatibility":"0.5"}]}`
		wantParts(t, n.Must(t, 400, "POST", "/api/plan", file).Raw, "compatibility", "was removed", "leave it out")
	})
}

func TestUndecodedTextNeverPassesAPluginUnread(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "way-in", `export default () => {}`)
		shop := addSender(t, n, "shop", `,"plugin":{"name":"way-in"}`)
		shop.Send(t, 200, "{\"name\":\"J\xf6rg\",\"phone\":\"1\"}", "Content-Type: application/json")
		shop.Send(t, 200, "name=J%F6rg&phone=1", "Content-Type: application/x-www-form-urlencoded")
		wantParts(t, fmt.Sprint(shopRequests(t, n)), "the body is not valid UTF-8", "a field is not valid UTF-8")

		for _, script := range []string{
			`({body}) => { delete body.phone; body.seen = true }`,
			`({body}) => { delete body?.phone }`,
			`({body}) => ({events: [{data: body}]})`,
			`({body}) => ({events: [{data: {name: body.name}}]})`,
			`({body}) => ({events: body.phone ? [{}] : []})`,
		} {
			pushScript(t, n, "way-in", "export default "+script)
			wantParts(t, retryShop(t, n), `"retried":0`, `"failed":2`, "not valid UTF-8")
		}

		pushScript(t, n, "way-in", `export default ({body, undecoded}) => {
			const text = atob(undecoded?.body_base64 ?? '')
			const {name} = body ?? (text ? JSON.parse(text) : {name: atob(undecoded.name.content_base64)})
			return {events: [{data: {name}}]}
		}`)
		wantParts(t, retryShop(t, n), `"retried":2,"events":2`)
		wantParts(t, n.Must(t, 200, "GET", "/api/events?event=shop.*", "").Raw, `{"name":"Jörg"}`, "!phone", "!base64")
	})
}
