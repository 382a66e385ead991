package filter

import (
	"fmt"
	"strings"
	"testing"
)

// answer returns a response with the status 200. header has names and values in turn.
func answer(body string, header ...string) *Response {
	return &Response{Status: 200, Text: body, VisitHeader: func(visit func(name, value []byte)) {
		for i := 0; i < len(header); i += 2 {
			visit([]byte(header[i]), []byte(header[i+1]))
		}
	}}
}

// verdict returns "true", "false", or the error of a rule.
func verdict(t *testing.T, source string, r *Response) string {
	t.Helper()
	rule, err := CompileRule(source)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	holds, err := rule.Holds(r)
	if err != nil && !holds {
		return err.Error()
	}
	return fmt.Sprint(holds)
}

func TestRulesJudgeResponses(t *testing.T) {
	incomplete := answer("", "X-Id", "1")
	incomplete.Unreadable = "the response is incomplete"
	notice := answer(`<b>Notice</b>: old call {"errors":["unknown sku"]}`)
	page := answer(strings.Repeat("x", 1<<20-7) + "<Ack>OK")
	long := answer("[" + strings.Repeat("1,", 999) + "1]")
	for _, c := range []struct {
		rule     string
		response *Response
		want     string
	}{
		{`status == 200 && body.ok`, answer(" {\n \"ok\" : true }\n"), "true"},
		{`status == 200 && body.ok`, answer(`{"ok":false}`), "false"},
		{`body.code == 0 && body.n > 99 && body.m == 1`, answer(`{"code":-0,"n":1E2,"m":1.0}`), "true"},
		{`body.id == 9007199254740992`, answer(`{"id": 9007199254740993}`), "false"},
		{`body.id == 9007199254740993`, answer(`{"id": 9007199254740993}`), "true"},
		{`body[0].id == "é"`, answer(`[{"id":"\u00e9"}]`), "true"},
		{`body == null && text == "OK"`, answer("OK"), "true"},
		{`!has(body.errors)`, answer(""), "true"},
		{`headers["x-state"] == "a, b"`, answer("", "X-State", "a", "X-STATE", "b"), "true"},
		{`status == 200 || body.ok`, answer("<html>"), "true"},
		{`!has(body.errors)`, answer(`"{\"errors\":[1]}"`), "false"},
		{`body.all(x, x == 1)`, answer(`"[1]"`), "true"},
		{`body == "[1]"`, answer(`"[1]"`), "true"},
		{`body == 1.5`, answer("1.5"), "true"},
		{`body.ok`, answer(`{"ok":false,"ok":true}`), "true"},
		{`status == 200 && "x-id" in headers`, incomplete, "true"},
		{`type(body) != map`, answer("OK"), "true"},
		{`text == "OK" || !has(body.errors)`, answer("OK"), "true"},
		{`text.contains("<Ack>") && text.matches("<Ack> *OK")`, page, "true"},

		{`body.ok`, answer("<html>"), "the response is not JSON"},
		{`!has(body.errors)`, answer("Down for maintenance"), "the response is not JSON"},
		{`body == null || body.ok`, answer("<html>"), "the response is not JSON"},
		{`body != "error"`, answer("error"), "the response is not JSON"},
		{`body == null || !has(body.errors)`, notice, "the response is not JSON"},
		{`!has(body.errors)`, incomplete, "the response is incomplete"},
		{`!body.failed`, answer(""), "body is null, because the response is not JSON"},
		{`body.result.ok`, answer(`{"result":{}}`), "the response has no body.result.ok"},
		{`headers["x-id"] != ""`, answer(""), `the response has no headers["x-id"]`},
		{`headers["X-Id"] != ""`, answer("", "X-Id", "1"), `write headers["X-Id"] in lower case`},
		{`body.ok`, answer(`{"ok":"yes"}`), "it returned a value of type string, not true or false"},
		{`!text.contains("error")`, incomplete, "the response is incomplete"},
		{`body.all(a, body.all(b, body.all(c, a == c)))`, long, "it exceeded the cost limit"},
	} {
		if got := verdict(t, c.rule, c.response); got != c.want {
			t.Errorf("%s for %.40q: got %q, want %q", c.rule, c.response.Text, got, c.want)
		}
	}
}

func TestErrorsOfRulesNeverQuoteTheResponse(t *testing.T) {
	for _, rule := range []string{
		`body[body.s]`, `headers[body.s] == ""`, `body.list[int(body.n)]`, `int(body.s) > 0`, `text.matches(body.s)`,
		`timestamp(body.s) > timestamp(0)`, `timestamp(0).getHours(body.s) == 0`, `duration(body.s) > duration("1s")`,
	} {
		got := verdict(t, rule, answer(`{"s":"(4711","n":4711,"list":[]}`))
		if got == "true" || got == "false" || strings.Contains(got, "4711") {
			t.Errorf("%s: %s", rule, got)
		}
	}
}

func TestRuleOverTheStatusReadsNothingElse(t *testing.T) {
	for source, want := range map[string]bool{
		`status in [200, 409]`: true, `body.ok`: false, `has(body.ok)`: false, `.text == ""`: false, `"a" in headers`: false,
	} {
		if rule, err := CompileRule(source); err != nil || rule.StatusOnly() != want {
			t.Errorf("%s: want %v: %v", source, want, err)
		}
	}
	r := &Response{Status: 409, Text: "{}"}
	if got := verdict(t, `status == 409`, r); got != "true" || r.parsed {
		t.Errorf("got %s; the body was parsed: %v", got, r.parsed)
	}
}

func TestMistakesInRulesNameTheRemedy(t *testing.T) {
	for source, want := range map[string]string{
		`ok`:              `unknown name "ok"; use status, headers, text or body, such as body.ok`,
		`body[index].ok`:  `unknown name "index"; only batch.item_success`,
		`status = 200`:    "use ==, not =",
		`status`:          "must return true or false",
		`status == "200"`: "== can't be applied to (int, string)",
	} {
		if _, err := CompileRule(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", source, err, want)
		}
	}
}

func TestRuleForItemsQuotesOnlyItsItem(t *testing.T) {
	const body = `{"items": [{"ok": true}, {"ok": false, "id": 9007199254740993, "why": ["no price", 1500000, null]}],
		"errors": [{"row": 0, "why": "other"}, {"row": 1, "why": "mine"}], "failed": [1]}`
	const item = `{"id": 9007199254740993, "ok": false, "why": ["no price", 1500000, null]}`

	for source, want := range map[string]string{
		`body.items[index].ok`:                   item,
		`body["items"][index]["ok"]`:             item,
		`!has(body.items[index].why)`:            item,
		`!body.errors.exists(e, e.row == index)`: `[{"row": 1, "why": "mine"}]`,
		`body.errors.all(e, index != e.row)`:     `[{"row": 1, "why": "mine"}]`,
		`!(index in body.failed)`:                "",
		`body.failed[index] == 0`:                "",
	} {
		rule, err := CompileItemRule(source)
		if err != nil {
			t.Fatal(source, err)
		}

		r := answer(body)
		r.SetItem(1, nil)
		holds, _ := rule.Holds(r)
		if got := rule.ItemText(r); holds || got != want {
			t.Errorf("%s is %v for %s, want false for %s", source, holds, got, want)
		}
	}
}

func TestRuleForItemsFindsItsErrorHoweverTheResponseNamesIt(t *testing.T) {
	items := []string{`{"id": 9007199254740992, "sku": "6"}`, `{"id": 9007199254740993, "sku": "7"}`}

	for _, c := range []struct{ rule, body, quote string }{
		{`!body.exists(e, e.row == index)`, `[{"row":"1"},{"row":"2"}]`, `[{"row": "1"}]`},
		{`body.all(e, e.id != item.id)`, `[{"id":"9007199254740993"}]`, `[{"id": "9007199254740993"}]`},
		{`!body.exists(e, e.sku == item["sku"])`, `[{"sku":7},{"sku":8}]`, `[{"sku": 7}]`},
		{`!body.exists(e, item.sku != "" && e == item.sku)`, `["7","8"]`, `["7"]`},
		{`!body.exists(item, item != 5 && item == index)`, `[1,5]`, `[1]`},
		{`!body.exists(e, e.n == size(item) && e.i == index)`, `[{"n":2,"i":1},{"n":2,"i":5}]`, `[{"i": 1, "n": 2}]`},
		{`!body.exists(e, item.sku in e)`, `[[7],[8]]`, `[[7]]`},
		{`!body.exists(e, e.contains(item.sku))`, `["no 7","no 8"]`, `["no 7"]`},
		{`body[index].all(k, body[index][k] == 0)`, `[{"a":0},{"a":1}]`, `{"a": 1}`},
		{`body[index].code in body[2]`, `[{"code":0},{"code":1},[0]]`, `{"code": 1}`},
		{`!(index in body)`, `{"1":"no price"}`, `"no price"`},
		{`!(index in body)`, `["1","2"]`, ""},
		{`body[item.sku] == "ok"`, `{"6":"ok","7":"no price"}`, `"no price"`},
		{`body[index] != 400`, `["200","400"]`, `"400"`},
	} {
		rule, err := CompileItemRule(c.rule)
		if err != nil {
			t.Fatal(c.rule, err)
		}

		r := answer(c.body)
		for i, want := range []bool{true, false} {
			r.SetItem(i, []byte(items[i]))
			if holds, err := rule.Holds(r); holds != want || err != nil {
				t.Errorf("%s is %v for item %d: %v", c.rule, holds, i, err)
			}
		}
		if got := rule.ItemText(r); got != c.quote {
			t.Errorf("%s quotes %s, want %s", c.rule, got, c.quote)
		}
	}
}

func TestItemThatIsNotJSONIsAText(t *testing.T) {
	rule, err := CompileItemRule(`item.startsWith(text)`)
	if err != nil {
		t.Fatal(err)
	}

	r := answer("A7")
	r.SetItem(0, []byte("A7;12\r\n"))
	if holds, err := rule.Holds(r); !holds {
		t.Errorf("the rule is false: %v", err)
	}
}

func TestRuleForItemsIsNotChargedForTheWholeBody(t *testing.T) {
	rule, err := CompileItemRule(`body != null && type(body) == map && "items" in body && body.items[index].ok`)
	if err != nil {
		t.Fatal(err)
	}

	r := answer(`{"items":[` + strings.Repeat(`{"ok":true,"note":"`+strings.Repeat("x", 900)+`"},`, 1000) + `0]}`)
	for i := range 1000 {
		r.SetItem(i, nil)
		if holds, err := rule.Holds(r); !holds {
			t.Fatalf("item %d: %v", i, err)
		}
	}
}

func BenchmarkRuleOverALongList(b *testing.B) {
	rule, err := CompileRule(`body.all(x, x == 1)`)
	if err != nil {
		b.Fatal(err)
	}

	for _, length := range []int{5000, 50_000, 500_000} {
		b.Run(fmt.Sprint(length), func(b *testing.B) {
			for b.Loop() {
				_, _ = rule.Holds(answer("[" + strings.Repeat("1,", length) + "1]"))
			}
		})
	}
}
