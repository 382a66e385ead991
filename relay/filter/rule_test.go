package filter

import (
	"fmt"
	"strings"
	"testing"
)

// answer returns a response with the status 200. header has names and values in turn.
func answer(body string, header ...string) *Response {
	return &Response{Status: 200, Body: []byte(body), VisitHeader: func(visit func(name, value []byte)) {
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
	tooLong, incomplete := answer(`{"ok":true}`), answer(`{"ok":true}`)
	tooLong.TooLong, incomplete.Incomplete = true, true
	longPage := answer("<html>")
	longPage.TooLong = true
	zipped := answer("\x1f\x8b", "Content-Encoding", "gzip")
	long := answer("[" + strings.Repeat("1,", 999) + "1]")
	for _, c := range []struct {
		rule     string
		response *Response
		want     string
	}{
		{`status == 200 && body.ok`, answer("\ufeff {\n \"ok\" : true }\n"), "true"},
		{`status == 200 && body.ok`, answer(`{"ok":false}`), "false"},
		{`body.code == 0 && body.n > 99 && body.m == 1`, answer(`{"code":-0,"n":1E2,"m":1.0}`), "true"},
		{`body.id == 9007199254740992`, answer(`{"id": 9007199254740993}`), "false"},
		{`body.id == 9007199254740993`, answer(`{"id": 9007199254740993}`), "true"},
		{`body[0].id == "é"`, answer(`[{"id":"\u00e9"}]`), "true"},
		{`body == null && text == "OK"`, answer("OK"), "true"},
		{`body == null`, answer(`{"ok":true} {}`), "true"},
		{`!has(body.errors)`, answer(""), "true"},
		{`text.size() == 3`, answer("a\xffb"), "true"},
		{`headers["x-state"] == "a, b"`, answer("", "X-State", "a", "X-STATE", "b"), "true"},
		{`status == 200 || body.ok`, answer("<html>"), "true"},
		{`text.contains("ok")`, tooLong, "true"},
		{`body == null`, longPage, "true"},
		{`body == 1.5`, answer("1.5"), "true"},
		{`body.ok`, answer(`{"ok":false,"ok":true}`), "true"},
		{`status == 200 && "content-encoding" in headers`, zipped, "true"},
		{`body.ok`, answer(`{"ok":true}`, "Content-Encoding", "identity"), "true"},

		{`body.ok`, answer("<html>"), "body is null, because the response is not JSON"},
		{`!body.failed`, answer(""), "body is null, because the response is not JSON"},
		{`body.result.ok`, answer(`{"result":{}}`), "the response has no body.result.ok"},
		{`headers["x-id"] != ""`, answer(""), `the response has no headers["x-id"]`},
		{`headers["X-Id"] != ""`, answer("", "X-Id", "1"), `write headers["X-Id"] in lower case`},
		{`body.ok`, answer(`{"ok":"yes"}`), "it returned a value of type string, not true or false"},
		{`!has(body.error)`, tooLong, "the response is too long for body; use text, which has its start"},
		{`!text.contains("error")`, incomplete, "the response is incomplete"},
		{`!has(body.error)`, zipped, "the response is compressed; send the header Accept-Encoding: identity"},
		{`body.all(a, body.all(b, body.all(c, a == c)))`, long, "it exceeded the cost limit"},
	} {
		if got := verdict(t, c.rule, c.response); got != c.want {
			t.Errorf("%s for %.40q: got %q, want %q", c.rule, c.response.Body, got, c.want)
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
	r := &Response{Status: 409, Body: []byte("{}")}
	if got := verdict(t, `status == 409`, r); got != "true" || r.parsed {
		t.Errorf("got %s; the body was parsed: %v", got, r.parsed)
	}
}

func TestMistakesInRulesNameTheRemedy(t *testing.T) {
	for source, want := range map[string]string{
		`ok`:              `unknown name "ok"; use status, headers, text or body, such as body.ok`,
		`status = 200`:    "use ==, not =",
		`status`:          "must return true or false",
		`status == "200"`: "== can't be applied to (int, string)",
	} {
		if _, err := CompileRule(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", source, err, want)
		}
	}
}
