package inbound

import (
	"bytes"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const longToken = "a+long/token=of-the-sender"

func pluginEndpoint(t testing.TB) *Endpoint {
	return endpointWith(t, longToken, relay.Inbound{
		Provider: Custom, EventID: `headers["x-id"]`, Plugin: &relay.InboundPlugin{Name: "p"},
	})
}

func callTo(t testing.TB, e *Endpoint, method, query, body string, h header) *Call {
	t.Helper()
	h["authorization"] = "Bearer " + longToken
	v, refusal := e.Verify(&Request{Method: method, Header: h, Query: []byte(query), Body: []byte(body)}, now)
	if refusal != nil {
		t.Fatal(refusal)
	}
	return v.NewCall()
}

func outcomeOf(t testing.TB, method, requestID, output string) (*Outcome, error) {
	call := callTo(t, pluginEndpoint(t), method, "", `{"type":"sent"}`, header{"x-id": requestID})
	return call.Outcome(&relay.Plugin{}, &relay.ChainResult{Body: []byte(output)})
}

func TestPluginGetsTheParsedBody(t *testing.T) {
	for body, want := range map[string]string{
		`[ 820982911946154508 ]`: `[820982911946154508]`,
		`{"body":[1]}`:           `{"body":[1]}`,
		`a=1&b=x+y`:              `{"a":"1","b":"x y"}`,
		`payload=%5B1%5D`:        `[1]`,
		`<a/>`:                   `"<a/>"`,
		``:                       `{}`,
	} {
		call := callTo(t, pluginEndpoint(t), "POST", "", body, header{"content-type": "application/x-www-form-urlencoded"})
		if got := string(call.Input()); !strings.HasSuffix(got, `,"body":`+want+"}") {
			t.Errorf("%s becomes %s", body, got)
		}
	}
}

func TestPluginNeverGetsTheSecret(t *testing.T) {
	escaped := url.QueryEscape(longToken)
	query := "token=" + escaped + "?challenge=1&hub.verify_token=" + longToken
	call := callTo(t, pluginEndpoint(t), "POST", query, `{"url":"/in?token=`+escaped+`"}`, header{
		"x-original-uri": "/in?a=%&token=" + strings.ToLower(escaped),
		"referer":        "/in?token=" + longToken,
		"cookie":         "session=1",
		"x-shop":         "berlin",
	})

	const want = `{"method":"POST","headers":{"x-shop":"berlin"},"query":{"challenge":"1"},"body":{"url":"/in?token=***"}}`
	if got := string(call.Input()); got != want {
		t.Errorf("the input is %s", got)
	}
}

func TestWhatAPluginLeavesOutIsAsWithoutIt(t *testing.T) {
	for _, c := range []struct{ method, output, want string }{
		{"POST", `{}`, `accepted shop.sent "" {"type":"sent"}`},
		{"POST", `{"response":{"body":"ok"}}`, `accepted shop.sent "" {"type":"sent"}`},
		{"POST", `{"events":[{"topic":"../a/b","ordering_key":7}]}`, `accepted shop.a.b "7" {"type":"sent"}`},
		{"POST", `{"events":[{"topic":null,"data":[1]}]}`, `accepted shop.sent "" {"body":[1]}`},
		{"POST", `{"method":"POST","headers":{},"query":{},"body":{"a":1}}`, `accepted shop.sent "" {"a":1}`},
		{"POST", `{"events":[]}`, "no_event"},
		{"POST", `{"response":{"status":403}}`, "rejected"},
		{"HEAD", `{}`, "ping"},
		{"GET", `{"response":{"content_type":"text/xml","body":"<?xml version=\"1.0\"?><Response/>"}}`, "no_event"},
		{"GET", `{"events":[{"data":{}}]}`, `accepted shop.sent "" {}`},
		{"DELETE", `{}`, "wrong_method"},
	} {
		o, err := outcomeOf(t, c.method, "1", c.output)
		if err != nil {
			t.Fatal(c.output, err)
		}

		got := string(o.Result)
		for _, e := range o.Events {
			got += fmt.Sprintf(" %s %q %s", e.Type, e.OrderingKey, e.Data)
		}
		if got != c.want {
			t.Errorf("%s with %s: %s, want %s", c.method, c.output, got, c.want)
		}
	}
}

func TestItemsHaveDistinctAndStableIDs(t *testing.T) {
	const list = `{"events":[{},{},{"id":1},{"id":"1"},{"id":1,"data":{}},{"id":1,"topic":"other"}]}`

	numbers := map[string]int{"": 0}
	for _, c := range []struct{ requestID, output, want string }{
		{"a", list, "[1 2 3 3 4 5]"},
		{"a", list, "[1 2 3 3 4 5]"},
		{"b", list, "[6 7 3 3 4 5]"},
		{"", list, "[0 0 3 3 4 5]"},
		{"a", `{}`, "[8]"},
		{"a", `{"events":[{"data":{}}]}`, "[8]"},
	} {
		o, err := outcomeOf(t, "POST", c.requestID, c.output)
		if err != nil {
			t.Fatal(err)
		}

		var got []int
		for _, e := range o.Events {
			if _, seen := numbers[e.ID]; !seen {
				numbers[e.ID] = len(numbers)
			}
			got = append(got, numbers[e.ID])
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("request %q has the ids %v, want %s", c.requestID, got, c.want)
		}
	}
}

func TestInvalidResultNamesItsFieldAndQuotesNothing(t *testing.T) {
	xml := func(body string) string { return `{"response":{"content_type":"text/xml","body":"` + body + `"}}` }

	for _, c := range [][2]string{
		{`["ada"]`, "events and response"},
		{`{"body":"ada"}`, "events and response"},
		{`{"events":null}`, "events must"},
		{`{"events":[{"ada":1}]}`, "events[0] must"},
		{`{"events":[{},{"id":["ada"]}]}`, "events[1].id"},
		{`{"events":[{"data":null}]}`, "events[0].data"},
		{`{"events":[` + strings.Repeat("{},", maxEvents) + `{}]}`, "10,000"},
		{`{"events":[{}],"response":{"status":400}}`, "response.status"},
		{`{"response":{"status":302}}`, "response.status"},
		{`{"response":{"content_type":"text/html"}}`, "response.content_type"},
		{`{"response":{"content_type":"image/svg+xml"}}`, "response.content_type"},
		{`{"response":{"content_type":"text/plain, text/html"}}`, "response.content_type"},
		{xml(`<a><b:p xmlns:b='http://www.w3.org/1999/&#120;html'/></a>`), "response.body"},
		{xml(`<svg xmlns='http://www.w3.org/2000/svg'/>`), "response.body"},
		{xml(`<?xml-stylesheet href='a'?><a/>`), "response.body"},
		{xml(`<!DOCTYPE a><a/>`), "response.body"},
	} {
		_, err := outcomeOf(t, "POST", "1", c[0])
		if err == nil || !strings.Contains(err.Error(), c[1]) || strings.Contains(err.Error(), "ada") {
			t.Errorf("%.100s: %v", c[0], err)
		}
	}
}

// The engine of scripts relies on canonical input.
func FuzzPluginInput(f *testing.F) {
	f.Add("b=%ff&1=2&%ff=1&%fe=2&token=a?b", `["\n`+longToken+`"]`, "\xff")
	f.Add("%", `[{"a":1,"a":2}]`, "7")
	e := pluginEndpoint(f)

	f.Fuzz(func(t *testing.T, query, body, name string) {
		input := callTo(t, e, "POST", query, body, header{name: query}).Input()
		if again, _, err := canonical.Append(nil, input); err != nil || !bytes.Equal(again, input) {
			t.Errorf("%s is not canonical: %v", input, err)
		}
	})
}

func FuzzPluginOutput(f *testing.F) {
	f.Add(`{"events":[{"topic":"a","id":1,"ordering_key":"k","data":1}],"response":{"status":201,"body":{}}}`)
	e := pluginEndpoint(f)

	f.Fuzz(func(t *testing.T, text string) {
		output, _, err := canonical.Append(nil, []byte(text))
		if err != nil {
			return
		}
		o, err := callTo(t, e, "POST", "", "{}", header{}).Outcome(&relay.Plugin{}, &relay.ChainResult{Body: output})
		if err != nil {
			return
		}

		for _, event := range o.Events {
			isOwn := strings.HasPrefix(event.Type, "shop.") && relay.ValidTypeName(event.Type)
			if !isOwn || event.Data[0] != '{' {
				t.Errorf("%s has the data %s", event.Type, event.Data)
			}
		}
	})
}
