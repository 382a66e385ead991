package plugins

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestScriptsReturnRawBodies(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for body, want := range map[string]string{
		"`<id>${event.data.id} é\\ud800</id>`": "<id>12345678901234567890 é\ufffd</id>",
		`''`:                                   "",
		`'true'`:                               "true",
		`new URLSearchParams({to: event.data.email, a: 'b c'})`: "to=ada%40example.com&a=b+c",
		`await Promise.resolve(Uint8Array.of(0, 255).buffer)`:   "\x00\xff",
		`Uint16Array.of(1, 2, 3).subarray(1, 2)`:                "\x02\x00",
		`new DataView(Uint8Array.of(1, 2, 3, 4).buffer, 1, 2)`:  "\x02\x03",
	} {
		out := h.runModule(transform(t, `return ctx.raw('application/x-test; v=1', `+body+`)`), "", event("evt_1", data))
		if out.Verdict != relay.ChainDeliver || string(out.Body) != want || out.ContentType != "application/x-test; v=1" {
			t.Errorf("%s\n got %q %s %s\nwant %q", body, out.Body, out.ContentType, out.Reason, want)
		}
	}
}

func TestTextMustFitTheCharsetOfItsType(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for arguments, want := range map[string]string{
		`'text/xml; charset="UTF-8"', 'ü'`:                    "ü",
		`'text/xml; charset=ISO-8859-1', '&#252;'`:            "&#252;",
		`'text/xml; charset=ISO-8859-1', Uint8Array.of(0xfc)`: "\xfc",
		`'text/xml; Charset=ISO-8859-1', 'ü'`:                 "",
		`'text/xml;charset=utf-16', 'u'`:                      "",
	} {
		out := h.runModule(transform(t, `return ctx.raw(`+arguments+`)`), "", event("evt_1", data))
		if refused := strings.Contains(out.Reason, "pass the bytes"); refused != (want == "") || !refused && string(out.Body) != want {
			t.Errorf("%s: got %q %s", arguments, out.Body, out.Reason)
		}
	}
}

func TestScriptsSendTheRawBodyThatTheyReturn(t *testing.T) {
	t.Parallel()
	module := script(t, `export default (event, ctx) => [ctx.raw('text/plain', 'a'), ctx.raw('text/csv', 'b')][0]`)
	if out := openHost(t).runModule(module, "", event("evt_1", data)); string(out.Body) != "a" || out.ContentType != "text/plain" {
		t.Errorf("got %q %s %s", out.Body, out.ContentType, out.Reason)
	}
}

func TestScriptsSetMethodAndPath(t *testing.T) {
	t.Parallel()
	module := transform(t, "ctx.setMethod('put'); ctx.setPath(`/orders/${event.data.id}?v=2`)")
	out := openHost(t).runModule(module, "", event("evt_1", data))
	if out.Method != "PUT" || out.Path != "/orders/12345678901234567890?v=2" || out.ContentType != "" {
		t.Errorf("got %s %s %s %s", out.Method, out.Path, out.ContentType, out.Reason)
	}
}

func TestScriptsDependOnTheAttemptOnlyIfTheyReadItsTime(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	in := event("evt_1", data)
	in.AttemptAt = 1_763_980_260_250
	out := h.runModule(transform(t, `return ctx.attemptAt`), "", in)
	if string(out.Body) != `"2025-11-24T10:31:00.250Z"` || !out.UsesAttemptAt {
		t.Errorf("got %s %s, uses the time: %v", out.Body, out.Reason, out.UsesAttemptAt)
	}
	if out := h.runModule(transform(t, `return {...ctx}`), "", in); out.Verdict != relay.ChainDeliver || out.UsesAttemptAt {
		t.Errorf("a copy of ctx: %s, uses the time: %v", out.Reason, out.UsesAttemptAt)
	}
}

func TestMistakesWithTheRequestNameTheRemedy(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for body, want := range map[string]string{
		`ctx.raw('text/plain', 'a')`:                "must be returned as it is: return ctx.raw(type, body)",
		`return {body: ctx.raw('text/plain', 'a')}`: "must be returned as it is",
		`return ctx.raw('application/json', event)`: "the body must be a string, URLSearchParams, an ArrayBuffer",
		`return ctx.raw('<a/>')`:                    "not Undefined at transform.js:2:",
		`return ctx.raw('xml', '<a/>')`:             `"xml" is not a media type such as application/xml at transform.js:2:`,
		`return new URLSearchParams('a=1')`:         "which is not JSON: return ctx.raw(type, body)",
		`return new TextEncoder().encode('a')`:      "a value of type Uint8Array, which is not JSON",
		`ctx.setMethod('HEAD')`:                     `must be GET, POST, PUT, PATCH or DELETE, not "HEAD"`,
		`ctx.setPath('/a/../b')`:                    `ctx.setPath: "/a/../b" is not allowed: pass a text such as /orders/1?v=2`,
		`ctx.setPath(event.data.missing)`:           "a value of type Undefined is not allowed",
		`ctx.url += '/orders'`:                      "ctx.url can't be assigned: call ctx.setPath(",
		`ctx.method = 'PUT'`:                        "ctx.method can't be assigned: call ctx.setMethod(",
		`ctx.headers = {}`:                          "call ctx.setHeader(name, value)",
		`ctx.body = 'a'`:                            "return ctx.raw(type, body)",
		`return event.data.id + 1`:                  "whole numbers beyond 2^53 are of type BigInt",
		`return Buffer.from('a')`:                   "Buffer is not defined: use TextEncoder",
		`await crypto.subtle.digest('MD5', '')`:     "NotSupportedError: the hash MD5 is not available in scripts (use SHA-1, SHA-256, SHA-384 or SHA-512) at transform.js:2:",
	} {
		step := h.runModule(transform(t, body), "", event("evt_1", data)).Steps[0]
		if step.Decision != relay.DecisionError || !strings.Contains(step.Reason, want) || step.Crashed {
			t.Errorf("%s\n got %s %s\nwant %s", body, step.Decision, step.Reason, want)
		}
	}
}

func TestRandomIDsOfScriptsRepeatOnlyForTheSameDelivery(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := transform(t, `return crypto.randomUUID()`)
	id := func(eventID string) string { return string(h.runModule(module, "", event(eventID, data)).Body) }
	if first, again, other := id("evt_1"), id("evt_1"), id("evt_2"); first != again || first == other {
		t.Errorf("got %s, then %s, and for another event %s", first, again, other)
	}
}
